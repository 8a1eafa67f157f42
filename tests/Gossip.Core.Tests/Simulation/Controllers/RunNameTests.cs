using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Each run is a pod of its own. <c>RunNameChecker</c> and <c>ListedPodChecker</c> watch every other simulation too.</summary>
public sealed class RunNameTests
{
    static readonly string OneReplica = Workloads.Spec("\"replicas\":1");

    [Theory, InlineData("web", false), InlineData("web", true)]
    [InlineData("a.very-long-name-that.leaves-no-room-for-a-suffix-of-a-run", false)]
    public void A_replacement_has_its_name_from_the_start_and_the_old_pod_keeps_its_own(string workload, bool evicts)
    {
        var cluster = Start(3).Apply($"Deployment/{workload}", OneReplica).For(5.Seconds()).SlowToStopAll(8.Seconds());
        for (var run = 0; run < 3; run++)
        {
            var old = Assert.Single(Listed(cluster));
            var name = new ObjectName("Pod", "default", old.Name);
            cluster.World.Nodes[run].Ask(evicts ? new EvictPod(name, old.Uid) : new DeleteObject(name, null), _ => { });
            HashSet<(string Name, string Uid)> seen = [], ran = [];
            cluster.Watch(12.Seconds(), running =>
            {
                ran.UnionWith(running.Select(pod => (pod.Name, pod.Uid)));
                seen.UnionWith(Listed(cluster).Select(pod => (pod.Name, pod.Uid)));
                if (Listed(cluster) is [_, _] both) Assert.All(both, pod => Assert.Equal(pod.Name == old.Name, pod.Deleting));
            });

            Assert.Equal(2, ran.Count);
            Assert.Equal(ran, seen);
            Assert.All(seen, pod => Assert.Matches("^[a-z0-9]([-a-z0-9]|[.][a-z0-9])*$", pod.Name));
            Assert.All(seen, pod => Assert.InRange(pod.Name.Length, 1, 63));
            var next = Assert.Single(Listed(cluster));
            Assert.Equal(next.Uid, cluster.View().PodIndex.Resolve("default", old.SlotName)?.Uid);
        }
    }

    [Theory, InlineData("StatefulSet", "start-first"), InlineData("Deployment", "stop-first")]
    public void A_pod_that_keeps_its_name_starts_after_its_last_run(string kind, string handover)
    {
        var spec = Workloads.Annotated(OneReplica, "gossip.dev/handover", handover);
        var cluster = Start(3).Apply($"{kind}/db", spec).For(5.Seconds()).SlowToStopAll(8.Seconds());
        var old = Assert.Single(cluster.Launches());
        cluster.World.Nodes[0].Ask(new EvictPod(new ObjectName("Pod", "default", old.Name)), _ => { });

        var pods = cluster.For(500.Milliseconds()).View().PodIndex;
        Assert.Equal(kind == "StatefulSet", pods.WithContainers(pods.Resolve("default", old.Name)!).Uid == old.Uid);
        cluster.Watch(20.Seconds(), running => Assert.InRange(running.Length, 0, 1));

        Assert.Equal((old.Name, 2U), cluster.Launches().Select(pod => (pod.Name, pod.Pod.Epoch.Value)).Single());
    }

    [Theory, InlineData("Deployment", "replicas", "0", "1"), InlineData("Job", "suspend", "true", "false")]
    public void A_terminating_pod_that_is_wanted_again_is_replaced(string kind, string field, string off, string on)
    {
        var spec = kind == "Job" ? Workloads.Job("server", "\"backoffLimit\":0") : OneReplica;
        var cluster = Start(1).Apply($"{kind}/web", spec).For(5.Seconds()).SlowToStopAll(1.Minutes());
        var old = Assert.Single(cluster.Launches());

        cluster.Apply($"{kind}/web", $$"""{"{{field}}":{{off}}}""").For(1.Seconds());
        cluster.Apply($"{kind}/web", $$"""{"{{field}}":{{on}}}""").For(1.Seconds());

        Assert.Equal([false, true], Listed(cluster).Select(pod => pod.Deleting));
        Assert.NotEqual(old.Name, Assert.Single(cluster.For(40.Seconds()).Launches()).Name);
    }

    [Fact]
    public void An_evicted_bare_pod_does_not_overlap_its_next_run()
    {
        var cluster = Start(3).SlowToStopAll(8.Seconds());
        cluster.World.Nodes[0].Ask(Scenarios.Manifests.Pod("solo", 10, ""), _ => { });
        cluster.For(5.Seconds()).World.Nodes[0].Ask(new EvictPod(new ObjectName("Pod", "default", "solo")), _ => { });

        cluster.Watch(20.Seconds(), pods => Assert.InRange(pods.Length, 0, 1));

        Assert.Equal(2U, Assert.Single(cluster.Launches()).Pod.Epoch.Value);
    }

    [Theory, InlineData(1), InlineData(2)]
    public void The_sides_of_a_partition_choose_different_names(int replicas)
    {
        var cluster = Start(5).Apply("Deployment/web", OneReplica).For(5.Seconds());
        var lost = Holder(cluster);
        cluster.LoseMachine(lost.Index).Partition(0..2).For(40.Seconds());
        var web = cluster.Object("Deployment/web");
        var scaled = web.Fields.Select(field => field.Path == "spec.replicas" ? PlanTests.Field(field.Path, $"{replicas}") : field);
        foreach (var side in (SimNode[][])[cluster.World.Nodes[..2], cluster.World.Nodes[2..]])
            side.First(node => node.IsUp).Ask(new ReplaceObject(web.Name, 0, [.. scaled]), _ => { });

        var pods = cluster.For(10.Seconds()).Launches().ToList();

        Assert.Equal(2 * replicas, pods.DistinctBy(pod => pod.Name).DistinctBy(pod => pod.Uid).Count());
        Assert.Equal(replicas, pods.DistinctBy(pod => pod.Pod).Count());
    }

    /// <summary>The newcomer takes some of the namespaces from the cut-off node, which never hears of that.</summary>
    [Theory, InlineData(2), InlineData(60)]
    public void A_node_that_joins_during_a_partition_gives_first_runs_other_names_than_the_cut_off_owner(int seconds)
    {
        var world = new World(3, 1, NodeTimings.Lan, index => Scenarios.Manifests.Node(index, 100), () => "", WorldFaults.None);
        world.Check(CheckerSet.For(world));
        var (seed, newcomer, cutOff) = (world.Nodes[0], world.Nodes[1], world.Nodes[2]);
        ObjectName[] names = [.. Enumerable.Range(0, 4).Select(number => new ObjectName("Deployment", $"team{number}", "web"))];
        Core.Kinds.ObjectField[] Fields(int replicas) =>
        [
            PlanTests.Field("spec.replicas", $"{replicas}"),
            PlanTests.Field("spec.template", """{"spec":{"runtimeClassName":"process","containers":[{"name":"main","image":"i"}]}}"""),
        ];
        seed.Start();
        cutOff.Start();
        world.RunFor(40.Seconds());
        foreach (var name in names) seed.Ask(new CreateObject(name, "apps/v1", [.. Fields(0)]), _ => { });
        world.RunFor(2.Seconds());
        world.Cut(2..3);
        newcomer.Start();
        world.RunFor(seconds.Seconds());

        foreach (var name in names)
            foreach (var side in (SimNode[])[newcomer, cutOff]) side.Ask(new ReplaceObject(name, 0, [.. Fields(1)]), _ => { });
        world.RunFor(30.Seconds());

        Assert.Empty(world.Violations);
        Assert.Equal(2 * names.Length, world.Nodes.Sum(node => node.Runtime.Pods.Count));
    }

    [Theory, InlineData(3, true), InlineData(3, false), InlineData(2, true)]
    public void A_machine_that_returns_changes_nothing_for_the_replacement(int nodes, bool losesPower)
    {
        var cluster = Start(nodes).Apply("Deployment/web", Served).Apply("Service/web", """{"selector":{"app":"web"}}""").For(5.Seconds());
        var lost = Holder(cluster);
        (losesPower ? cluster.LoseMachine(lost.Index) : cluster.Partition(lost.Index..(lost.Index + 1))).For(40.Seconds());
        var observer = cluster.World.Nodes.First(node => node != lost);
        ClusterView View() => observer.Machine!.View(observer.Now);
        var replacement = Assert.Single(View().Pods);
        var endpoints = View().Endpoints.Single().Ready;
        int Events() => View().Events.Where(one => one.AboutUid == replacement.Uid).Sum(one => one.Count);
        var events = Events();

        (losesPower ? cluster.Restart(lost.Index) : cluster.Heal()).Watch(30.Seconds(), _ =>
        {
            Assert.Equal((replacement.Uid, true), (View().Pods.Single().Uid, View().Pods.Single().Ready));
            Assert.All(View().Pods.Single().OtherPods, old => Assert.True(old.Deleting));
            Assert.Equal(endpoints, View().Endpoints.Single().Ready);
        });

        Assert.Equal(events, Events());
        Assert.Equal(replacement.Uid, Assert.Single(cluster.Launches()).Uid);
    }

    [Fact]
    public void What_a_cut_off_node_started_gives_way_when_it_returns()
    {
        var cluster = Start(3).Apply("Deployment/web", OneReplica).For(5.Seconds());
        var original = Assert.Single(cluster.Launches());
        var other = (Holder(cluster).Index + 1) % 3;

        Assert.Equal(2, cluster.Partition(other..(other + 1)).For(60.Seconds()).Launches().Count());

        Assert.Same(original, Assert.Single(cluster.Heal().For(30.Seconds()).Launches()));
    }

    const string Served = """
        {"replicas":1,"template":{"metadata":{"labels":{"app":"web"}},
        "spec":{"runtimeClassName":"process","containers":[{"name":"main","image":"i"}]}}}
        """;

    static Cluster Start(int nodes) => Cluster.Of(nodes).Seed(1).ExpectAllMembersAgree().For(10.Seconds());

    static SimNode Holder(Cluster cluster) => cluster.World.Nodes.Single(node => node.Runtime.Pods.Count > 0);

    static PodView[] Listed(Cluster cluster) => [.. cluster.View().Pods.SelectMany(pod => pod.OtherPods.Prepend(pod))];
}

file static class Steps
{
    public static Cluster SlowToStopAll(this Cluster cluster, TimeSpan time)
    {
        foreach (var node in cluster.World.Nodes) cluster.SlowToStop(node.Index, time);
        return cluster;
    }
}
