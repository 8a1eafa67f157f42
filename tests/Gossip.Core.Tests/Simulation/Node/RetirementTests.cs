using Gossip.Core.Kinds;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>What gone nodes and old templates held is released, and nothing that is still needed.</summary>
public sealed class RetirementTests
{
    static readonly TimeSpan UntilForgotten = AgingScenario.Timings.DeadRecord + 90.Seconds();

    static Cluster Start(int nodes = 3, ulong seed = 1) =>
        Cluster.Of(nodes).Seed(seed).With(AgingScenario.Timings).Ranges().For(10.Seconds());

    [Fact]
    public void A_node_that_leaves_frees_its_range_at_once_and_its_cordon_when_it_is_forgotten()
    {
        var cluster = Start().ApplyOn(0, NodeBook.NameOf("n02"), """{"unschedulable":true}""");

        SimShutdown.Begin(cluster.World.Nodes[2], leaves: true);

        Assert.Null(cluster.For(6.Seconds()).ObjectsOn(0).Find(RangeBook.NameOf("n02")));
        Assert.NotNull(cluster.ObjectsOn(0).Find(NodeBook.NameOf("n02")));
        Assert.Null(cluster.For(UntilForgotten).ObjectsOn(0).Find(NodeBook.NameOf("n02")));
    }

    [Fact]
    public void Only_the_majority_retires_and_a_daemon_outlives_that()
    {
        var cluster = Start().Apply("DaemonSet/d", Workloads.Spec("\"minReadySeconds\":0")).For(5.Seconds());
        var cutOff = cluster.World.Nodes[2];
        var pod = Assert.Single(cutOff.Runtime.Pods.Values);

        cluster.Partition(2..).For(70.Seconds());

        Assert.Null(cluster.ObjectsOn(0).Find(RangeBook.NameOf("n02")));
        Assert.NotNull(cluster.ObjectsOn(2).Find(RangeBook.NameOf("n00")));
        Assert.NotNull(cluster.Heal().For(40.Seconds()).ObjectsOn(0).Find(RangeBook.NameOf("n02")));
        Assert.Same(pod, Assert.Single(cutOff.Runtime.Pods.Values));
    }

    [Fact]
    public void With_on_heal_oldest_the_oldest_replica_stays_when_a_retired_node_returns()
    {
        var spec = Workloads.Annotated(Workloads.Spec("\"replicas\":1"), "gossip.dev/on-heal", "oldest");
        var cluster = Start().Apply("Deployment/d", spec).For(5.Seconds());
        var home = cluster.World.Nodes.Single(node => node.Runtime.Pods.Count > 0);
        var pod = Assert.Single(home.Runtime.Pods.Values);

        Assert.Equal(2, cluster.Partition(home.Index..(home.Index + 1)).For(70.Seconds()).Launches().Count());
        cluster.Heal().For(60.Seconds());

        Assert.Same(pod, Assert.Single(cluster.World.Nodes.SelectMany(node => node.Runtime.Pods.Values)));
    }

    [Theory, InlineData(false, false), InlineData(true, false), InlineData(true, true)]
    public void A_machine_that_returns_after_it_was_forgotten_keeps_its_volume_and_takes_a_free_range(bool wasCutOff, bool hasBudget)
    {
        var cluster = Start().Apply("StatefulSet/db", Workloads.Spec(
            """ "replicas":1,"volumeClaimTemplates":[{"metadata":{"name":"data"},"spec":{}}] """,
            pod: """ "volumes":[{"name":"data","persistentVolumeClaim":{"claimName":"data"}}], """)).For(10.Seconds());
        var home = cluster.World.Nodes[Assert.Single(cluster.Running("db-0"))];
        var other = cluster.World.Nodes.First(node => node != home);
        var claim = cluster.ObjectOn(other.Index, "PersistentVolumeClaim/data-db-0")!.Uid;
        var range = home.Machine!.Ranges.Own;
        if (hasBudget) cluster.Apply("PodDisruptionBudget/all", """{"maxUnavailable":0,"selector":{}}""").For(2.Seconds());
        (wasCutOff ? cluster.Partition(home.Index..(home.Index + 1)) : cluster.LoseMachine(home.Index)).For(UntilForgotten);
        Assert.Null(other.Machine!.Members.Find(home.Id));
        // The later of two objects counts, so this gives the free range to the other node.
        var birth = new ObjectBirth(RangeBook.NameOf(other.Config.Card.Name), "gossip.dev/v1").ToBytes();
        other.Machine.Tables.Create(
            RowKind.Object, [(Fields.Birth, birth), (PodRangeKind.RangeField, System.Text.Encoding.UTF8.GetBytes($"\"{range}\""))],
            new Core.Turns.Turn(other.Now, other));

        cluster.For(5.Seconds()).Heal().Restart(home.Index).For((hasBudget ? 90 : 60).Seconds());

        Assert.Equal(range, other.Machine.Ranges.Own);
        Assert.NotEqual(range, home.Machine!.Ranges.Own);
        Assert.Equal([home.Index], cluster.Running("db-0"));
        Assert.True(home.Machine.Ranges.Own!.Value.Contains(Ipv4.TryParse(Assert.Single(home.Runtime.Pods.Values).Ip)!.Value));
        Assert.Equal(claim, cluster.ObjectOn(home.Index, "PersistentVolumeClaim/data-db-0")!.Uid);
    }

    [Theory, InlineData(1UL), InlineData(2UL)]
    public void Finished_completions_do_not_run_again_when_their_node_is_retired_or_returns(ulong seed)
    {
        var cluster = Start(4, seed).Apply("Job/j", Workloads.Job("once", "\"completions\":8,\"parallelism\":8")).ExpectJobsDone();
        var rows = Placements(cluster.For(5.Seconds()));

        cluster.LoseMachine(3).For(20.Seconds()).Send<Deleted>(0, new DeleteObject(NodeBook.NameOf("n03"), null));
        Assert.Null(cluster.LoseMachine(2).For(UntilForgotten).ObjectsOn(0).Find(DeletedNodeKind.NameOf("n03")));

        Assert.Equal(0, cluster.Restart(2).Restart(3).RunsWithin(30.Seconds()));
        Assert.Equal(rows, Placements(cluster));
    }

    [SystemTest]
    [Theory, InlineData("Deployment/d"), InlineData("StatefulSet/d"), InlineData("DaemonSet/d")]
    public void Rollouts_leave_no_rows_and_a_rollback_makes_new_pods(string name)
    {
        var cluster = Start();
        var replicas = name == "DaemonSet/d" ? "\"minReadySeconds\":0" : "\"replicas\":3";
        void RollOut(int version) => cluster.Apply(name, Workloads.Spec(replicas, $"\"command\":[\"v{version}\"]")).For(15.Seconds());
        int Rows() => cluster.For(30.Seconds()).World.Nodes.Max(node => node.Machine!.Tables.Table.Count);
        RollOut(0);
        RollOut(1);
        var first = cluster.Launches().Select(launch => launch.Pod).ToArray();
        var rows = Rows();

        for (var version = 2; version < 6; version++) RollOut(version);

        Assert.InRange(Rows(), 1, rows);
        RollOut(1);
        Assert.Equal(3, cluster.Launches().Count(launch => launch.Pod.Pod.IsLike(first[0].Pod) && !first.Contains(launch.Pod)));
    }

    static Uid[] Placements(Cluster cluster) => [.. cluster.World.Nodes[0].Machine!.Tables.Rows(RowKind.Admission).Select(row => row.Uid)];
}
