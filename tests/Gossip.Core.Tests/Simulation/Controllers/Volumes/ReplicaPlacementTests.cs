using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;
using static Gossip.Simulation.Tests.Volumes.VolumeCluster;

namespace Gossip.Simulation.Tests.Volumes;

/// <summary>The copies are where the pods could run.</summary>
public sealed class ReplicaPlacementTests
{
    [Theory]
    [InlineData("small"), InlineData("tainted"), InlineData("unlabelled"), InlineData("without the runtime"), InlineData("small", true)]
    public void A_node_that_could_never_run_the_pod_gets_no_copy(string kind, bool isAsleep = false)
    {
        const string Pod = """ "nodeSelector":{"db":"yes"}, """;
        var cluster = new VolumeCluster(pod: Pod, card: Card).Settle();
        if (isAsleep) cluster.FallAsleep(Pod);
        var unsuited = cluster.World.Nodes[2];

        cluster.Replica.LosePower();
        cluster.For(60.Seconds());

        Assert.Null(cluster.Volume.On(unsuited).Disk);
        Assert.Contains($"no other node could run its pods (node {NameOf(unsuited)}: ", cluster.Status.Problem);

        NodeCard Card(int index, NodeCard usual)
        {
            var card = usual with { Labels = usual.Labels.With(Labels.Of(("db", "yes"))) };
            return index < 2 ? card : kind switch
            {
                "small" => card with { Allocatable = card.Allocatable with { Cpu = new MilliCpu(50) } },
                "tainted" => card with { Taints = [new Taint("gpu", "", TaintEffect.NoSchedule)] },
                "unlabelled" => usual,
                _ => card with { Runtimes = ["other"] },
            };
        }
    }

    [Fact]
    public void A_replica_leaves_a_node_that_other_pods_have_filled()
    {
        var cluster = new VolumeCluster().Settle();
        var (full, third) = (cluster.Replica, cluster.Third);

        Fill(cluster, NameOf(full), milliCpu: 950);
        cluster.Until("the replica has moved", () => cluster.Record.Replica == NameOf(third));

        Assert.Equal(0, cluster.DegradedTicks);
    }

    [Fact]
    public void A_larger_version_goes_to_the_node_that_has_room_for_it()
    {
        var cluster = new VolumeCluster().Settle();
        var third = cluster.Third;
        Fill(cluster, NameOf(cluster.Owner), milliCpu: 600);
        Fill(cluster, NameOf(cluster.Replica), milliCpu: 600);

        cluster.Deploy(milliCpu: 800);
        cluster.Until("it runs there", () => cluster.Volume.RunsPod(third));

        Assert.Equal(0, cluster.DegradedTicks);
    }

    [Fact]
    public void A_pod_that_fits_nowhere_moves_nothing()
    {
        var cluster = new VolumeCluster().Settle();
        var before = cluster.Record;

        cluster.Deploy(milliCpu: 5000);
        cluster.For(90.Seconds());

        Assert.Equal((before.Epoch, before.Session), (cluster.Record.Epoch, cluster.Record.Session));
    }

    [Fact]
    public void A_pod_that_can_run_nowhere_does_not_keep_a_lost_replica_from_being_replaced()
    {
        var cluster = new VolumeCluster().Settle();
        var third = cluster.Third;
        AddUser(cluster, Field("spec.nodeSelector", """{"disk":"sdd"}"""));

        cluster.Replica.LosePower();

        cluster.Until("the third node is in sync", () => cluster.Record.IsInSync && cluster.Record.Replica == NameOf(third));
    }

    [Fact]
    public void A_pod_that_can_run_nowhere_does_not_make_a_cordon_move_the_database()
    {
        var cluster = new VolumeCluster().Settle();
        var before = cluster.Record;
        AddUser(cluster, Field("spec.nodeSelector", """{"disk":"sdd"}"""));

        cluster.Cordon(cluster.Owner);
        cluster.For(30.Seconds());

        Assert.Equal((before.Owner, before.Epoch), (cluster.Record.Owner, cluster.Record.Epoch));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_drain_moves_the_copies_of_a_pod_that_must_be_beside_the_database(bool drainsOwner)
    {
        var cluster = new VolumeCluster().Settle();
        var drained = drainsOwner ? cluster.Owner : cluster.Replica;
        AddUser(cluster, Field("spec.affinity", """
            {"podAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":
              [{"labelSelector":{"matchLabels":{"app":"db"}},"topologyKey":"kubernetes.io/hostname"}]}}
            """));
        cluster.Until("it runs", () => cluster.Owner.Runtime.Pods.Values.Any(pod => pod.Launch.Name == "user"));

        cluster.Drain(drained);
        cluster.Until("the node has no copy", () => cluster.Volume.On(drained).Disk is null);

        Assert.Equal(0, cluster.DegradedTicks);
    }

    [Fact]
    public void A_drained_replica_goes_to_a_full_node_if_there_is_no_other()
    {
        var cluster = new VolumeCluster().Settle();
        var third = cluster.Third;
        Fill(cluster, NameOf(third), milliCpu: 950);

        cluster.Drain(cluster.Replica);
        cluster.Until("the replica has moved", () => cluster.Record.Replica == NameOf(third));

        Assert.Equal(0, cluster.DegradedTicks);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_sleeper_wakes_with_its_volume_after_its_drained_machine_is_switched_off(bool shutsDown)
    {
        var cluster = new VolumeCluster().Settle();
        cluster.FallAsleep("");
        var drained = cluster.Owner;
        cluster.Drain(drained);
        cluster.For(2.Seconds());

        if (shutsDown) cluster.ShutDown(drained);
        else drained.LosePower();
        cluster.Until("two other nodes have it", () => cluster.Record.IsInSync && cluster.Owner.IsUp && cluster.Replica.IsUp);
        cluster.Ask(new Core.Sleep.WakeService(Workloads.NameOf("Service/db")));

        Assert.InRange(cluster.UntilCommitting(), TimeSpan.Zero, 5.Seconds());
    }

    /// <summary>A second pod that mounts the database's claim.</summary>
    static void AddUser(VolumeCluster cluster, Core.Kinds.ObjectField rule) =>
        cluster.Write(new Core.Requests.CreateObject(new ObjectName("Pod", "default", "user"), "v1",
        [
            rule, Field("spec.runtimeClassName", "\"process\""),
            Field("spec.volumes", """[{"name":"data","persistentVolumeClaim":{"claimName":"data"}}]"""),
            Field("spec.containers", """[{"name":"main","image":"x","command":["x"]}]"""),
        ]));

    static void Fill(VolumeCluster cluster, string node, int milliCpu)
    {
        cluster.Write(new Core.Requests.CreateObject(new ObjectName("Pod", "default", $"filler-{node}"), "v1",
        [
            Field("spec.nodeName", $"\"{node}\""), Field("spec.runtimeClassName", "\"process\""),
            Field("spec.containers", $$$$"""
                [{"name":"main","image":"x","command":["x"],"resources":{"requests":{"cpu":"{{{{milliCpu}}}}m"}}}]
                """),
        ]));
        cluster.Until("it runs", () =>
            cluster.World.Nodes.Any(one => one.Runtime.Pods.Values.Any(pod => pod.Launch.Name == $"filler-{node}")));
    }
}
