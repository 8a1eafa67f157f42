using System.Collections.Immutable;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables.Owners;
using Gossip.Core.View;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>A pod that changes its owner runs on, whatever happens to the nodes.</summary>
[SystemTest]
public sealed class PodOwnerTests
{
    const string Web = """{"app":"web"}""", Bare = """{"runtimeClassName":"process","containers":[{"name":"main","image":"i"}]}""";
    const string Nowhere = """ "nodeSelector":{"no":"where"}, """;

    static string Spec(int replicas, string image = "i", string more = "", string pod = "", string container = "") => $$$"""
        { {{{more}}} "replicas":{{{replicas}}},"selector":{"matchLabels":{{{Web}}} },"template":{"metadata":{"labels":{{{Web}}} },
          "spec":{ {{{pod}}} "runtimeClassName":"process","containers":[{ {{{container}}} "name":"main","image":"{{{image}}}"}]} } }
        """;

    static ObjectField Labels => new(Fields.Labels, Encoding.UTF8.GetBytes(Web));

    static DeleteObject Orphan(string name) => new(Workloads.NameOf(name), null) { Orphans = true };

    static SetPodOwners Relabel(PodView pod, string app) =>
        new(pod.Owner, pod.Id, pod.Labels.With(Gossip.Labels.Of(("app", app))), default);

    static string Images(Cluster cluster) =>
        string.Join(' ', cluster.Launches().Select(pod => pod.Template.Containers[0].Image).Order(StringComparer.Ordinal));

    static HashSet<PodRun> Runs(Cluster cluster) => [.. cluster.Launches().Select(pod => pod.Pod)];

    static Cluster Keeps(Cluster cluster, HashSet<PodRun> runs, int seconds = 30) =>
        cluster.Watch(seconds.Seconds(), pods => Assert.Equal(runs, pods.Select(pod => pod.Pod).ToHashSet()));

    static Cluster Running(Cluster cluster, int pods) => cluster.Until(() => cluster.Launches().Count() == pods).For(10.Seconds());

    [Theory]
    [InlineData("StatefulSet/web")]
    [InlineData("Deployment/web")]
    [InlineData("ReplicaSet/web")]
    public void Orphans_survive_loss_and_restarts_and_are_taken_over(string name)
    {
        var cluster = Running(Sides.Connected(3).Apply(name, Spec(4)), 4);
        var runs = Runs(cluster);

        cluster.Loss(0.1).Send<Deleted>(1, Orphan(name));
        Keeps(cluster, runs).Loss(0);
        for (var node = 0; node < 3; node++) Keeps(cluster.Kill(node).Restart(node), runs, 10);
        Assert.Null(cluster.Object(name));

        Keeps(cluster.ApplyOn(2, name, Spec(4)), runs);
        for (var node = 0; node < 3; node++) Keeps(cluster.Kill(node).Restart(node), runs, 10);
        cluster.Send<Deleted>(0, new DeleteObject(Workloads.NameOf(name), null));
        cluster.Until(() => !cluster.Launches().Any() && !cluster.ObjectsOn(0).Every(Workloads.NameOf(name)).Any());
    }

    [Fact]
    public void An_adopter_can_go_before_what_it_adopted()
    {
        var cluster = Running(Sides.Connected(3).ApplyOn(0, "Pod/bare", Bare, Labels).ApplyOn(0, "ReplicaSet/web", Spec(1)), 1);
        var runs = Runs(cluster);

        cluster.Send<Deleted>(1, Orphan("ReplicaSet/web"));
        cluster.ApplyOn(2, "ReplicaSet/next", Spec(1)).ApplyOn(2, "Pod/bare", "{}", new ObjectField(Fields.Labels, "{}"u8.ToArray()));
        cluster.Send<Deleted>(2, new DeleteObject(Workloads.NameOf("ReplicaSet/next"), null));

        Keeps(cluster.For(10.Seconds()), runs);
        Assert.Empty(cluster.ObjectsOn(0).Every(Workloads.NameOf("ReplicaSet/next")));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(87)]
    public void After_random_changes_of_owners_all_nodes_agree_and_everything_can_be_deleted(int seed)
    {
        var (cluster, random) = (Sides.Connected(3), new Random(seed));
        for (var step = 0; step < 150; step++)
        {
            var node = random.Next(3);
            if (random.Next(25) == 0) cluster.Kill(node).Restart(node).For(3.Seconds());
            else if (RandomRequest(cluster, random) is { } request) cluster.World.Nodes[node].Ask(request, _ => { });
            cluster.For(random.Next(1500).Milliseconds());
        }

        cluster.For(60.Seconds());
        var shown = cluster.World.Nodes.Select(node => string.Join('\n', node.Machine!.View(node.Now).Pods
            .Select(pod => $"{pod.Name} {pod.Uid} {pod.Deleting} {pod.Ownership?.Control} {pod.Adopter}"))).ToArray();
        Assert.All(shown, pods => Assert.Equal(shown[0], pods));
        for (var round = 0; round < 3; round++, cluster.For(10.Seconds()))
            foreach (var name in cluster.View().ObjectIndex.OfRole(KindRole.Workload).Select(held => held.Name)
                .Concat(cluster.View().Pods.Select(DeletedAs)))
                cluster.World.Nodes[0].Ask(new DeleteObject(name, null), _ => { });
        Assert.Empty(cluster.Launches());
        Assert.DoesNotContain(cluster.ObjectsOn(1).All, held => ObjectKinds.RoleOf(held.Name) == KindRole.Workload);
    }

    static ObjectName DeletedAs(PodView pod) => pod.Ownership is { Control: PodControl.ReplicaSet }
        ? new(ReplicaSetKind.Kind, pod.Namespace, pod.Name[..pod.Name.LastIndexOf('-')])
        : new(PodKind.Kind, pod.Namespace, pod.Name);

    static Request? RandomRequest(Cluster cluster, Random random)
    {
        string[] kinds = ["Pod", "ReplicaSet", "Deployment", "StatefulSet", "DaemonSet"];
        var name = Workloads.NameOf($"{kinds[random.Next(kinds.Length)]}/{(char)('a' + random.Next(2))}");
        name = name with { Name = $"{name.Kind.ToLowerInvariant()}-{name.Name}" };
        ImmutableArray<ObjectField> fields =
        [
            Labels, .. JsonNode.Parse(name.Kind == "Pod" ? Bare : Spec(random.Next(4), $"i{random.Next(2)}"))!.AsObject()
                .Select(field => new ObjectField($"spec.{field.Key}", Encoding.UTF8.GetBytes(field.Value!.ToJsonString()))),
        ];
        var pod = cluster.View().Pods is { IsEmpty: false } pods ? pods[random.Next(pods.Length)] : null;
        return random.Next(9) switch
        {
            < 3 => new CreateObject(name, "v1", fields),
            3 => new ReplaceObject(name, 0, fields),
            4 or 5 => new DeleteObject(name, null) { Orphans = random.Next(3) > 0 },
            _ when pod is null => null,
            6 => new DeleteObject(DeletedAs(pod), null) { Orphans = random.Next(2) == 0 },
            _ when pod.Owner.Kind == PodKind.Kind => null,
            _ => Relabel(pod, random.Next(2) == 0 ? "web" : "other"),
        };
    }

    [Fact]
    public void A_minority_neither_orphans_nor_undoes_what_the_majority_created_again()
    {
        const string name = "Deployment/web";
        var cluster = Running(Sides.Connected(3).Apply(name, Spec(1)), 1).Partition(2..3).For(20.Seconds());
        Assert.Contains("majority", cluster.Send<Refused>(2, Orphan(name)).Message, StringComparison.Ordinal);
        cluster.Heal().ExpectAllMembersAgree().For(30.Seconds()).Send<Deleted>(0, Orphan(name));
        var set = new ObjectName(ReplicaSetKind.Kind, "default", cluster.View().Pods[0].Name[..^2]);

        cluster.For(5.Seconds()).Partition(2..3).For(20.Seconds()).Send<Deleted>(2, new DeleteObject(set, null));
        cluster.ApplyOn(0, name, Spec(2)).For(60.Seconds()).Heal().ExpectAllMembersAgree();

        Running(cluster.For(30.Seconds()), 2);
        Assert.All([0, 1, 2], node => Assert.NotNull(cluster.ObjectOn(node, name)));
    }

    [Fact]
    public void A_deletion_by_a_minority_spares_what_the_majority_released()
    {
        var cluster = Running(Sides.Connected(3).Apply("ReplicaSet/web", Spec(2)), 2);
        var pods = cluster.View().Pods;
        cluster.Send<ObjectStored>(0, Relabel(pods[0], "debug"));
        cluster.For(5.Seconds()).Partition(2..3).For(20.Seconds()).Send<ObjectStored>(0, Relabel(pods[1], "debug"));

        cluster.For(5.Seconds()).DeleteUnchecked(2, "ReplicaSet/web").For(1.Seconds());

        cluster.Heal().ExpectAllMembersAgree().For(60.Seconds());
        Assert.Equal(pods.Select(pod => pod.Id).ToHashSet(), Runs(cluster).Select(run => run.Pod).ToHashSet());
    }

    [Fact]
    public void Neither_half_of_an_even_split_changes_owners()
    {
        const string name = "ReplicaSet/web";
        var cluster = Running(Sides.Connected(2).Apply(name, Spec(2)), 2).Partition(1..2).For(30.Seconds()).ForGrace();

        Assert.Contains("majority", cluster.Send<Refused>(0, Orphan(name)).Message, StringComparison.Ordinal);
        Assert.Contains("majority", cluster.Send<Refused>(1, Relabel(cluster.View().Pods[0], "debug")).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_rollout_over_adopted_pods_waits_for_a_majority(int nodes)
    {
        var cluster = Running(Sides.Connected(nodes).ApplyOn(0, "ReplicaSet/old", Spec(2), Labels), 2);
        cluster.Apply("Deployment/web", Spec(2, "bad", pod: Nowhere)).For(10.Seconds()).Partition(1..nodes).For(30.Seconds()).ForGrace();

        cluster.ApplyOn(0, "Deployment/web", Spec(2, "good")).For(60.Seconds());

        Assert.Equal(2, cluster.ObjectOn(0, "ReplicaSet/old")!.Spec!.Keys.Count);
        cluster.Heal().Until(() => Images(cluster) == "good good");
    }

    [Fact]
    public void A_pod_that_returns_after_a_rollout_does_not_stop_its_successor()
    {
        var cluster = Running(Sides.Connected(3).Apply("Deployment/web", Spec(1, "one")), 1);
        var old = cluster.View().Pods[0];
        cluster.Send<ObjectStored>(0, Relabel(old, "debug"));
        Running(cluster, 2).Apply("Deployment/web", Spec(1, "two")).Until(() => Images(cluster) == "one two").For(10.Seconds());
        var serving = Runs(cluster).Single(run => run.Pod != old.Id);

        cluster.Send<ObjectStored>(0, Relabel(old, "web"));

        Keeps(cluster.For(10.Seconds()), [serving]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_rollback_replaces_a_pod_that_was_released_during_the_rollout(bool isAutomatic)
    {
        const string name = "Deployment/web";
        ObjectField rollback = new(Fields.Annotations, """{"gossip.dev/auto-rollback":"true"}"""u8.ToArray());
        var cluster = Running(Sides.Connected(3).ApplyOn(0, name, Spec(2), isAutomatic ? [rollback] : []), 2);
        var old = cluster.View().Pods[0];
        cluster.Apply(name, Spec(2, "bad", "\"progressDeadlineSeconds\":30,", Nowhere)).For(5.Seconds());
        cluster.Send<ObjectStored>(0, Relabel(old, "debug"));

        if (!isAutomatic) cluster.For(5.Seconds()).Apply(name, Spec(2));

        Assert.Equal("i i i", Images(cluster.For(90.Seconds())));
        Assert.True(cluster.ObjectOn(0, name)!.Rollout!.IsWhole);
    }

    [Fact]
    public void A_rollback_to_the_template_of_a_released_pod_keeps_its_bounds()
    {
        const string name = "Deployment/web", slow = "\"minReadySeconds\":10,";
        var cluster = Running(Sides.Connected(3).Apply(name, Spec(1, "one")), 1);
        var old = cluster.View().Pods[0];
        cluster.Apply(name, Spec(1, "two", slow)).For(3.Seconds()).Send<ObjectStored>(0, Relabel(old, "debug"));
        Assert.Equal("one two", Images(cluster.For(30.Seconds())));

        cluster.Apply(name, Spec(1, "one")).Watch(
            60.Seconds(), _ => Assert.Contains(cluster.View().Pods, pod => pod is { Ready: true, Deleting: false, Ownership: null }));

        Assert.Equal("one one", Images(cluster));
    }

    [Fact]
    public void A_released_pod_goes_with_the_pod_that_owns_it()
    {
        var cluster = Running(Sides.Connected(3).Apply("Pod/owner", Bare).Apply("ReplicaSet/web", Spec(1)), 2);
        var (owner, pod) = (cluster.View().Pods.Single(one => one.Name == "owner"), cluster.View().Pods.Single(one => one.Name != "owner"));
        var owners = Encoding.UTF8.GetBytes($$"""[{"apiVersion":"v1","kind":"Pod","name":"owner","uid":"{{owner.Uid}}"}]""");
        cluster.Send<ObjectStored>(0, Relabel(pod, "debug") with { Owners = owners });
        var runs = Runs(Running(cluster, 3));
        for (var node = 0; node < 3; node++) Keeps(cluster.Kill(node).Restart(node), runs, 40);

        cluster.Send<Deleted>(0, new DeleteObject(Workloads.NameOf("Pod/owner"), null));

        Assert.NotEqual(pod.Id, Assert.Single(Runs(cluster.For(20.Seconds()))).Pod);
    }

    [Fact]
    public void An_orphaned_daemon_pod_waits_for_its_node_until_that_has_left()
    {
        var cluster = Running(Sides.Connected(3).Apply("DaemonSet/web", Spec(1)), 3);
        cluster.Send<Deleted>(0, Orphan("DaemonSet/web"));
        Assert.Equal(3, cluster.For(5.Seconds()).Kill(2).For(60.Seconds()).View().Pods.Length);

        cluster.Restart(2).For(20.Seconds()).World.Handle(cluster.World.Nodes[2], NodeInput.LeaveRequested());

        Assert.Equal(2, cluster.For(5.Seconds()).Kill(2).For(60.Seconds()).View().Pods.Length);
    }

    [Fact]
    public void A_rollover_from_an_adopted_replica_set_keeps_its_bounds()
    {
        const string strategy = """ "minReadySeconds":10,"strategy":{"rollingUpdate":{"maxSurge":1,"maxUnavailable":0}}, """;
        var cluster = Running(Sides.Connected(3).ApplyOn(0, "ReplicaSet/old", Spec(3), Labels), 3);
        void HoldsBounds(PodLaunch[] running)
        {
            var pods = cluster.View().Pods.Where(pod => !pod.Deleting).ToArray();
            Assert.InRange(pods.Count(pod => pod.Ready), 3, 5);
            Assert.InRange(pods.Count(pod => pod.Owner.Kind == DeploymentKind.Kind) + Replicas(), 3, 5);
        }
        int Replicas() => cluster.ObjectOn(0, "ReplicaSet/old")!.Spec!.Keys.Count;

        cluster.Apply("Deployment/web", Spec(3, "bad", strategy, """ "nodeSelector":{"no":"where"}, """)).Watch(30.Seconds(), HoldsBounds);
        Assert.Equal((3, 4), (Replicas(), cluster.View().Pods.Length));
        cluster.Apply("Deployment/web", Spec(3, "good", strategy)).Watch(90.Seconds(), HoldsBounds);

        Assert.Equal(["good", "good", "good"], cluster.Launches().Select(pod => pod.Template.Containers[0].Image));
        cluster.Send<Deleted>(1, new DeleteObject(Workloads.NameOf("Deployment/web"), null));
        cluster.Until(() => cluster.Object("ReplicaSet/old") is null);
    }

    [Fact]
    public void A_job_that_was_taken_from_its_cron_job_outlives_it()
    {
        var cron = $$"""{"schedule":"* * * * *","jobTemplate":{"spec":{{Workloads.Job("sleep", "\"completions\":1")}} } }""";
        var cluster = Sides.Connected(3).Apply("CronJob/tick", cron);
        var job = cluster.Until(() => cluster.Launches().Any()).View().ObjectIndex.OfKind(JobKind.Kind).Single();

        cluster.Send<ObjectStored>(0, new ReplaceObject(job.Name, 0, job.Fields.RemoveAll(field => field.Path == Fields.OwnerReferences)));
        cluster.Send<Deleted>(0, new DeleteObject(Workloads.NameOf("CronJob/tick"), null));

        Assert.False(cluster.For(30.Seconds()).Kill(0).Restart(0).For(30.Seconds()).View().ObjectIndex.Find(job.Name)!.Deleting);
    }

    [Fact]
    public void A_set_replaces_a_pod_that_its_node_rejects_ever_less_often()
    {
        const string port = """ "ports":[{"containerPort":21017,"hostPort":21017}], """;
        var cluster = Sides.Connected(3);
        var node = $"\"nodeName\":\"{cluster.View().Nodes[1].Member.Name}\",";
        Running(cluster.Apply("ReplicaSet/first", Spec(1, pod: node, container: port)), 1);
        cluster.Apply("StatefulSet/db", Spec(1, pod: node, container: port));

        HashSet<string> uids = [];
        cluster.Watch(100.Seconds(), _ => uids.Add(cluster.View().Pods.Single(pod => pod.Name == "db-0").Uid));

        Assert.Equal(4, uids.Count);
        cluster.Send<Deleted>(0, new DeleteObject(Workloads.NameOf("ReplicaSet/first"), null));
        cluster.Until(() => cluster.Launches().Any(pod => pod.Name == "db-0"));
        Keeps(cluster, Runs(cluster), 200);
    }

    [Fact]
    public void An_ordered_scale_down_halts_while_a_lower_pod_is_unready_too()
    {
        const string probe = """ "readinessProbe":{"exec":{"command":["true"]},"periodSeconds":1}, """;
        var cluster = Running(Sides.Connected(3).Apply("StatefulSet/db", Spec(3, container: probe)), 3);
        void FailProbes(double share)
        {
            foreach (var node in cluster.World.Nodes) node.Runtime.Faults = node.Runtime.Faults with { ActionFails = share };
        }
        FailProbes(1);
        cluster.Until(() => cluster.View().Pods.All(pod => !pod.Ready)).For(2.Seconds());

        Keeps(cluster.Apply("StatefulSet/db", """{"replicas":0}"""), Runs(cluster));

        FailProbes(0);
        cluster.Until(() => !cluster.Launches().Any());
    }
}
