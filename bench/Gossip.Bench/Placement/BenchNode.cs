using System.Diagnostics;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Bench.Placement;

/// <summary>One node's real bidder and auctioneer; what it sends goes to the others in memory.</summary>
sealed class BenchNode : NodeEffects, INodePart, ICommandStep
{
    readonly BenchCluster cluster;
    readonly Outbox outbox;
    readonly Swim swim;
    readonly Bidder bidder;
    readonly int index;
    readonly NodeParts parts;

    public BenchNode(BenchCluster cluster, int index, NodeCard card)
    {
        this.cluster = cluster;
        this.index = index;
        Config = new NodeConfig(card, [], NodeTimings.Lan, (ulong)index + 1, 1);
        outbox = new Outbox(card.Id) { Boot = 1, Address = card.Address };
        swim = new Swim(Config, 1, new RandomStream((ulong)index + 1), outbox);
        Room = new OwnRoom(Config, cluster.Placed, swim);
        var members = cluster.Ring.As(card.Id);
        var ring = new AuctionRing(Config.Timings, members, cluster.Tables);
        var open = new OpenPods(Config.Timings, cluster.Slots, cluster.Placed, members, ring);
        Auctioneer = new Auctioneer(
            Config, cluster.Slots, cluster.Placed, cluster.Typical, new BudgetBook(members, cluster.Slots.ById), ring, open, members,
            cluster.Tables, cluster.Tables, new RandomStream((ulong)index + 7), outbox, SchedulingRules.Default);
        bidder = new Bidder(
            Config, cluster.Slots, cluster.Placed, cluster.Typical, Room, ring, open, members, cluster.Tables, outbox,
            SchedulingRules.Default);
        parts = new NodeParts(bidder, this, Auctioneer);
        bidder.Start(Turn);
        Auctioneer.Start(Turn);
        Room.Capacity.Become("", Turn.Now);
    }

    public NodeConfig Config { get; }
    public OwnRoom Room { get; }
    public ulong Rejections { get; private set; }

    /// <summary>As it told it last.</summary>
    public Capacity Told => swim.OwnCapacity;

    public Auctioneer Auctioneer { get; }

    /// <summary>The time that it has spent in its turns.</summary>
    public Stopwatch Busy { get; } = new();

    public void Read(ReadOnlyMemory<byte> datagram)
    {
        Busy.Start();
        Envelope.TryReadHeader(datagram.Span, out var sender, out _);
        ReadMessages(datagram[Limits.EnvelopeHeader..], sender);
        Flush();
    }

    public void Due(NodeTimer timer)
    {
        Busy.Start();
        parts.Fire(timer, Turn);
        Flush();
    }

    public void OnSlot(PodId pod)
    {
        Busy.Start();
        Auctioneer.Open.OnSlot(pod, Turn);
    }

    /// <summary>What is free is told at once.</summary>
    public void Tell()
    {
        Room.Capacity.Become("", Turn.Now);
        Flush();
    }

    /// <summary>The turn's end: what it has to say is sent.</summary>
    public void Flush()
    {
        Busy.Start();
        Auctioneer.OnSettled(Turn);
        while (outbox.TakeLooped() is { IsEmpty: false } toSelf)
        {
            ReadMessages(toSelf, Config.Card.Id);
            Auctioneer.OnSettled(Turn);
        }
        outbox.Flush(Turn);
        Busy.Stop();
        cluster.Heard(index, swim.OwnCapacity);
    }

    Turn Turn => new(cluster.Now, this);

    void ReadMessages(ReadOnlyMemory<byte> rest, NodeId sender)
    {
        var from = cluster.Ring.Find(sender)!.Address;
        while (Envelope.TryNext(ref rest, out var kind, out var body, out _))
            parts.Deliver(new Message(kind, body, sender, from), Turn);
    }

    /// <summary>The pods' keeper's part in a preemption.</summary>
    void ICommandStep.OnCommands(Turn turn)
    {
        if (Room.Preemptions.TakeAsked() is not { } preemption) return;
        foreach (var victim in preemption.Victims) cluster.Evict(victim, this);
        Room.Preemptions.Perform(preemption);
    }

    public override void Send(NodeAddress to, ReadOnlySpan<byte> datagram) => cluster.Post(to, datagram);
    public override void SendFrame(NodeAddress to, ReadOnlySpan<byte> frame) => cluster.Post(to, frame);
    public override void Wake(NodeTimer timer, TimeSpan after) => cluster.Wake(index, timer, after);
    public override void Rejected(NodeAddress from, Reject why) => Rejections++;
    public override void Persist(LogPosition position, ReadOnlySpan<byte> record) =>
        throw new InvalidOperationException("rows go to the one table");
    public override void Perform(PodCommand command) => throw new InvalidOperationException("nothing runs here");
    public override void Reply(RequestId request, Reply reply) => throw new InvalidOperationException("nobody asked");
    public override void Note(NodeNote note) { }
}
