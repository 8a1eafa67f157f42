using Gossip.Core.Disruption;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Pods.Departures;
using Gossip.Core.Pods.Probing;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Moves;

enum MoveResult : byte
{
    /// <summary>The winner has placed the second run, or the pod was evicted.</summary>
    Begun,

    /// <summary>It lost a race, or other moves have taken up the surge. It may be tried again at once.</summary>
    Postponed,

    /// <summary>No node has bid well enough, or the winner has declined or not responded.</summary>
    NoWinner,

    /// <summary>Its budget, a quota or a rollout does not allow it.</summary>
    Forbidden,

    /// <inheritdoc cref="EvictionVerdict.Failed"/>
    Failed,
}

/// <param name="why">For people; empty if the move has begun.</param>
delegate void MoveDone(MoveResult result, string why, Turn turn);

/// <summary>
/// Carries out one move at a time. Other nodes bid for the pod against its holder, and without a winner nothing stops. The winner starts
/// a second run (see <see cref="ReplacementDeparture"/>). A pod that must never run twice is evicted instead, and placed as usual.
/// </summary>
sealed class MoveAuction(
    NodeTimings timings, SlotTable slots, IMemberList members, Outbox outbox, Auctioneer auctioneer, SchedulingRules rules,
    MoveCriteria criteria, TargetPorts targets, Evictor evictor, MoveReasons reasons, MoveLog log) : INodePart, IReportObserver
{
    /// <summary>How often a request or an award is sent.</summary>
    const int MaxSends = 4;

    enum Stage { Scanning, Bidding, AskingPermission, Awarding }

    sealed record Attempt(Move Move, MoveRound Round, PodRun Next, NodeId[] Bidders, PortScan Scan, int Ports, MoveDone Done)
    {
        public Stage Stage { get; set; }
        public int Sends { get; set; }
        public NodeId Winner { get; set; }
    }

    Attempt? current;

    public bool IsBusy => current is not null;

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.MoveDue];

    TimeSpan ResendInterval => members.Timeout(2 * timings.AuctionWindow);

    public void Begin(Move move, MoveDone done, Turn turn)
    {
        var pod = move.Pod;
        Check.That(current is null && pod.Placement.Node == members.Self); // A node offers only its own pods, and one at a time.

        // Only the host app knows what its own rules make of this node.
        var isRated = rules.JudgesEveryPod || rules.BidRulesOf(pod.Slot) is not null;
        NodeId[] bidders = [.. move.Targets.Select(site => site.Node), .. isRated ? [members.Self] : Array.Empty<NodeId>()];

        // The new run must listen wherever this one does, and need not where it does not.
        var ports = pod.StopsFirst ? [] : targets.Of(pod.Slot);
        var scan = new PortScan(pod.Run, pod.Slot.Template, ports);
        current = new Attempt(move, auctioneer.OpenMove(), pod.Run with { Epoch = pod.Slot.NextEpoch }, bidders, scan, ports.Length, done);
        Scan(current, turn);
    }

    /// <summary>Whether the pod is still as it was when the move was planned.</summary>
    public bool IsUnchanged(Move move)
    {
        var pod = move.Pod;
        if (slots.Find(pod.Run.Pod) is not { IsDesired: true } slot || slot != pod.Slot) return false;
        var now = slot.Admissions.FirstOrDefault(run => run.Uid == pod.Placement.Uid);
        if (now is null || !slots.Runs.IsOnly(slot, now)) return false;
        return now.IsReady == pod.Placement.IsReady
            && (move.Cause != MoveCause.Failing || MoveRules.WhyNot(move.Cause, pod with { Placement = now }, MovePolicy.None) is null);
    }

    public void OnReport(PodReport report, Turn turn)
    {
        if (report is not ActionEnded { Purpose: ActionPurpose.PortCheck } scanned) return;
        if (current is not { Stage: Stage.Scanning } attempt || scanned.Pod != attempt.Move.Pod.Run) return;
        attempt.Scan.Take(scanned.Passed);
        Scan(attempt, turn);
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (current is not { } attempt || timer != TimerOf(attempt)) return;
        if (attempt.Stage == Stage.Scanning) End(attempt, MoveResult.NoWinner, "its runtime does not respond", turn);
        else if (attempt.Sends < MaxSends) Send(attempt, turn);
        else if (attempt.Stage == Stage.Bidding) Close(attempt, turn);
        else End(attempt, MoveResult.NoWinner, $"{members.NameOf(attempt.Winner)} does not respond", turn);
    }

    public void OnSettled(Turn turn)
    {
        if (current is not { } attempt) return;
        if (attempt.Stage == Stage.Bidding && attempt.Bidders.All(attempt.Round.Bids.ContainsKey)) Close(attempt, turn);
        else if (attempt is { Stage: Stage.Awarding, Round.Result: { } response })
        {
            var result = response switch
            {
                Rejection.None => MoveResult.Begun,
                Rejection.Outdated => MoveResult.Postponed,
                _ => MoveResult.NoWinner,
            };
            End(attempt, result, result == MoveResult.Begun ? "" : $"{members.NameOf(attempt.Winner)} has declined it", turn);
        }
    }

    static NodeTimer TimerOf(Attempt attempt) => new(NodeTimerKind.MoveDue, attempt.Round.Number, (ulong)attempt.Stage);

    void Scan(Attempt attempt, Turn turn)
    {
        var status = attempt.Move.Pod.Placement.Status;
        if (attempt.Scan.Tried == attempt.Ports || !status.Ready)
        {
            attempt.Stage = Stage.Bidding;
            Send(attempt, turn);
            return;
        }
        if (attempt.Scan.Tried == 0) turn.Wake(TimerOf(attempt), 3 * attempt.Ports * PortScan.ConnectTimeout);
        attempt.Scan.TryNext(status.Ip, turn);
    }

    void Send(Attempt attempt, Turn turn)
    {
        var round = attempt.Round;
        attempt.Sends++;
        turn.Wake(TimerOf(attempt), ResendInterval);
        if (attempt.Stage == Stage.Awarding)
        {
            var won = new Victory(round.Bids[attempt.Winner].Lots[0].Score, round.Bids.Values.Count(bid => bid.Lots[0].IsOffer));
            var pod = new AwardedPod(attempt.Next, won) { Tag = slots.Tags.ForWinner(attempt.Move.Pod.Slot, attempt.Winner) };
            if (members.Find(attempt.Winner) is { } winner) outbox.Send(winner.Address, new AwardRequest(round.Number, [pod]), turn);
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
            End(attempt, MoveResult.NoWinner, "no other node has bid for it", turn);
            return;
        }
        attempt.Winner = winner.Node;
        attempt.Stage = Stage.AskingPermission;
        if (move.Pod.StopsFirst) Evict(attempt, turn);
        else
            evictor.RequestSurge(
                move.Pod.Run, move.Cause == MoveCause.Drain, (verdict, why, later) => OnPermission(attempt, verdict, why, later), turn);
    }

    void OnPermission(Attempt attempt, EvictionVerdict verdict, string why, Turn turn)
    {
        if (!IsUnchanged(attempt.Move)) End(attempt, MoveResult.Postponed, "it has changed meanwhile", turn);
        else if (verdict == EvictionVerdict.Granted) Award(attempt, turn);
        else if (attempt.Move.Cause == MoveCause.Failing) Evict(attempt, turn); // it serves nobody, so it need not wait for a surge
        else if (verdict == EvictionVerdict.Failed) End(attempt, MoveResult.Failed, why, turn);
        else End(attempt, verdict == EvictionVerdict.Forbidden ? MoveResult.Forbidden : MoveResult.Postponed, why, turn);
    }

    void Evict(Attempt attempt, Turn turn)
    {
        var move = attempt.Move;
        Check.That(move.Pod.StopsFirst && move.Cause != MoveCause.Drain || move.Cause == MoveCause.Failing); // Make before break.
        reasons.Add(move.Pod.Run, move.Why);
        evictor.Evict(move.Pod.Run, dryRun: false, (verdict, why, later) =>
        {
            var isGranted = verdict == EvictionVerdict.Granted;
            if (isGranted) log.Record(move, attempt.Next.Epoch, [], later);
            else reasons.Forget(move.Pod.Run);
            End(attempt, isGranted ? MoveResult.Begun : MoveResult.Forbidden, why, later);
        }, turn);
    }

    Site? Winner(Move move, MoveRound round)
    {
        var isUrgent = move.Cause.TakesAnyNode() || move.Cause == MoveCause.Overload || move.Pod.Slot.Template.SpreadsFirst;
        var minHostScore = !isUrgent && round.Bids.TryGetValue(members.Self, out var own) ? own.Lots[0].HostScore : 0;
        var minHostBid = isUrgent ? int.MinValue : OwnBid(move, round);
        var better = (
            from site in move.Targets
            where round.Bids.ContainsKey(site.Node)
            let bid = round.Bids[site.Node]
            where bid.Lots[0] is { IsOffer: true } offer && offer.HostScore >= minHostScore && (offer.HostBid ?? 0) >= minHostBid
            let facts = site.Facts with { Free = bid.Free, Load = bid.Load, OfWorkload = bid.Lots[0].OfWorkload }
            let exact = site with { Facts = facts, HasBid = true }
            where !criteria.LacksFigures(move.Cause, move.Pod, exact) && criteria.IsBetter(move.Cause, move.Pod, move.Holder, exact)
            select exact).ToLookup(site => round.Bids[site.Node].Lots[0].IsLastResort);
        var lastResorts = move.Cause == MoveCause.Drain ? better[true] : [];
        return criteria.InOrder(move.Pod, better[false]).Concat(criteria.InOrder(move.Pod, lastResorts)).FirstOrDefault();
    }

    /// <summary>A pod does not leave for a lower bid, nor while this node's is unknown: its next auction would bring it back.</summary>
    int OwnBid(Move move, MoveRound round)
    {
        if (rules.BidRulesOf(move.Pod.Slot) is null) return 0;
        return round.Bids.TryGetValue(members.Self, out var own) ? own.Lots[0].HostBid ?? int.MaxValue : int.MaxValue;
    }

    void Award(Attempt attempt, Turn turn)
    {
        Check.That(!attempt.Move.Pod.StopsFirst); // What must run once never gets a second run.
        Check.That(attempt.Winner != members.Self && attempt.Next.Epoch > attempt.Move.Pod.Run.Epoch);
        attempt.Stage = Stage.Awarding;
        attempt.Sends = 0;
        log.Expect(attempt.Move, attempt.Next.Epoch, attempt.Scan.Closed);
        Send(attempt, turn);
    }

    void End(Attempt attempt, MoveResult result, string why, Turn turn)
    {
        Check.That(ReferenceEquals(current, attempt));
        current = null;
        attempt.Done(result, why, turn);
    }
}
