using Gossip.Core.Disruption;
using Gossip.Core.Membership;
using Gossip.Core.Pods.Departures;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Moves;

/// <summary>
/// Carries out one move at a time. Other nodes bid for the pod against its holder, and without a winner nothing stops. The winner starts
/// a second copy (see <see cref="ReplacementDeparture"/>). A pod that must never run twice is evicted instead, and placed as usual.
/// </summary>
sealed class MoveAuction(
    NodeTimings timings, SlotTable slots, IMemberList members, Replicator rows, Outbox outbox, Auctioneer auctioneer, SchedulingRules rules,
    Evictor evictor, MoveReasons reasons) : INodePart
{
    /// <summary>How often a request or an award is sent.</summary>
    const int MaxSends = 4;

    enum Stage { Bidding, AskingBudget, Awarding }

    sealed record Attempt(Move Move, MoveRound Round, PodRun Next, NodeId[] Bidders, Action<Rejection, Turn> Done)
    {
        public Stage Stage { get; set; }
        public int Sends { get; set; }
        public NodeId Winner { get; set; }
    }

    readonly MoveCriteria criteria = new(rules);
    Attempt? current;

    public bool IsBusy => current is not null;

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.MoveDue];

    TimeSpan ResendInterval => members.Timeout(2 * timings.AuctionWindow);

    /// <param name="done">Gets <see cref="Rejection.None"/> if the pod moves.</param>
    public void Begin(Move move, Action<Rejection, Turn> done, Turn turn)
    {
        // Only the host app knows what its own rules make of this node.
        NodeId[] bidders = [.. move.Targets.Select(site => site.Node), .. rules.AskHost ? [members.Self] : Array.Empty<NodeId>()];
        current = new Attempt(move, auctioneer.OpenMove(), move.Pod.Run with { Epoch = move.Pod.Slot.NextEpoch }, bidders, done);
        Send(current, turn);
    }

    /// <summary>Whether the pod is still as it was when the move was planned.</summary>
    public bool IsUnchanged(Move move) =>
        slots.Find(move.Pod.Run.Pod) is { IsDesired: true, Admissions: [var only] } slot && slot == move.Pod.Slot
        && only.Uid == move.Pod.Placement.Uid && slot.Counts(only) && only.Status.Ready == move.Pod.Placement.Status.Ready
        && (move.Cause != MoveCause.Failing || move.Pod.Mobility.MayRetry(only));

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (current is not { } attempt || timer != TimerOf(attempt)) return;
        if (attempt.Sends < MaxSends) Send(attempt, turn);
        else if (attempt.Stage == Stage.Bidding) Close(attempt, turn);
        else End(attempt, Rejection.None, turn); // the winner may have accepted
    }

    public void OnSettled(Turn turn)
    {
        if (current is { Stage: Stage.Bidding } && current.Bidders.All(current.Round.Bids.ContainsKey)) Close(current, turn);
        else if (current is { Stage: Stage.Awarding, Round.Result: { } result }) End(current, result, turn);
    }

    static NodeTimer TimerOf(Attempt attempt) => new(NodeTimerKind.MoveDue, attempt.Round.Number, (ulong)attempt.Stage);

    void Send(Attempt attempt, Turn turn)
    {
        var round = attempt.Round;
        attempt.Sends++;
        turn.Wake(TimerOf(attempt), ResendInterval);
        if (attempt.Stage == Stage.Awarding)
        {
            var won = new Victory(round.Bids[attempt.Winner].Lots[0].Score, round.Bids.Values.Count(bid => bid.Lots[0].IsOffer));
            if (members.Find(attempt.Winner) is { } winner)
                outbox.Send(winner.Address, new AwardRequest(round.Number, [new AwardedPod(attempt.Next, won)]), turn);
            return;
        }
        var lot = RequestedLot.Of([attempt.Next]) with { Use = attempt.Move.Pod.Use, IsMove = true };
        var request = new BidRequest(round.Number, 2 * MaxSends * ResendInterval + members.BidValidity(timings), [lot]);
        foreach (var node in attempt.Bidders)
            if (!round.Bids.ContainsKey(node) && members.Find(node) is { } member) outbox.Send(member.Address, request, turn);
    }

    void Close(Attempt attempt, Turn turn)
    {
        var move = attempt.Move;
        foreach (var pod in attempt.Round.Bids.Values.SelectMany(bid => bid.Lots[0].Except))
            if (pod.Next != Epoch.None) auctioneer.Reports.Add(new EpochReport(move.Pod.Run.Pod, pod.Next));
        if (!IsUnchanged(move) || !evictor.MayMovePods || Winner(move, attempt.Round) is not { } winner)
        {
            End(attempt, Rejection.DoesNotFit, turn);
            return;
        }
        attempt.Winner = winner.Node;
        attempt.Stage = Stage.AskingBudget;
        var stopsFirst = move.Pod.Mobility.StopsFirst(move.Pod.Replicas);
        if (!stopsFirst && move.Cause == MoveCause.Failing)
        {
            // The failing pod is what keeps its budget from allowing anything.
            Award(attempt, turn);
            return;
        }

        // A second copy uses up no disruption, but a budget that allows none forbids restarts as well.
        if (stopsFirst) reasons.Add(move.Pod.Run, move.Why);
        evictor.Evict(move.Pod.Run, dryRun: !stopsFirst, (verdict, _, later) =>
        {
            var isGranted = verdict == EvictionVerdict.Granted;
            if (!isGranted) reasons.Forget(move.Pod.Run);
            if (isGranted && !stopsFirst && IsUnchanged(move)) Award(attempt, later);
            else End(attempt, isGranted && stopsFirst ? Rejection.None : Rejection.HeldBack, later);
        }, turn);
    }

    Site? Winner(Move move, MoveRound round)
    {
        var isUrgent = move.Cause is MoveCause.Failing or MoveCause.Skew or MoveCause.Overload || move.Pod.Slot.Template.SpreadsFirst;
        var minHostScore = !isUrgent && round.Bids.TryGetValue(members.Self, out var own) ? own.Lots[0].HostScore : 0;
        var better =
            from site in move.Targets
            where round.Bids.ContainsKey(site.Node)
            let bid = round.Bids[site.Node]
            where bid.Lots[0] is { IsOffer: true, IsLastResort: false } offer && offer.HostScore >= minHostScore
            let exact = site with { Facts = site.Facts with { Free = bid.Free, Load = bid.Load, OfWorkload = bid.Lots[0].OfWorkload } }
            where criteria.IsBetter(move.Cause, move.Pod, move.Holder, exact)
            select exact;
        return criteria.InOrder(move.Pod, better).FirstOrDefault();
    }

    void Award(Attempt attempt, Turn turn)
    {
        attempt.Stage = Stage.Awarding;
        attempt.Sends = 0;
        Send(attempt, turn);
    }

    void End(Attempt attempt, Rejection result, Turn turn)
    {
        current = null;
        if (result == Rejection.None) Record(attempt.Move, attempt.Next.Epoch, turn);
        attempt.Done(result, turn);
    }

    void Record(Move move, Epoch next, Turn turn)
    {
        if (slots.Find(move.Pod.Run.Pod) is not { } slot) return;
        var attempts = move.Cause == MoveCause.Failing ? MovePacer.AttemptsOf(move.Pod) + 1 : 0;
        var record = new LastMove(move.Pod.Run.Epoch, next, attempts, move.Holder.Facts.Name, move.Why);
        var row = slot.FactsRow is { } facts && rows.Find(facts) is not null
            ? facts
            : rows.Create(RowKind.Slot, [(Fields.Birth, PodCodec.SlotBirth(slot.Id))], turn);
        rows.Raise(row, Fields.Moved, next.Value, record.ToBytes(), turn);
    }
}
