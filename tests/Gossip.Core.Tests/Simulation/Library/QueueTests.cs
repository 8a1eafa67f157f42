using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Wire;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>What the random queue scenario does not reach.</summary>
public sealed class QueueTests
{
    const string Queue = "mail";

    [Fact]
    public void A_cluster_sends_nothing_for_queues_until_one_is_used()
    {
        var (world, traffic) = Start(3);

        world.RunFor(5.Seconds());

        Assert.Empty(traffic.Receivers);
    }

    [Fact]
    public void Payloads_go_to_two_of_eight_hosts()
    {
        var (world, traffic) = Start(8);

        for (var i = 0; i < 10; i++) Enqueue(world, world.Nodes[0], $"id-{i}", bytes: 10_000);
        world.RunFor(5.Seconds());

        Assert.Equal(2, Holders(world).Length);
        Assert.Subset(Holders(world).Select(node => node.Index).ToHashSet(), traffic.ReceiversOfPayloads);
    }

    [Fact]
    public void An_enqueue_is_relayed_when_the_link_between_the_homes_is_down()
    {
        var (world, _) = Start(5);
        Enqueue(world, world.Nodes[0], "first");
        var homes = Holders(world);
        world.Network.Sever(homes[0].Index, homes[1].Index);
        var before = world.Elapsed;

        Assert.IsType<QueueReply>(Call(world, world.Nodes[0], QueueCall.Of(QueueOperation.Enqueue, "second")));
        Assert.InRange(world.Elapsed - before, 0.Seconds(), 10.Seconds());
    }

    [Fact]
    public void An_enqueue_fails_after_30_seconds_while_the_homes_cannot_reach_each_other()
    {
        // No third node could relay, and neither home is declared dead meanwhile.
        var (world, _) = Start(2, NodeTimings.Lan with { ProbeInterval = 60.Seconds() });
        Enqueue(world, world.Nodes[0], "first");
        world.Network.Block(0, 1, true);
        world.Network.Block(1, 0, true);
        var before = world.Elapsed;

        var reply = Call(world, world.Nodes[0], QueueCall.Of(QueueOperation.Enqueue, "second"));

        Assert.Contains("no two hosts confirmed", Assert.IsType<Refused>(reply).Message, StringComparison.Ordinal);
        Assert.InRange(world.Elapsed - before, 30.Seconds(), 32.Seconds());
    }

    [Fact]
    public void An_enqueue_that_is_repeated_after_a_cancellation_does_not_bring_the_item_back()
    {
        var (world, _) = Start(2);
        Enqueue(world, world.Nodes[0], "first");
        foreach (var node in world.Nodes) node.SyncDelay = 3.Seconds(); // Longer than a caller waits before it repeats a call.

        world.Nodes[0].Ask(new CallQueue(Queue, QueueCall.Of(QueueOperation.Enqueue, "second")), _ => { });
        Call(world, world.Nodes[0], QueueCall.Of(QueueOperation.Cancel, "second"));
        world.RunFor(15.Seconds());

        Assert.All(world.Nodes, node => Assert.Equal(1, node.Machine!.Library.Queues.StoreOf(Queue)!.Backlog.Count));
    }

    [Fact]
    public void An_item_that_keeps_killing_its_host_becomes_a_dead_letter()
    {
        var (world, _) = Start(1);
        var (node, starts) = (world.Nodes[0], 0);
        node.Signalled += (_, hostEvent) => starts += hostEvent is RunItem ? 1 : 0;
        Enqueue(world, node, "poison");

        for (var life = 0; life < 12; life++)
        {
            node.Ask(new ServeQueue(Queue, 1, QueuePolicy.Default), _ => { });
            world.RunFor(8.Seconds());
            node.Kill();
            node.Start();
        }

        var dead = Assert.IsType<QueueReply>(Call(world, node, QueueCall.Of(QueueOperation.ListDead, ""))).Result.Items;
        Assert.Equal(4, starts);
        Assert.StartsWith("its host was lost during 4 runs", Assert.Single(dead).Error);
    }

    [Fact]
    public void A_backlog_of_several_batches_survives_the_loss_of_both_homes_in_turn()
    {
        const int Count = QueueLimits.BatchCount + 1000;
        var (world, _) = Start(3);
        foreach (var node in world.Nodes) node.CompactAt = 16 << 20;
        EnqueueMany(world, world.Nodes[0], 0, Count);

        foreach (var home in Holders(world))
        {
            home.LosePower();
            home.LoseDisk();
            world.RunFor(15.Seconds());
        }
        world.RunFor(world.Timings.PartitionGrace); // The survivor cannot tell that the others are not just cut off.
        List<string> started = [];
        Serve(world, world.Nodes.Single(node => node.IsUp), item => started.Add(item.Id));
        world.RunFor(5.Seconds());

        Assert.Equal((Count, Count), (started.Count, started.Distinct().Count()));
    }

    [Fact]
    [SystemTest]
    public void Only_the_latest_100000_finished_items_are_kept()
    {
        var (world, _) = Start(1);
        var node = world.Nodes[0];
        node.CompactAt = long.MaxValue;
        Serve(world, node, _ => { });

        for (var burst = 0; burst < 11; burst++) EnqueueMany(world, node, burst * 10_000, 10_000);
        world.RunFor(3.Seconds());

        var store = node.Machine!.Library.Queues.StoreOf(Queue)!;
        Assert.Equal((QueueLimits.Finished, 1), (store.Index.All.Count, store.Expired.Ranges.Length));
        Assert.Equal(QueueStatus.Duplicate, Enqueue(world, node, "10000").Status);
        Assert.Equal(QueueStatus.Done, Enqueue(world, node, "9999").Status);
    }

    static void EnqueueMany(World world, SimNode node, int first, int count)
    {
        var accepted = 0;
        for (var i = first; i < first + count; i++)
            node.Ask(
                new CallQueue(Queue, QueueCall.Of(QueueOperation.Enqueue, $"{i}")),
                reply => accepted += reply is QueueReply { Result.Status: QueueStatus.Done } ? 1 : 0);
        Assert.True(world.RunUntil(() => accepted == count, 10.Seconds(), TimeSpan.FromMilliseconds(100)));
    }

    static void Serve(World world, SimNode node, Action<QueueItem> started)
    {
        node.Signalled += (_, hostEvent) =>
        {
            if (hostEvent is not RunItem { Item: var item }) return;
            started(item);
            var end = new EndRun(Queue, new RunReport(item.Key, 0, RunOutcome.Succeeded, "", default));
            world.After(TimeSpan.Zero, () => node.Ask(end, _ => { }));
        };
        node.Ask(new ServeQueue(Queue, QueueLimits.MaxConcurrency, QueuePolicy.Default), _ => { });
    }

    static (World, Traffic) Start(int nodes, NodeTimings? timings = null)
    {
        var world = new World(nodes, 1, timings ?? NodeTimings.Lan, index => Manifests.Node(index, 4), () => "", WorldFaults.None);
        var traffic = new Traffic(world);
        world.Check([traffic]);
        foreach (var node in world.Nodes) node.Start();
        world.RunFor(8.Seconds());
        return (world, traffic);
    }

    static SimNode[] Holders(World world) =>
        Array.FindAll(world.Nodes, node => node.Machine!.Library.Queues.StoreOf(Queue) is { IsEmpty: false });

    static QueueResult Enqueue(World world, SimNode node, string id, int bytes = 1) =>
        Assert.IsType<QueueReply>(Call(world, node, QueueCall.Of(QueueOperation.Enqueue, id) with { Body = new byte[bytes] })).Result;

    static Reply? Call(World world, SimNode node, QueueCall call)
    {
        Reply? reply = null;
        node.Ask(new CallQueue(Queue, call), given => reply = given);
        world.RunUntil(() => reply is not null, 60.Seconds(), TimeSpan.FromMilliseconds(10));
        Assert.Empty(world.Violations);
        return reply;
    }

    sealed class Traffic(World world) : Checker(world, "Q7")
    {
        public SortedSet<int> Receivers { get; } = [];

        public SortedSet<int> ReceiversOfPayloads { get; } = [];

        public override void MessageSent(SimNode from, NodeAddress to, MessageKind kind, ReadOnlyMemory<byte> body)
        {
            if (kind is < MessageKind.QueueCalls or > MessageKind.QueueInventory) return;
            Receivers.Add(World.NodeAt(to)!.Index);
            if (body.Length > 10_000) ReceiversOfPayloads.Add(World.NodeAt(to)!.Index);
        }
    }
}
