using Gossip.Core.Groups;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Scheduling;
using Gossip.Core.Turns;
using Gossip.Core.Upgrades;
using Gossip.Core.Wire;

namespace Gossip.Core.Queues;

/// <summary>What all queues of a node share: its members, its log, its item store, and two timers.</summary>
/// <param name="heldBytes">The memory that all backlogs on this host take.</param>
sealed class QueueHost(IMemberList members, OwnRecords records, Outbox outbox, RandomStream random, Func<long> heldBytes)
{
    public static readonly TimeSpan Heartbeat = TimeSpan.FromSeconds(1);

    /// <summary>For a peer that does not agree yet on where the queue lives.</summary>
    public TimeSpan Retry => members.Timeout(TimeSpan.FromMilliseconds(100));

    /// <summary>For a message that got no response. Streams lose messages only when they break.</summary>
    public TimeSpan Resend => Timeouts.For(3 * members.SlowestRoundTrip, TimeSpan.FromSeconds(2));

    const long MinHeldBytes = 1 << 20;
    const ulong Soon = 0, Later = 1;
    const int TagBits = 21;
    const ulong TagMask = (1 << TagBits) - 1;

    bool isFlushPending;
    Instant? deadline;

    public IMemberList Members => members;

    public required NodeTimings Timings { get; init; }
    public required KnownPeers KnownPeers { get; init; }

    public required GroupAuction Auction { get; init; }

    public required JobLoad Load { get; init; }

    public required Func<string, QueueSpec> SpecOf { get; init; }

    public required Func<string, bool> IsPaused { get; init; }

    /// <summary>Whether that missing member was lost alone, so that the other homes of its queues went on.</summary>
    public required Func<Member, bool> IsSettledLoss { get; init; }

    /// <summary>Whether a pause may be among the rows that have yet to arrive.</summary>
    public Func<bool> IsCatchingUp { get; init; } = () => false;

    public ulong Boot => outbox.Boot;

    public Isolation Isolation => field ??= new Isolation(this);
    public RunBudget Budget => field ??= new RunBudget(Load);
    public QueueRejoin Rejoin => field ??= new QueueRejoin(this, Timings, KnownPeers);

    /// <summary>Whether this side may work on plain jobs that the other side of a partition may have too.</summary>
    public bool MayRunShared => members.MayStart(WorkClass.AtLeastOnce);

    /// <summary>What <see cref="OwnerCalls"/> has for the clients. A call without an action is to be abandoned.</summary>
    public Queue<(CallQueue Call, Action<Reply, Turn>? Then)> OwnCalls { get; } = [];

    public IItemStore? Items { get; init; }

    public ItemPager Pager => field ??= new ItemPager(this);

    /// <inheritdoc cref="NodeConfig.QueueMemory"/>
    public long MemoryBytes { get; init; }

    /// <summary>Of the items that an owner keeps ready in memory.</summary>
    public long PageBytes => Math.Max(2, MemoryBytes / 16);

    public OwnRecords Records => records;

    public RandomStream Random => random;

    public long HeldBytes => heldBytes();

    /// <summary>
    /// What is in memory takes four times its size on disk during a compaction: two snapshots, and a log twice as long. As much again
    /// stays free for the runs and their history. So a host can always work off what it has accepted.
    /// </summary>
    public long MaxHeldBytes => Math.Clamp((Items?.LogRoom ?? long.MaxValue) / 8, MinHeldBytes, QueueLimits.HostBytes);

    public bool IsFull => HeldBytes is >= MinHeldBytes and var held && held >= MaxHeldBytes;

    /// <summary>New items cannot cause this. Those that were loaded from disk can, if they fail and have to wait again.</summary>
    public bool IsOverfull => HeldBytes is var held && held > MemoryBytes && held > MaxHeldBytes + (MaxHeldBytes / 4);

    /// <summary>Work that loads items from disk by itself slows down, so that enqueues still have room.</summary>
    public bool IsShortOfMemory => HeldBytes > MaxHeldBytes / 4;

    /// <summary>Until then the node may not know its peers yet, and would wrongly take one copy for enough.</summary>
    public bool HasSynced { get; set; }

    /// <summary>From when a first sync counts as slow. Null for a host with damaged data, which must wait for it.</summary>
    public Instant? SlowSyncAt { get; set; }

    /// <summary>Large tables take longer to sync than a call may wait. The list of members is complete long before.</summary>
    public bool KnowsPeers(Instant now) => HasSynced || (now >= SlowSyncAt && IsCatchingUp());

    public bool IsStopping { get; set; }

    /// <inheritdoc cref="ServeWaitingCallers"/>
    public bool ServesWaitingCallers { get; set; }

    public string NameOf(NodeId node) => members.Find(node)?.Name ?? "";

    public bool IsLive(NodeId node) => members.Find(node) is { IsLive: true };

    /// <inheritdoc cref="Gates.ReadsQueueViews"/>
    public bool ReadsViews(NodeId node) => members.Find(node) is { } member && Gates.ReadsQueueViews(member.Release);

    /// <summary>A random number that is not 0.</summary>
    public ulong NewToken() => random.Next() | 1;

    /// <summary>An owner's first key begins with the time, so keys sort by age. A tag of the process and 30 random bits follow.</summary>
    public Dot NewFirstKey(WallTime now) =>
        new(new WriterId(((ulong)now.UnixMilliseconds << TagBits) | KeyTag), (NewToken() >> 34 << 32) + 1);

    /// <summary>Whether this process has given the item its key.</summary>
    public bool HasAccepted(Dot key) => (key.Writer.Value & TagMask) == KeyTag;

    ulong KeyTag => StableHash.Mix(members.Self.Value, Boot) & TagMask;

    /// <summary>Messages go by stream, because the protocol relies on their order.</summary>
    public void Send<TMessage>(NodeId to, in TMessage message, Turn turn) where TMessage : IWireMessage<TMessage> =>
        members.SendInOrder(outbox, to, message, turn);

    /// <summary>Runs once the log is durable. Waiting for the pager as well slows producers down to the speed of the disk.</summary>
    public void WhenStored(Turn turn, Action<Turn> then) => records.WhenDurable(turn, later => Pager.WhenNotBehind(later, then));

    public void SendDatagram<TMessage>(Member to, in TMessage message, Turn turn) where TMessage : IWireMessage<TMessage> =>
        outbox.Send(to.Address, message, turn);

    /// <summary>Gossip can take seconds to reach the last host, which would meanwhile wait for an owner that has resigned.</summary>
    public void Announce(in Capacity capacity, Turn turn)
    {
        foreach (var member in members.Live)
            if (member.Id != members.Self) outbox.Send(member.Address, new CapacityNews(members.Self, capacity), turn);
    }

    /// <summary>Queues act after the inputs that are waiting now, so a busy node works in batches and an idle one at once.</summary>
    public void FlushSoon(Turn turn)
    {
        if (isFlushPending) return;
        isFlushPending = true;
        turn.Wake(new NodeTimer(NodeTimerKind.QueueDue, Soon), TimeSpan.Zero);
    }

    /// <summary>Holds for the next flush only, which must ask again.</summary>
    public void FlushAt(Instant at, Turn turn)
    {
        if (deadline <= at) return;
        deadline = at;
        var after = at > turn.Monotonic ? at - turn.Monotonic : TimeSpan.Zero;
        turn.Wake(new NodeTimer(NodeTimerKind.QueueDue, Later, (ulong)at.Ticks), after);
    }

    /// <summary>Within a second at the latest, because the wall clock can jump.</summary>
    public void FlushAt(WallTime at, Turn turn) =>
        FlushAt(turn.Monotonic + TimeSpan.FromMilliseconds(Math.Min(at.UnixMilliseconds - turn.Wall.UnixMilliseconds, 1000)), turn);

    /// <returns>False for a stale timer.</returns>
    public bool OnTimer(NodeTimer timer)
    {
        if (timer.Subject == Soon) isFlushPending = false;
        else if (timer.Epoch == (ulong?)deadline?.Ticks) deadline = null;
        else return false;
        return true;
    }

    /// <summary>True once after the process was suspended for so long that its peers may have moved on without it.</summary>
    public bool WasPaused(Turn turn)
    {
        if (deadline is not { } due || turn.Monotonic - due < Heartbeat) return false;
        deadline = null;
        FlushSoon(turn);
        return true;
    }
}
