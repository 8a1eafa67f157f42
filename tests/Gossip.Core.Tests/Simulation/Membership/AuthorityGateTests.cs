using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Requests;
using Gossip.Core.Tables.Claims;
using Gossip.Simulation.Time;
using static Gossip.Simulation.Tests.Sides;
using static Gossip.Simulation.Tests.Workloads;

namespace Gossip.Simulation.Tests;

/// <summary>Decisions about claims, volumes, evictions, queue items and names that wait without a majority.</summary>
public class AuthorityGateTests
{
    const string Db = "StatefulSet/db", LastClaim = "PersistentVolumeClaim/data-db-1", Queue = "mail";

    [Fact]
    public void A_cut_off_node_keeps_the_claim_of_a_pod_that_the_others_still_want()
    {
        var cluster = WithClaims(3);
        var claim = cluster.ObjectOn(0, LastClaim)!.Uid;
        var home = Assert.Single(cluster.Running("db-1"));
        var other = (home + 1) % 3;
        cluster.Partition(home..(home + 1)).For(30.Seconds()).ApplyOn(home, Db, """{"replicas":1}""").ForGrace().For(30.Seconds());
        Assert.Empty(cluster.Running("db-1"));
        Assert.NotNull(cluster.ObjectOn(home, LastClaim));

        cluster.ApplyOn(other, Db, """{"replicas":3}""").Heal().For(60.Seconds());

        Assert.Equal(claim, cluster.ObjectOn(other, LastClaim)?.Uid);
        Assert.Equal([home], cluster.Running("db-1"));
    }

    [Fact]
    public void The_survivor_of_two_deletes_a_scaled_down_claim_after_the_grace()
    {
        var cluster = WithClaims(2);
        var home = Assert.Single(cluster.Running("db-1"));
        cluster.LoseMachine(1 - home).For(30.Seconds()).ApplyOn(home, Db, """{"replicas":0}""").For(60.Seconds());
        Assert.NotNull(cluster.ObjectOn(home, LastClaim));
        Assert.Null(cluster.ForGrace().ObjectOn(home, LastClaim));
    }

    [Fact]
    public void A_cut_off_node_does_not_give_away_a_volume_that_the_others_have_bound()
    {
        var cluster = WithVolume(3).Partition(2..3).For(30.Seconds());
        Claim(Claim(cluster, 0, "first"), 2, "second").ForGrace();
        Assert.Equal(("disk", ""), (VolumeOf(cluster, 0, "first"), VolumeOf(cluster, 2, "second")));

        cluster.Heal().For(60.Seconds());

        Assert.Equal(("disk", ""), (VolumeOf(cluster, 2, "first"), VolumeOf(cluster, 0, "second")));
    }

    [Fact]
    public void The_survivor_of_two_binds_a_volume_after_the_grace()
    {
        var cluster = Claim(WithVolume(2).LoseMachine(1).For(30.Seconds()), 0, "data").For(60.Seconds());
        Assert.Equal("", VolumeOf(cluster, 0, "data"));
        Assert.Equal("disk", VolumeOf(cluster.ForGrace(), 0, "data"));
    }

    [Fact]
    public void A_minority_does_not_evict_from_a_full_disk_so_no_pod_restarts_after_the_heal()
    {
        var cluster = WithFullDiskInMinority().For(60.Seconds());
        Assert.NotEmpty(cluster.World.Nodes[4].Runtime.Pods);
        var runs = cluster.Launches().Select(pod => pod.Pod).ToHashSet();

        cluster.FillDisk(4, isFull: false).For(20.Seconds()).Heal().For(60.Seconds());

        Assert.Equal(5, cluster.Launches().Count());
        Assert.Subset(runs, cluster.Launches().Select(pod => pod.Pod).ToHashSet());
    }

    [Fact]
    public void A_minority_evicts_from_a_full_disk_after_the_grace()
    {
        var cluster = WithFullDiskInMinority().ForGrace().For(30.Seconds());
        Assert.Empty(cluster.World.Nodes[4].Runtime.Pods);
        Assert.Equal(5, cluster.World.Nodes[3].Runtime.Pods.Count);
    }

    [Fact]
    public void An_item_that_fails_on_a_cut_off_node_is_repeated_after_the_heal()
    {
        var cluster = Connected(3).Partition(2..3).For(30.Seconds());
        var attempts = ServeOneItem(cluster, 2, () => cluster.World.IsHealed ? RunOutcome.Succeeded : RunOutcome.Failed);
        Assert.Empty(DeadLetters(cluster.For(30.Seconds()), 2));

        cluster.Heal().ForGrace();

        Assert.Equal([RunOutcome.Failed, RunOutcome.Succeeded], attempts);
        Assert.Empty(DeadLetters(cluster, 0));
    }

    [Fact]
    public void An_outnumbered_node_repeats_the_last_attempt_once_and_then_makes_a_dead_letter()
    {
        var cluster = Connected(3).Partition(2..3).For(30.Seconds());
        var attempts = ServeOneItem(cluster, 2, () => RunOutcome.Failed);
        cluster.For(cluster.World.Timings.PartitionGrace - 10.Seconds());
        Assert.Single(attempts);

        Assert.Single(DeadLetters(cluster.For(30.Seconds()), 2));
        Assert.Equal(2, attempts.Count);
    }

    [Theory, InlineData(2), InlineData(3)]
    public void Half_of_the_nodes_or_more_make_a_dead_letter_at_once(int nodes)
    {
        var cluster = Connected(nodes).LoseMachine(1).For(30.Seconds());
        var attempts = ServeOneItem(cluster, 0, () => RunOutcome.Failed);
        Assert.Single(DeadLetters(cluster.For(10.Seconds()), 0));
        Assert.Single(attempts);
    }

    [Theory]
    [InlineData("Secret"), InlineData("Namespace"), InlineData("PersistentVolumeClaim")]
    public void An_unjoined_nodes_object_that_loses_its_name_is_kept(string kind)
    {
        var name = new ObjectName(kind, kind == "Namespace" ? "" : "default", "db");
        var cluster = Connected(3);
        var (regular, provisional) = CreateTwice(cluster, name, unjoined: 2);

        cluster.Heal().For(60.Seconds());

        Assert.Equal(regular, cluster.ObjectsOn(2).Find(name)?.Uid);
        Assert.True(cluster.ObjectsOn(0).Find(provisional) is { IsDeleting: false });
    }

    [Fact]
    public void A_minority_does_not_delete_an_object_for_a_rival_that_the_others_have_deleted()
    {
        var name = NameOf("Secret/db");
        var cluster = Connected(5);
        var (_, provisional) = CreateTwice(cluster, name, unjoined: 4);
        cluster.Partition(3..4).For(30.Seconds()).Send<Deleted>(0, new DeleteObject(name, null));
        cluster.Heal().Partition(3..5).For(60.Seconds());
        Assert.True(cluster.ObjectsOn(4).Find(provisional) is { NameConflict: true, IsDeleting: false });

        cluster.Heal().For(60.Seconds());

        Assert.Equal(provisional, cluster.ObjectsOn(0).Find(name)?.Uid);
    }

    static Cluster WithClaims(int nodes) => Connected(nodes).Apply(Db, Spec(
        """
        "replicas":2,"podManagementPolicy":"Parallel","persistentVolumeClaimRetentionPolicy":{"whenScaled":"Delete"},
        "volumeClaimTemplates":[{"metadata":{"name":"data"},"spec":{}}]
        """,
        pod: """ "volumes":[{"name":"data","persistentVolumeClaim":{"claimName":"data"}}], """)).For(20.Seconds());

    static Cluster WithVolume(int nodes) => Connected(nodes)
        .ApplyOn(0, new ObjectName(PersistentVolumeKind.Kind, "", "disk"), """{"capacity":{"storage":"1Gi"},"hostPath":{"path":"/disk"}}""")
        .For(5.Seconds());

    static Cluster Claim(Cluster cluster, int node, string name) =>
        cluster.ApplyOn(node, $"PersistentVolumeClaim/{name}", """{"storageClassName":""}""").For(5.Seconds());

    static string VolumeOf(Cluster cluster, int node, string claim) =>
        ClaimBook.VolumeOf(cluster.ObjectOn(node, $"PersistentVolumeClaim/{claim}")!);

    /// <summary>The minority has a second node, so the pods have somewhere to go.</summary>
    static Cluster WithFullDiskInMinority()
    {
        var cluster = Connected(5).Apply("Deployment/web", Spec("\"replicas\":5")).For(10.Seconds());
        Assert.NotEmpty(cluster.World.Nodes[4].Runtime.Pods);
        return cluster.Partition(3..5).For(30.Seconds()).FillDisk(4, isFull: true);
    }

    /// <summary>Enqueues an item whose first attempt is its last. The list grows with each attempt.</summary>
    static List<RunOutcome> ServeOneItem(Cluster cluster, int index, Func<RunOutcome> outcome)
    {
        List<RunOutcome> attempts = [];
        var node = cluster.World.Nodes[index];
        node.Signalled += (_, hostEvent) =>
        {
            if (hostEvent is not RunItem { Item: var item }) return;
            attempts.Add(outcome());
            var end = new EndRun(Queue, new RunReport(item.Key, 0, attempts[^1], "", default));
            cluster.World.After(TimeSpan.Zero, () => node.Ask(end, _ => { }));
        };
        node.Ask(new ServeQueue(Queue, 1, QueuePolicy.Default with { MaxAttempts = 1 }), _ => { });
        var enqueued = cluster.Send<QueueReply>(index, new CallQueue(Queue, QueueCall.Of(QueueOperation.Enqueue, "item")));
        Assert.Equal(QueueStatus.Done, enqueued.Result.Status);
        return attempts;
    }

    static QueueItem[] DeadLetters(Cluster cluster, int node) =>
        cluster.Send<QueueReply>(node, new CallQueue(Queue, QueueCall.Of(QueueOperation.ListDead, ""))).Result.Items;

    /// <summary>Creates the name in the cluster, and then on a node that is cut off and starts with an empty disk.</summary>
    static (Uid Regular, Uid Provisional) CreateTwice(Cluster cluster, ObjectName name, int unjoined)
    {
        cluster.LoseMachineAndDisk(unjoined).Partition(unjoined..(unjoined + 1)).Restart(unjoined).For(20.Seconds());
        var regular = cluster.Send<ObjectStored>(0, new CreateObject(name, "v1", []));
        var provisional = cluster.For(5.Seconds()).Send<ObjectStored>(unjoined, new CreateObject(name, "v1", []));
        return (regular.Object.Uid, provisional.Object.Uid);
    }
}
