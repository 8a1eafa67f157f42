using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Scheduling.Preemption;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Auctions the pods of the namespaces that the ring gives to this node. One round takes all their open pods: nodes bid for lots of
/// alike pods, and each gets one award with all that it won. (Contract nets, Smith 1980.)
/// </summary>
/// <remarks>
/// A pod passes <see cref="OpenPods"/>, <see cref="AuctionQueue"/>, <see cref="RoundPlanner"/>, <see cref="BidCollector"/>,
/// <see cref="RoundCloser"/> and <see cref="AwardTracker"/>. Inputs only record what happened; rounds move on when the turn has settled.
/// Inputs: <see cref="BidResponse"/>, <see cref="RatingsDone"/>, <see cref="AwardResponse"/>, open pods, members.
/// Outputs: <see cref="BidRequest"/>, <see cref="AwardRequest"/>, summary rows.
/// </remarks>
sealed class Auctioneer : INodePart, IMemberObserver
{
    readonly Outbox outbox;
    readonly AuctionRing ring;
    readonly Hearsay hearsay;
    readonly Distrust distrust;
    readonly OpenPods open;
    readonly AuctionQueue queue;
    readonly RoundPacer pacer;
    readonly RoundPlanner planner;
    readonly BidCollector bids;
    readonly RoundCloser closer;
    readonly AwardTracker awards;
    readonly RatingWaits ratings;
    readonly Dictionary<ulong, Round> rounds = [];
    readonly HashSet<Round> changed = [];
    ulong lastNumber;
    MoveRound? move;

    public Auctioneer(
        NodeConfig config, SlotTable slots, PlacedPods placed, TypicalPods typical, BudgetBook budgets, AuctionRing ring, OpenPods open,
        IMemberList members, ITables tables, IRowWriter writer, RandomStream random, Outbox outbox, SchedulingRules rules)
    {
        this.outbox = outbox;
        this.ring = ring;
        this.open = open;
        var timings = config.Timings;
        hearsay = new Hearsay(slots, typical, members);
        distrust = open.Distrust;
        queue = new AuctionQueue(timings, slots, placed, members, open, ring, hearsay, random);
        pacer = new RoundPacer(members);
        ratings = new RatingWaits(open);
        planner = new RoundPlanner(
            rules, slots, placed, members, open, ring, new Candidates(members, hearsay, rules), distrust, typical.Use,
            new WakePlacement(members, placed, hearsay), new ReservationPlanner(slots, members, hearsay), timings);
        bids = new BidCollector(slots, members, tables, outbox, ring, distrust, pacer);
        closer = new RoundCloser(
            timings, rules, slots, placed, members, open, queue, hearsay, new Contests(timings, members, ring),
            new RoundSummaries(slots, members, writer), new SpentBudgets(budgets, open), ratings, random);
        awards = new AwardTracker(timings, members, outbox, open, distrust, pacer, random);
    }

    /// <summary>For checkers.</summary>
    internal IEnumerable<Round> Rounds => rounds.Values;

    internal OpenPods Open => open;

    /// <summary>Some pod waits behind a reservation, which time alone may end. So a test cluster must not skip ahead.</summary>
    internal bool HasHeldBackPods => queue.HasHeldBackPods;

    internal int AuctionCount => open.Count;

    /// <summary>For the slot table: what others said of epochs since the machine last looked; it clears the list.</summary>
    internal List<EpochReport> Reports => bids.Reports;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.BidResponse, MessageKind.AwardResponse, MessageKind.RatingsDone];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.AuctionRound, NodeTimerKind.AuctionWindow];

    /// <summary>No life of the node uses a number twice: a boot is seconds, and no node starts 16 million rounds a second.</summary>
    public void Start(Turn turn) => lastNumber = outbox.Boot << 24;

    /// <summary>Collects the responses for a move, in place of the last one. The mover sends the requests and decides.</summary>
    public MoveRound OpenMove() => move = new MoveRound(++lastNumber);

    public void OnMessage(in Message message, Turn turn)
    {
        if (message.Kind == MessageKind.RatingsDone)
        {
            var rated = Codec.Read<RatingsDone>(message.Body).Round;
            rounds.GetValueOrDefault(rated)?.Rated.Add(message.Sender);
            ratings.OnDone(message.Sender, rated, turn.Monotonic);
            return;
        }
        BidResponse? bid = message.Kind == MessageKind.BidResponse ? Codec.Read<BidResponse>(message.Body) : null;
        AwardResponse? award = bid is null ? Codec.Read<AwardResponse>(message.Body) : null;
        var number = bid?.Round ?? award!.Value.Round;
        if (number == move?.Number) move.Take(message.Sender, bid, award);
        if (!rounds.TryGetValue(number, out var round)) return;
        if (bid is not null) bids.OnResponse(round, message.Sender, bid.Value, turn);
        else awards.OnResponse(round, message.Sender, award!.Value, turn);
        changed.Add(round);
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (timer.Kind == NodeTimerKind.AuctionRound) queue.OnTick(timer, turn);
        else if (rounds.TryGetValue(timer.Subject, out var round) && round.WakeAt?.Ticks == (long)timer.Epoch)
        {
            round.WakeAt = null;
            changed.Add(round);
        }
    }

    /// <summary>A member came, went, or has other capacity: the ring may have turned, a pod may fit now.</summary>
    public void OnMember(in MemberChange change, Turn turn)
    {
        if (ring.OnMember(change, turn.Monotonic)) queue.OnRingChanged(turn.Monotonic);
        open.OnMember(change, turn);
        if (change.ChangesPods || !ReferenceEquals(change.Before?.Card, change.After?.Card)) open.Siblings.Clear();
        if (change.After is null)
        {
            bids.Forget(change.Node);
            hearsay.Forget(change.Node);
            distrust.Forget(change.Node);
        }
        else if (change.After.IsLive) OnLiveMember(change.Before, change.After, turn);
    }

    void OnLiveMember(Member? before, Member after, Turn turn)
    {
        var isNew = before is not { IsLive: true } || !ReferenceEquals(before.Card, after.Card)
            || before.Capacity.Unready.Length > 0 && after.Capacity.Unready.Length == 0;
        if (isNew) queue.OnNewNode(after.Id, turn);
        else if (after.Capacity != before!.Capacity)
            queue.OnCapacity(after.Id, Hearsay.Grew(before.Capacity, after.Capacity), turn);
    }

    public void OnBurstEnded() => queue.DropEmptyLots();

    public void OnSettled(Turn turn)
    {
        if (changed.Count == 0 && queue.IsIdle) return;
        do
        {
            foreach (var round in changed) Advance(round, turn);
            changed.Clear();
            queue.Review(turn);
            foreach (var name in queue.DueNamespaces) TryStart(name, turn);
        }
        while (changed.Count > 0);
    }

    void TryStart(string @namespace, Turn turn)
    {
        var now = turn.Monotonic;
        if (pacer.NextRoundOf(@namespace) is not { } at) return;
        if (now < at)
        {
            queue.WakeBy(at, turn);
            return;
        }
        if (queue.Take(@namespace, now) is not { Count: > 0 } due) return;
        open.Begin(due, turn.Now);

        lastNumber++;
        var round = new Round(planner.Plan(lastNumber, due, pacer.Slowdown, queue.ScheduleAt(now), turn.Now));
        rounds.Add(round.Plan.Number, round);
        pacer.OnStarted(round.Plan);
        bids.SendRequests(round, turn);
        changed.Add(round);
    }

    void Advance(Round round, Turn turn)
    {
        var now = turn.Monotonic;
        if (round.Stage == RoundStage.Bidding && bids.TryClose(round, now))
        {
            pacer.OnClosed(round, hasDeferred: closer.Close(round, rounds.Values, turn), now);
            round.MoveTo(RoundStage.Awarding, now);
            awards.SendAwards(round, turn);
        }
        else if (round.Stage == RoundStage.Bidding)
        {
            if (round.TakeResend(now)) bids.SendRequests(round, turn);
        }
        else
        {
            // It looks at every award, so it runs for the timer, and not for each response.
            if (round.WakeAt is null) awards.Expire(round, turn);
            if (round.TakeResend(now)) awards.SendAwards(round, turn);
        }

        if (round.Stage == RoundStage.Awarding && round.Awards.Count == 0) Finish(round, now);
        else if (round.NextDeadline(now) is var at && !(round.WakeAt <= at))
        {
            round.WakeAt = at;
            turn.Wake(new NodeTimer(NodeTimerKind.AuctionWindow, round.Plan.Number, (ulong)at.Ticks), at - now);
        }
    }

    void Finish(Round round, Instant now)
    {
        round.MoveTo(RoundStage.Done, now);
        rounds.Remove(round.Plan.Number);
        pacer.OnDone(round.Plan);
    }
}
