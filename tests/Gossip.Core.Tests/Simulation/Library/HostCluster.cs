using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Wire;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Queues;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests.Library;

/// <summary>Hosts without random faults, for tests that script their own.</summary>
sealed class HostCluster : Checker
{
    public const string Queue = "mail";

    long lastLockId;

    HostCluster(World world) : base(world, "") =>
        world.Check([this, new JobOverlapChecker(world), new JobRepeatChecker(world, JobRepeatChecker.FastNetwork)]);

    public new World World => base.World;

    public SimNode[] Nodes => World.Nodes;

    /// <summary>Bytes of each kind of message that each node has sent.</summary>
    public Dictionary<(int Node, MessageKind Kind), long> Sent { get; } = [];

    public Dictionary<int, long> LoggedBytes { get; } = [];

    /// <param name="zones">A letter for each host.</param>
    /// <param name="guests">How many of the last hosts are guests.</param>
    /// <param name="absent">How many of the last hosts are not started.</param>
    public static HostCluster Start(int hosts, string zones = "", long queueMemory = 16 << 20, bool hasVoters = false, int absent = 0,
        int guests = 0)
    {
        var faults = WorldFaults.None with { Seeds = 1, KeepsVoters = hasVoters };
        var cluster = new HostCluster(new World(hosts, 1, NodeTimings.Lan, GuestOrCard, () => "", faults));
        foreach (var node in cluster.Nodes)
        {
            node.Config = node.Config with { QueueMemory = queueMemory };
            node.CompactAt = 16 << 20;
            if (node.Index < hosts - absent) node.Start();
        }
        cluster.Run(hasVoters ? 30 : 8);
        return cluster;

        NodeCard GuestOrCard(int index) => index < hosts - guests ? Card(index) : GuestRole.CardOf(Card(index));

        NodeCard Card(int index) => Manifests.Node(index, 4) with
        {
            Labels = Labels.Of(("rack", $"r{index}"), (Siblings.ZoneLabel, zones == "" ? "a" : zones[index..(index + 1)])),
        };
    }

    public void Run(double seconds)
    {
        World.RunFor(TimeSpan.FromSeconds(seconds));
        Assert.Empty(World.Violations);
    }

    public Reply? Ask(SimNode node, Request request, int seconds = 60)
    {
        Reply? reply = null;
        node.Ask(request, given => reply = given);
        World.RunUntil(() => reply is not null, seconds.Seconds(), TimeSpan.FromMilliseconds(10));
        Assert.Empty(World.Violations);
        return reply;
    }

    public long NextLockId() => ++lastLockId;

    public void Cordon(SimNode node) => Assert.IsType<ObjectStored>(Ask(node, new CreateObject(
        new ObjectName(NodeKind.Kind, "", node.Config.Card.Name), "v1", [new ObjectField("spec.unschedulable", "true"u8.ToArray())])));

    public List<string> Problems(SimNode node) => node.Machine!.CheckHealth(node.Now).ConvertAll(problem => problem.Type);

    public void Store(QueueSpec spec)
    {
        QueueLayouts.Store(Nodes[0], Queue, spec);
        Run(3);
    }

    public static QueueStore? StoreOf(SimNode node, string queue = Queue) => node.Machine?.Library.Queues.StoreOf(queue);

    public SimNode[] Holders => Array.FindAll(Nodes, node => StoreOf(node) is { HasItems: true });

    public QueueResult Call(SimNode node, QueueCall call, int seconds = 60) =>
        Assert.IsType<QueueReply>(Ask(node, new CallQueue(Queue, call), seconds)).Result;

    public QueueResult Enqueue(SimNode node, string id, long delay = 0) => Call(node, Item(id, delay));

    public void EnqueueMany(SimNode node, int count, Func<int, long>? delay = null, int first = 0)
    {
        var accepted = 0;
        for (var i = first; i < first + count; i++)
            node.Ask(
                new CallQueue(Queue, Item($"{i}", delay?.Invoke(i) ?? 0)),
                reply => accepted += reply is QueueReply { Result.Status: QueueStatus.Done } ? 1 : 0);
        Assert.True(World.RunUntil(() => accepted == count, 30.Seconds(), TimeSpan.FromMilliseconds(100)));
    }

    /// <summary>Each run succeeds at once.</summary>
    public void Serve(SimNode node, Action<QueueItem> started, int concurrency = 16)
    {
        node.Signalled += (_, hostEvent) =>
        {
            if (hostEvent is not RunItem { Item: var item }) return;
            Assert.Equal(Payload(item.Id), item.Body.ToArray());
            started(item);
            var end = new EndRun(Queue, new RunReport(item.Key, 0, RunOutcome.Succeeded, "", default));
            World.After(TimeSpan.FromMilliseconds(1), () => node.Ask(end, _ => { }));
        };
        node.Ask(new ServeQueue(Queue, concurrency, QueuePolicy.Default), _ => { });
    }

    public override void MessageSent(SimNode from, NodeAddress to, MessageKind kind, ReadOnlyMemory<byte> body) =>
        Sent[(from.Index, kind)] = Sent.GetValueOrDefault((from.Index, kind)) + body.Length;

    public override void Logged(SimNode node, ReadOnlySpan<byte> record) =>
        LoggedBytes[node.Index] = LoggedBytes.GetValueOrDefault(node.Index) + record.Length;

    public static QueueCall Item(string id, long delay) =>
        QueueCall.Of(QueueOperation.Enqueue, id) with { Body = Payload(id), Delay = delay };

    static byte[] Payload(string id) => Encoding.UTF8.GetBytes(id.PadRight(300));
}
