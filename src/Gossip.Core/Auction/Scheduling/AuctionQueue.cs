using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Scheduling;

/// <summary>
/// All auctions that this node knows of: which of them are due, whose turn each is, and when somebody is to look again. One timer
/// serves them all, and a tick looks only at those that are under way or whose time has come.
/// </summary>
sealed class AuctionQueue(AuctionContext context)
{
    /// <summary>The least time between two looks; also for what is expected to change at once.</summary>
    public static readonly TimeSpan TickLeast = TimeSpan.FromMilliseconds(50);

    /// <summary>The longest time between two looks while there are auctions.</summary>
    public static readonly TimeSpan TickMost = TimeSpan.FromSeconds(1);

    /// <summary>Parked pods that one tick resumes for a template: about what a new node takes.</summary>
    const int MaxResumed = 128;

    static readonly TimeSpan TickInGrace = TimeSpan.FromMilliseconds(100);

    static readonly Comparer<Auction> ByWakeTime = Comparer<Auction>.Create((one, other) =>
        one.SleepsUntil == other.SleepsUntil ? one.Pod.CompareTo(other.Pod) : one.SleepsUntil < other.SleepsUntil ? -1 : 1);

    readonly Dictionary<PodId, Auction> auctions = [];
    readonly PriorityQueue<Auction, (long Priority, ulong Order)> due = new(); // the greater priority first, then who came first
    readonly HashSet<Auction> awake = []; // called and not yet considered again, or of a gang: every tick looks at them
    readonly SortedSet<Auction> sleeping = new(ByWakeTime);
    readonly SortedSet<Auction> rejected = new(ByWakeTime); // those of the sleeping that new capacity may let in
    readonly HashSet<Auction> ruled = []; // and those that other pods may
    readonly AlikeAuctions alike = new();
    readonly List<Auction> looked = [];
    readonly List<NodeId> moved = []; // nodes that may take more since the last tick
    ulong queued;
    ulong ticks;
    Instant? nextTick;
    bool ringTurned;

    /// <summary>In no order.</summary>
    public IReadOnlyCollection<Auction> Auctions => auctions.Values;

    public bool IsEmpty => auctions.Count == 0;

    public int Count => auctions.Count;

    /// <summary>No auction waits to be called.</summary>
    public bool IsNoneDue => due.Count == 0;

    /// <summary>About how many do.</summary>
    public int Backlog => due.Count;

    /// <summary>Some node may take more than before, since the last tick.</summary>
    public bool AnyMoved => moved.Count > 0;

    public Auction? Find(PodId pod) => auctions.GetValueOrDefault(pod);

    public void Add(Auction auction)
    {
        auctions.Add(auction.Pod, auction);
        if (auction.Gang is not null) awake.Add(auction);
    }

    public void Remove(Auction auction)
    {
        Unlist(auction);
        alike.Leave(auction);
        auctions.Remove(auction.Pod);
        if (auctions.Count == 0 && auctions.Capacity > 1024) auctions.TrimExcess();
    }

    /// <summary>Queues a single pod's auction when it is time and this node's turn. Else sees to it that somebody looks again.</summary>
    public void Consider(Auction auction, Slot slot, Turn turn)
    {
        if (auction.IsQueued || auction.IsInRound) return;
        if (auction.Gang is null) Unlist(auction);
        if (!context.Slots.IsOpen(slot, turn.Monotonic))
        {
            alike.Leave(auction);
            Sleep(auction, slot, turn.Monotonic + TickInGrace, turn);
            return;
        }
        auction.Open(turn.Monotonic);
        if (RoundBackoff.Among(sleeping.Count, auction.EmptyRounds, context.Timings) is { } wait && auction.Gang is null
            && auction.LastRound + wait > auction.NextRound) auction.WaitUntil(auction.LastRound + wait);
        if (TurnOf(auction, slot, turn.Monotonic) is not { } at)
        {
            alike.Leave(auction); // only a change of its slot or of the ring makes it this node's
            return;
        }
        if (auction.Gang is null && alike.TryPark(auction, slot, auction.FruitlessRounds > 0 && context.HasVictims(slot))) return;
        if (at > turn.Monotonic)
        {
            Sleep(auction, slot, at, turn);
            return;
        }
        auction.Queue();
        due.Enqueue(auction, (-(long)context.Slots.PriorityOf(slot), ++queued));
    }

    /// <summary>The next auction that is due and may still be called, with its slot; null when none is.</summary>
    public (Auction Auction, Slot Slot)? TakeDue(Turn turn)
    {
        while (alike.Resumed.TryDequeue(out var resumed))
            if (Find(resumed.Pod) == resumed && context.Slots.Find(resumed.Pod) is { } its) Consider(resumed, its, turn);
        while (due.TryDequeue(out var auction, out _))
        {
            if (Find(auction.Pod) == auction) awake.Add(auction);
            if (!auction.IsQueued) continue; // it went with another
            auction.Unqueue();
            if (Find(auction.Pod) != auction || auction.IsInRound) continue;
            if (context.Slots.Find(auction.Pod) is { } slot && context.Slots.IsOpen(slot, turn.Monotonic)
                && MayBePlacedAlone(auction, turn.Now)) return (auction, slot);
        }
        return null;
    }

    /// <summary>
    /// Whether a pod may have a place by itself: none of a gang that does not stand, or that has come apart since its round began.
    /// </summary>
    public static bool MayBePlacedAlone(Auction auction, Now now) => auction.Gang is not { } gang || gang.IsWhole(now);

    /// <summary>
    /// A node nearer to the point whose round stands in the tables is at work: it waits for capacity as long as that takes. Any such
    /// round says so, not only the last by the clocks of those who called them.
    /// </summary>
    public bool IsAnothers(Auction auction, Slot slot)
    {
        if (slot.LastRound?.Run != auction.Run) return false;
        foreach (var row in context.Slots.RoundsOf(auction.Pod))
            if (PodFacts.HeadOf(row) is var round && round.Run == auction.Run && round.Winner == NodeId.None
                && Chunk.Distance(auction.Point, round.Auctioneer) < Chunk.Distance(auction.Point, context.Members.Self)
                && context.Members.Find(round.Auctioneer) is { IsLive: true }) return true;
        return false;
    }

    /// <summary>A member came, went, or has other capacity: the ring may have turned, a pod may fit now.</summary>
    /// <param name="mayTakeMore">It may take what it could not before.</param>
    public void OnMember(in MemberChange change, bool mayTakeMore, Turn turn)
    {
        if (mayTakeMore && !moved.Contains(change.Node)) moved.Add(change.Node);
        ringTurned |= change.ChangesLiveness;
        if (mayTakeMore || change.ChangesLiveness) WakeBy(turn.Monotonic + TickLeast, turn);
    }

    /// <summary>Has the auctioneer woken by then, and not before <see cref="TickLeast"/>.</summary>
    public void WakeBy(Instant at, Turn turn)
    {
        if (at < turn.Monotonic + TickLeast) at = turn.Monotonic + TickLeast;
        if (nextTick is { } next && next <= at) return;
        nextTick = at;
        var wait = at - turn.Monotonic;
        turn.Wake(new NodeTimer(NodeTimerKind.AuctionRound, 0, ++ticks), wait < TickMost ? wait : TickMost);
    }

    /// <summary>The timer AuctionRound is the one that was set last.</summary>
    public bool IsWokenBy(NodeTimer timer) => timer.Epoch == ticks;

    /// <summary>Looks at the auctions whose time has come, whose turn it may be, or who may fit somewhere now.</summary>
    public void BeginTick(Turn turn)
    {
        nextTick = null;
        if (ringTurned) looked.AddRange(auctions.Values);
        else
        {
            looked.AddRange(awake);
            foreach (var auction in sleeping)
            {
                if (auction.SleepsUntil > turn.Monotonic) break;
                looked.Add(auction);
            }
            looked.AddRange(AnyMoved ? rejected.Where(auction => auction.SleepsUntil > turn.Monotonic) : ruled.Where(NeighboursMoved));
        }
        foreach (var auction in looked) Look(auction, turn);
        looked.Clear();
        if (looked.Capacity > 1024) looked.Capacity = 0;
        if (sleeping.Min is { } next) WakeBy(next.SleepsUntil, turn);
    }

    void Look(Auction auction, Turn turn)
    {
        if (context.Slots.Find(auction.Pod) is not { } slot) return;
        if (auction.EmptyRounds > 0)
        {
            var room = RoomOnMoved(slot);
            if (room > 0 || NeighboursMoved(auction)) Hasten(auction, turn.Now);
            alike.Resume(auction, room);
        }
        if (auction.Gang is null) Consider(auction, slot, turn);
    }

    void Sleep(Auction auction, Slot slot, Instant until, Turn turn)
    {
        WakeBy(until, turn);
        if (auction.Gang is not null) return; // it stays awake
        auction.SleepUntil(until);
        sleeping.Add(auction);
        if (auction.EmptyRounds == 0) return;
        rejected.Add(auction);
        if (slot.Rules is { IsHard: true }) ruled.Add(auction);
    }

    void Unlist(Auction auction)
    {
        awake.Remove(auction);
        sleeping.Remove(auction);
        rejected.Remove(auction);
        ruled.Remove(auction);
    }

    /// <summary>Everybody has looked at what moved.</summary>
    public void EndTick(Turn turn)
    {
        moved.Clear();
        ringTurned = false;
        if (auctions.Count > 0) WakeBy(turn.Monotonic + TickMost, turn);
    }

    /// <inheritdoc cref="Auction.Hasten"/>
    public void Hasten(Auction auction, Now now) => auction.Hasten(context.Timings.RoundBackoffLeast, now.Monotonic);

    /// <summary>
    /// When this node is to call: at the next round when it is the auctioneer, after a silence for each node before it, else never.
    /// </summary>
    Instant? TurnOf(Auction auction, Slot slot, Instant now)
    {
        var rank = context.Members.RankOfSelf(auction.Point);
        if (rank < 0) return null;
        if (rank > 0 && context.IsEarly(slot, now)) rank -= SilentAhead(auction.Point, rank);
        if (rank == 0) return auction.NextRound;
        if (IsAnothers(auction, slot)) return null;
        var sign = auction.LastSign > auction.OpenSince!.Value ? auction.LastSign : auction.OpenSince.Value;
        var silent = sign + rank * context.Timings.AuctioneerSilence;
        return silent > auction.NextRound ? silent : auction.NextRound;
    }

    /// <summary>The suspects that are next on the ring. The one whose pod is replaced may be its auctioneer.</summary>
    int SilentAhead(ulong point, int rank)
    {
        var live = context.Members.Live;
        var first = context.Members.Successor(point);
        var silent = 0;
        while (silent < rank && live[(first + silent) % live.Length].State == MemberState.Suspect) silent++;
        return silent;
    }

    /// <summary>Pods that its rules speak of came or went since its last round, so that another domain may do.</summary>
    bool NeighboursMoved(Auction auction) =>
        context.Slots.Find(auction.Pod)?.Rules is { IsHard: true } rules && rules.Version != auction.SeenNeighbours;

    /// <summary>How many pods like this one seem to fit on the nodes that moved.</summary>
    int RoomOnMoved(Slot slot)
    {
        var room = 0;
        foreach (var node in moved)
        {
            if (room >= MaxResumed || context.Members.Find(node) is not { IsLive: true } member) continue;
            var facts = context.Hearsay.Of(member, context.Placed.Around(slot));
            if (!Filtering.Passes(slot.Template, facts)) continue;
            var (free, requests) = (facts.Free, slot.Template.Requests);
            for (room++; room < MaxResumed && ResourceFilter.Fits(requests, free -= requests);) room++;
        }
        return room;
    }
}
