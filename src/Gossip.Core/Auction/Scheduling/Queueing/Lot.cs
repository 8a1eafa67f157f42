using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.Scheduling;

/// <summary>Names the pods that are interchangeable in an auction.</summary>
/// <param name="Part">The number of their chunk, or the key of a pod that is a lot by itself.</param>
readonly record struct LotKey(Uid Workload, ulong Template, ulong Part, bool IsSingle)
{
    /// <summary>A node may reject a pod for its own home, claims or last sleep, which says nothing of the others.</summary>
    public static LotKey Of(Slot slot) => slot is { Home: null, Claims: null, Wake: null }
        ? new LotKey(slot.Id.Workload, slot.Id.Template, slot.Id.Key.Value / Chunk.Size, IsSingle: false)
        : Single(slot);

    public static LotKey Single(Slot slot) => new(slot.Id.Workload, slot.Id.Template, slot.Id.Key.Value, IsSingle: true);
}

/// <summary>Interchangeable pods that nobody holds. They get the same bids, so they share their rounds and their back-off.</summary>
sealed class Lot(LotKey key, string @namespace, int priority)
{
    /// <summary>Of the rounds that fail only for passing reasons, each fourth counts as a failure.</summary>
    const int TransientPerFailure = 4;

    int transientRounds;
    Instant? hastenedAt;

    public LotKey Key => key;
    public string Namespace => @namespace;

    /// <summary>As of its opening.</summary>
    public int Priority => priority;
    public HashSet<OpenPod> Pods { get; } = [];

    /// <summary>That of its first pod. It must have one.</summary>
    public QueuePosition Position => Pods.Min(pod => pod.Position);

    public Instant NextRound { get; private set; }

    /// <summary>Null unless this node auctions it, and it is in a line. Written by <see cref="WaitingLines"/>.</summary>
    public WaitingLine? Line { get; set; }

    /// <summary>Its <see cref="Position"/> when it joined its line.</summary>
    public QueuePosition LinePosition { get; set; }

    /// <summary>It has no next round until the lots before it in its line have gone, or there is room for it too.</summary>
    public bool IsParked { get; set; }

    /// <summary>It is due because its line has moved, and not because its back-off has ended.</summary>
    public bool HasMovedUp { get; private set; }

    /// <summary>Null unless its last round lacked ratings. Written by <see cref="RatingWaits"/>.</summary>
    public RatingWait? RatingWait { get; set; }

    /// <summary>The node that was last asked to keep its capacity for it.</summary>
    public NodeId ReservedOn { get; set; }

    /// <summary>The nodes that cannot keep capacity for it, until all have been tried.</summary>
    public HashSet<NodeId> CannotReserve => field ??= [];

    /// <summary>How often a node did not keep its capacity for it.</summary>
    public int ReservationTries { get; set; }

    /// <summary>In its last round, some node kept its capacity for another pod.</summary>
    public bool WasHeldBack { get; set; }

    /// <summary>The count of capacity news when it last joined a round.</summary>
    public long SeenNews { get; set; }

    /// <summary>Rounds that were decided.</summary>
    public uint Rounds { get; set; }

    /// <summary>Failures since the last news. Each doubles the back-off and the number of invited nodes.</summary>
    public int EmptyRounds { get; private set; }

    /// <summary>Failures since its pods were last all awarded. Preemption starts by this count.</summary>
    public int FruitlessRounds { get; private set; }

    /// <summary>Rounds whose best bid was a last resort. Each doubles the number of invited nodes.</summary>
    public int Widenings { get; set; }

    /// <summary>Rounds that were repeated because a bidder had not heard that a budget is spent.</summary>
    public int BudgetWaits { get; set; }

    /// <summary>Its last round left pods for the next.</summary>
    public bool WasDeferred { get; set; }

    /// <summary>When one of its pods last opened, was placed or had a round.</summary>
    public Instant ProgressAt { get; set; }

    /// <summary>Since when it has let other lots go first.</summary>
    public Instant? YieldsSince { get; set; }

    public bool IsRetry => FruitlessRounds + transientRounds > 0;

    /// <summary>The version of the tallies that its rules read, at its last round.</summary>
    public ulong SeenNeighbours { get; set; }

    /// <summary>When another auctioneer last showed that it is at work.</summary>
    public Instant LastSign { get; set; }

    /// <summary>Since when a part of its gang has been placed and waits for the rest.</summary>
    public Instant? GangWaitsSince { get; set; }

    /// <summary>When <see cref="AuctionQueue"/> looks at it again; null if only a change makes it do so.</summary>
    public Instant? WakeAt { get; set; }

    /// <summary>The last summary of a failed round that this node wrote for it.</summary>
    public RoundSummary? LastFailure { get; set; }

    public void Succeed()
    {
        EmptyRounds = FruitlessRounds = transientRounds = Widenings = BudgetWaits = 0;
        LastFailure = null;
    }

    /// <summary>Backs off after a round that left pods without a node.</summary>
    /// <param name="isTransient">Some node rejected them only for a reason that passes by itself.</param>
    /// <param name="jitter">From 0 to 1. The lots of one round share it, so that they stay together.</param>
    /// <returns>Whether the failure is worth a summary.</returns>
    public bool Fail(bool isTransient, Instant roundStarted, Instant now, double jitter, NodeTimings timings)
    {
        YieldsSince = null;
        HasMovedUp = false;
        if (!isTransient || ++transientRounds % TransientPerFailure == 0)
        {
            EmptyRounds++;
            FruitlessRounds++;
        }

        // The bids are older than news that came during the round.
        if (hastenedAt > roundStarted) EmptyRounds = Math.Min(EmptyRounds, 1);

        var wait = RoundBackoff.Of(EmptyRounds, timings);
        if (isTransient) wait = wait / 8 > timings.GossipInterval ? wait / 8 : timings.GossipInterval;
        NextRound = now + wait * (1 + jitter / 4);
        return !isTransient || transientRounds >= TransientPerFailure;
    }

    public void Postpone(Instant until) => NextRound = until;

    /// <summary>Makes it due, because its line has moved.</summary>
    public void MoveUp(Instant now)
    {
        NextRound = now;
        IsParked = false;
        HasMovedUp = true;
    }

    /// <summary>Something changed that may let its pods in: the back-off ends by <paramref name="at"/>.</summary>
    public void Hasten(Instant at, Instant now)
    {
        hastenedAt = now;
        IsParked = false;
        if (at >= NextRound) return;
        NextRound = at;
        EmptyRounds = 0;
    }
}
