using FsCheck.Xunit;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tests.Tables;
using Gossip.Core.Turns;
using Gossip.Core.View;
using static Gossip.Core.Tests.Tables.TestCluster;

namespace Gossip.Core.Tests.View;

/// <summary>What a node does for views and events while only its own loops look.</summary>
public sealed class PartialViewTests
{
    static readonly ObjectField[] ServiceFields =
        [Field("spec.selector", """{"app":"hello"}"""), Field("spec.ports", """[{"port":80}]""")];

    readonly TestCluster cluster = new();

    ClusterView Partial => cluster.Views.Build(cluster.Now, ViewScope.NetworkPods);

    ClusterView WithoutPods => cluster.Views.Build(cluster.Now, ViewScope.NoPods);

    [Fact]
    public void Workloads_placements_and_free_capacity_make_no_new_view()
    {
        var view = Partial;
        cluster.Create("hello", 20);
        foreach (var slot in cluster.Wanted) AdmitUnstarted(slot);
        var member = cluster.Members.Find(NodeId.Of("n1"))!;
        var change = new MemberChange(member.Id, member, member with { Capacity = member.Capacity with { Version = 9 } });
        cluster.Slots.Apply(change, cluster.Now);
        cluster.Views.OnMember(change, new Turn(cluster.Now, cluster.Effects));
        Assert.Same(view, Partial);
    }

    [Fact]
    public void Of_a_pod_the_view_without_pods_notices_only_the_end()
    {
        var view = WithoutPods;
        cluster.Create("hello", 1);
        cluster.Admit(cluster.Wanted[0], "n1");
        Assert.Same(view, WithoutPods);
        cluster.Scale("hello", 0);
        Assert.True(WithoutPods.Version > view.Version);
        Assert.True(WithoutPods.UnwantedPodChanges > view.UnwantedPodChanges);
    }

    [Theory, InlineData("Service"), InlineData("NetworkPolicy")]
    public void Another_nodes_pod_is_only_an_address_until_an_object_concerns_it(string kind)
    {
        cluster.Create("hello", 1);
        cluster.Admit(cluster.Wanted[0], "n1");
        cluster.Do(new CreateObject(new ObjectName("Service", "default", "other"), "v1", [Field("spec.selector", """{"app":"x"}""")]));
        Assert.Empty(Partial.Pods);
        Assert.Single(Partial.PodAddresses);

        var name = new ObjectName(kind, "default", "hello");
        cluster.Do(kind == "Service"
            ? new CreateObject(name, "v1", [.. ServiceFields])
            : new CreateObject(name, "networking.k8s.io/v1", [Field("spec.podSelector", "{}")]));
        Assert.Single(Partial.Pods);
    }

    [Fact]
    public void An_address_that_two_pods_have_stays_until_both_are_gone()
    {
        cluster.Create("hello", 2);
        var placements = Array.ConvertAll(cluster.Wanted, slot => cluster.Admit(slot, "n1", status: now => now with { Ip = "10.0.0.7" }));
        var before = Partial.PodAddresses;
        Assert.Equal("10.0.0.7", Assert.Single(before).ToString());

        cluster.Withdraw(placements[0]);
        Assert.True(before == Partial.PodAddresses);
        cluster.Withdraw(placements[1]);
        Assert.Empty(Partial.PodAddresses);
    }

    [Property]
    public void It_has_the_selected_pods_the_endpoints_the_nodes_and_the_services_of_the_full_view(byte[] steps)
    {
        var planner = new NetworkPlanner();
        foreach (var (step, i) in steps.Select((step, i) => (step % 8, i)))
        {
            var slot = cluster.Wanted.FirstOrDefault(one => one.Admissions.IsEmpty);
            var service = new ObjectName("Service", "default", $"s{i % 2}");
            if (step == 0) cluster.Do(new CreateObject(Deployment("hello"), "apps/v1", [.. Fields(3)]));
            if (step == 1) cluster.Scale("hello", i % 5);
            if (step == 2 && slot is not null) cluster.Admit(slot, "n1");
            if (step == 3 && slot is not null) AdmitUnstarted(slot);
            if (step == 4) cluster.Member("n1", i % 2 == 0 ? MemberState.Dead : MemberState.Alive);
            if (step == 5) cluster.Do(new CreateObject(service, "v1", [.. ServiceFields]));
            if (step == 6) cluster.Do(new DeleteObject(service, null));
            if (step == 7) cluster.Pass(TimeSpan.FromMinutes(10));
            if (i % 3 == 0) continue; // several changes may come between two looks
            Assert.Equal(Describe(Partial), Describe(cluster.View));
            var running = cluster.View.Pods.SelectMany(pod => pod.Admissions)
                .Where(run => cluster.Members.Find(run.Node)!.HasPods).Select(run => Ipv4.TryParse(run.Status.Ip)).OfType<Ipv4>();
            Assert.Equal(running.Distinct().Order(), planner.Plan(Partial).Running);
            Assert.Equal(new NetworkPlanner().Plan(cluster.View), planner.Plan(Partial));
            Assert.Equal(Describe(cluster.View with { Pods = [], Endpoints = [] }), Describe(WithoutPods));
        }

        static string[] Describe(ClusterView view) =>
        [
            .. view.Pods.Where(pod => !view.Endpoints.IsEmpty && pod.Admissions.Any(run => run.Status.Ip.Length > 0))
                .Select(pod => $"{pod.Name} {pod.Uid} {pod.NodeName} {pod.Ip} {pod.Deleting}"),
            .. view.Endpoints.Select(one => $"{one.Service} {string.Join(' ', one.Ready)} / {string.Join(' ', one.Terminating)}"),
            .. view.Nodes.Select(node => $"{node.Member.Name} {node.Member.State}"),
            .. view.ObjectIndex.OfKind("Service").Select(service => $"{service.Name} {service.Version}"),
        ];
    }

    [Fact]
    public void Of_50000_placements_only_the_events_that_are_kept_are_worded_and_only_when_they_are_read()
    {
        var log = new EventLog();
        var worded = 0;
        for (var i = 0; i < 50_000; i++)
        {
            var message = $"{i}";
            log.Defer(new Later(true, () => log.Note(Deployment("x"), $"{worded++}", false, "Scheduled", message, default)));
        }
        log.Note(Deployment("x"), "", false, "Later", "", default);
        var snapshot = log.Snapshot();
        log.Note(Deployment("x"), "", false, "AfterTheSnapshot", "", default);
        Assert.Equal(0, worded);

        var events = snapshot.Value;
        Assert.Equal(EventLog.Kept, worded);
        Assert.Equal(EventLog.Kept, events.Length);
        Assert.Equal(("49999", "Later"), (events[^2].Message, events[^1].Reason));
    }

    [Fact]
    public void Repeated_events_that_nobody_reads_are_counted_and_push_nothing_out()
    {
        var log = new EventLog();
        log.Defer(new Later(true, () => log.Note(Deployment("x"), "", false, "Scheduled", "", default)));
        for (var i = 0; i < 50_000; i++) log.Defer(new Later(false, () => log.Note(Deployment("x"), "", true, "BackOff", "", default)));
        Assert.Equal([("Scheduled", 1), ("BackOff", 50_000)], log.ToArray().Select(one => (one.Reason, one.Count)));
    }

    void AdmitUnstarted(Core.Tables.Slot slot) => cluster.Admit(slot, "n1", status: _ => Core.Tables.AdmissionStatus.Admitted);

    sealed record Later(bool IsNew, Action Note) : IDeferredEvents
    {
        public void NoteIn(EventLog log) => Note();
    }
}
