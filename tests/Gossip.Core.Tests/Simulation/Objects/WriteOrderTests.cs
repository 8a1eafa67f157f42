using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Optimistic concurrency across nodes. <see cref="Counters"/> fails a run in which an update is lost without a warning.</summary>
public class WriteOrderTests
{
    static readonly ObjectName Map = new("ConfigMap", "default", "map");

    static Cluster Formed(int nodes, ulong seed = 1) => Cluster.Of(nodes).Seed(seed).ExpectAllMembersAgree().For(2.Seconds());

    static Counters Count(Cluster cluster, int clients, TimeSpan length)
    {
        var counters = new Counters(cluster.World, cluster.World.RandomStream.For("counters"));
        counters.Begin(clients, length);
        return counters;
    }

    static ObjectField Data(int length) => new("data.a", Encoding.UTF8.GetBytes($"\"{new string('x', length)}\""));

    static Reply Do(Cluster cluster, int node, Request request)
    {
        Reply? response = null;
        cluster.World.Nodes[node].Ask(request, reply => response = reply);
        Assert.True(cluster.World.RunUntil(() => response is not null, 10.Seconds(), 1.Milliseconds()));
        return response!;
    }

    static bool Has(Cluster cluster, int node) => cluster.World.Nodes[node].Machine!.Slots.Objects.Find(Map) is not null;

    [SystemTest]
    [Theory]
    [InlineData(2, 0)]
    [InlineData(5, 0)]
    [InlineData(5, 0.05)]
    public void No_increment_is_lost_in_a_connected_cluster(int nodes, double loss)
    {
        var cluster = Formed(nodes).Loss(loss).Stragglers(loss, 80.Milliseconds());
        var counters = Count(cluster, 6, 3.Seconds());
        cluster.For(8.Seconds());
        Assert.Equal(0, counters.Warnings);
        Assert.True(counters is { Acknowledged: > 20, Conflicts: > 0 }, $"{counters.Acknowledged} writes, {counters.Conflicts} conflicts");
        Assert.All(cluster.World.Nodes, node => Assert.Equal(counters.Acknowledged - 1, Counters.ValueOn(node)));
    }

    [Fact]
    public void A_single_client_that_changes_nodes_never_gets_a_conflict()
    {
        var cluster = Formed(5);
        var counters = Count(cluster, 1, 3.Seconds());
        cluster.For(4.Seconds());
        Assert.Equal(0, counters.Conflicts);
        Assert.InRange(counters.Acknowledged, 20, int.MaxValue);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    [SystemTest]
    public void No_update_is_lost_silently_while_the_nodes_restart_one_by_one(ulong seed, bool kill)
    {
        var cluster = Formed(4, seed);
        var counters = Count(cluster, 4, 12.Seconds());
        for (var node = 0; node < 4; node++)
            (kill ? cluster.Kill(node) : cluster.Stop(node)).For(400.Milliseconds()).Restart(node).For(2500.Milliseconds());
        cluster.For(6.Seconds());
        Assert.InRange(counters.Acknowledged - counters.Warnings, 50, int.MaxValue);
    }

    [Fact]
    public void A_create_in_the_first_moment_after_a_restart_finds_the_object_that_was_made_meanwhile()
    {
        var cluster = Formed(4).Kill(0);
        List<Reply> replies = [];
        var create = new CreateObject(Counters.Name, "v1", []);
        cluster.World.Nodes[1].Ask(create, replies.Add);
        cluster.For(3.Seconds()).Restart(0).World.Nodes[0].Ask(create, replies.Add);
        cluster.For(1.Seconds());
        Assert.True(replies is [ObjectStored, Refused { Because: RefusedBecause.AlreadyExists }], string.Join(", ", replies));
    }

    [Fact]
    public void Of_creates_through_all_nodes_one_succeeds()
    {
        var cluster = Formed(5);
        List<Reply> replies = [];
        foreach (var node in cluster.World.Nodes) node.Ask(new CreateObject(Map, "v1", []), replies.Add);
        cluster.For(1.Seconds());
        Assert.Single(replies, reply => reply is ObjectStored);
        Assert.Equal(4, replies.Count(reply => reply is Refused { Because: RefusedBecause.AlreadyExists }));
    }

    [Fact]
    public void Two_nodes_exclude_each_other_while_only_one_has_heard_of_a_join()
    {
        var world = new World(4, 1, NodeTimings.Lan, index => Manifests.Node(index, 50), () => nameof(WriteOrderTests), WorldFaults.None);
        foreach (var node in world.Nodes[..3]) node.Start();
        world.RunFor(10.Seconds());
        world.Nodes[3].Start();
        SimNode? Knowing(int members) => world.Nodes[..3].FirstOrDefault(node => node.Machine!.Members.Live.Length == members);
        Assert.True(world.RunUntil(() => Knowing(4) is not null, 10.Seconds(), TimeSpan.FromMicroseconds(50)));

        List<Reply> replies = [];
        foreach (var node in (SimNode[])[Knowing(3)!, Knowing(4)!])
            for (var i = 0; i < 50; i++) node.Ask(new CreateObject(Map with { Name = $"map{i}" }, "v1", []), replies.Add);
        world.RunFor(5.Seconds());

        Assert.Equal(50, replies.Count(reply => reply is ObjectStored));
        Assert.Equal(50, replies.Count(reply => reply is Refused { Because: RefusedBecause.AlreadyExists }));
    }

    [SystemTest]
    [Theory]
    [InlineData(10)]
    [InlineData(1_000_000)]
    public void A_read_through_any_node_sees_an_acknowledged_create_and_delete(int bytes)
    {
        var cluster = Formed(5);
        for (var writer = 0; writer < 5; writer++)
        {
            var reader = (writer + 2) % 5;
            Assert.Empty(Assert.IsType<ObjectStored>(Do(cluster, writer, new CreateObject(Map, "v1", [Data(bytes)]))).Warning);
            Do(cluster, reader, new RefreshObject(Map));
            Assert.True(Has(cluster, reader));
            Assert.IsType<Deleted>(Do(cluster, (writer + 1) % 5, new DeleteObject(Map, null)));
            Do(cluster, reader, new RefreshObject(Map));
            Assert.False(Has(cluster, reader));
        }
    }

    [Fact]
    public void In_a_partition_writes_succeed_with_a_warning()
    {
        var cluster = Formed(2);
        Do(cluster, 0, new CreateObject(Map, "v1", []));
        var other = cluster.World.Nodes[1].Config.Card.Name;
        var began = cluster.For(1.Seconds()).Partition(0..1).Elapsed;
        Assert.Contains(other, Assert.IsType<ObjectStored>(Do(cluster, 0, new ReplaceObject(Map, 0, [Data(1)]))).Warning);
        Assert.InRange(cluster.Elapsed - began, 1.Seconds(), 1500.Milliseconds());

        began = cluster.For(30.Seconds()).Elapsed; // now the other node counts as dead, and nothing waits for it
        Assert.Contains(other, Assert.IsType<ObjectStored>(Do(cluster, 0, new ReplaceObject(Map, 0, [Data(2)]))).Warning);
        Assert.InRange(cluster.Elapsed - began, TimeSpan.Zero, 100.Milliseconds());

        cluster.Heal().ExpectAllMembersAgree();
        Assert.Empty(Assert.IsType<ObjectStored>(Do(cluster, 0, new ReplaceObject(Map, 0, [Data(3)]))).Warning);
    }

    [Fact]
    public void A_writer_that_dies_with_the_lock_delays_others_for_seconds_at_most()
    {
        var cluster = Formed(5);
        Do(cluster, 0, new CreateObject(Map, "v1", []));
        cluster.For(1.Seconds()).SlowDisk(0, 20.Seconds()).World.Nodes[0].Ask(new ReplaceObject(Map, 0, [Data(1)]), _ => { });
        var began = cluster.For(100.Milliseconds()).LoseMachine(0).Elapsed;
        Assert.NotEmpty(Assert.IsType<ObjectStored>(Do(cluster, 1, new ReplaceObject(Map, 0, [Data(2)]))).Warning);
        Assert.InRange(cluster.Elapsed - began, TimeSpan.Zero, 6500.Milliseconds());
    }

    [Fact]
    public void A_name_that_no_object_can_have_is_rejected_at_once()
    {
        var cluster = Formed(2);
        var began = cluster.Elapsed;
        var reply = Do(cluster, 0, new CreateObject(Map with { Name = new string('x', 300) }, "v1", []));
        Assert.Equal(RefusedBecause.Invalid, Assert.IsType<Refused>(reply).Because);
        Assert.InRange(cluster.Elapsed - began, TimeSpan.Zero, 10.Milliseconds());
    }
}
