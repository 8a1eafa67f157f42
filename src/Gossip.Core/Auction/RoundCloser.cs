using System.Collections.Immutable;
using System.Globalization;
using System.Runtime.InteropServices;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Scheduling.Preemption;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Turns;

namespace Gossip.Core.Scheduling;

/// <summary>Ends the bidding: hands the pods that are still this node's to <see cref="Assignment"/>, and acts on its results.</summary>
sealed class RoundCloser(
    NodeTimings timings, SchedulingRules rules, SlotTable slots, PlacedPods placed, IMemberList members, OpenPods open, AuctionQueue queue,
    Hearsay hearsay, Contests contests, RoundSummaries summaries, SpentBudgets budgets, RatingWaits ratings, RandomStream random)
{
    /// <summary>A node keeps an award unless other rounds have made it so many thousandths fuller than the runner-up.</summary>
    const int LeadTolerance = 30;

    /// <summary>How often a pod is auctioned again for a better choice. Then the bids decide as they are.</summary>
    const int MaxDeclines = 6, MaxWidenings = 4, MaxBudgetWaits = 20;

    /// <param name="Index">Its position in the plan.</param>
    sealed record ClosingLot(int Index, Slot Sample, List<OpenPod> Pods, GangDemand? Gang)
    {
        public Lot Lot => Pods[0].Lot;

        /// <inheritdoc cref="LotBids.Raters"/>
        public ImmutableArray<NodeId> Raters { get; init; }
    }

    /// <summary>Fills <see cref="Round.Awards"/>.</summary>
    /// <param name="all">The rounds under way.</param>
    /// <returns>Whether pods were deferred to the next round.</returns>
    public bool Close(Round round, IEnumerable<Round> all, Turn turn)
    {
        var lots = StillOpen(round, turn.Monotonic);
        PostponeUnsettledSpreads(lots, all.Where(other => other.Plan.Namespace == round.Plan.Namespace), turn.Monotonic);
        var nodes = round.Bids.Where(bid => members.Find(bid.Key) is { IsLive: true }).ToDictionary(bid => bid.Key, bid =>
            new BiddingNode(
                bid.Key, hearsay.Of(members.Find(bid.Key)!, default) with { Free = bid.Value.Free, Load = bid.Value.Load },
                bid.Value.TakesOnePod));
        var needs = new Dictionary<GangDemand, GangNeed>(ReferenceEqualityComparer.Instance);
        var outside = ratings.Outside(round.Plan.Namespace, lots.Select(lot => lot.Lot), turn.Monotonic);
        var bids = lots.Select(lot => ToBids(round, lot, nodes, needs) with { Ahead = Ahead(lot.Lot, outside) });
        var results = Assignment.Of([.. bids], rules);

        var awards = new Dictionary<NodeId, List<AwardedPod>>();
        var jitter = random.Unit();
        var explainedGangs = new HashSet<GangDemand>(ReferenceEqualityComparer.Instance);
        foreach (var (lot, result) in lots.Zip(results))
        {
            if (!IsUndecided(result) || !result.Awards.IsEmpty) lot.Lot.Rounds++;
            var use = round.Plan.Lots[lot.Index].Request.Use;
            foreach (var (pod, award) in lot.Pods.Zip(result.Awards))
            {
                var tag = TagOf(pod, award.Node, round, turn.Now);
                open.Award(pod, award.Node);
                hearsay.Deduct(award.Node, lot.Sample.Template, use);
                budgets.Add(pod, award.Spends);
                var lead = pod.Declines < MaxDeclines ? award.Lead + LeadTolerance : null;
                (CollectionsMarshal.GetValueRefOrAddDefault(awards, award.Node, out _) ??= [])
                    .Add(new AwardedPod(award.Run, award.Won) { Lead = lead, Tag = tag });
            }
            if (!result.Awards.IsEmpty) summaries.AddWon(round, lot.Index, lot.Lot, result, turn);
            lot.Lot.WasDeferred = result.Leftover == Leftover.Deferred;
            if (result.Leftover != Leftover.AwaitsRatings) ratings.Remove(lot.Lot);
            if (result.Leftover == Leftover.None) Succeed(lot.Lot);
            else if (result.Leftover == Leftover.AwaitsRatings) ratings.Add(lot.Lot, round, lot.Raters, result.Pending, turn.Monotonic);
            else if (result.Leftover == Leftover.Deferred) Defer(lot.Lot, result, turn.Monotonic);
            else Fail(round, lot, result, jitter, explainedGangs, turn);
        }
        summaries.Write(turn);

        foreach (var (node, pods) in awards) round.Awards.Add(node, new AwardRequest(round.Plan.Number, [.. pods]));
        return results.Any(IsUndecided);
    }

    static bool IsUndecided(LotResult result) => result.Leftover is Leftover.Deferred or Leftover.AwaitsRatings;

    static ImmutableArray<PendingPods> Ahead(Lot lot, Queue<RatingWait> outside)
    {
        if (outside.Count == 0) return [];
        var position = lot.Position;
        var ahead = ImmutableArray.CreateBuilder<PendingPods>(0);
        while (outside.TryPeek(out var wait) && wait.Position.IsAheadOf(position)) ahead.Add(outside.Dequeue().Pods);
        return ahead.DrainToImmutable();
    }

    void Succeed(Lot lot)
    {
        lot.Succeed();
        queue.LeaveLine(lot);
    }

    uint TagOf(OpenPod pod, NodeId winner, Round round, Now now)
    {
        var slot = slots.Find(pod.Run.Pod)!;
        var mayRunElsewhere = slot.Home is null && (pod.UndeclinedAwards > 0 || pod.IsContestUnresolved
            || slots.Tags.MayBeAwardedAlready(slot, now.Wall)
            || slots.Tags.MayHaveRival(slot, round.Missing, slots.Nodes.HasStrangers, now));
        return mayRunElsewhere ? slots.Tags.ForWinner(slot, winner) : slots.Tags.ForAward(slot, pod.Run.Epoch);
    }

    /// <summary>The tallies count an award that may yet be declined, so a hard spread must wait for its response.</summary>
    void PostponeUnsettledSpreads(List<ClosingLot> lots, IEnumerable<Round> others, Instant now)
    {
        if (!lots.Exists(lot => lot.Sample.Rules is { HasHardSpread: true })) return;
        HashSet<Tally> unsettled = [];
        foreach (var other in others)
            foreach (var award in other.Awards.Values)
                foreach (var pod in award.Pods)
                    if (open.Find(pod.Run) is not null) unsettled.UnionWith(slots.Find(pod.Run.Pod)?.Rules?.CountedIn ?? []);
        var waiting = lots.FindAll(lot => lot is { Gang: null, Sample.Rules: { } own }
            && Array.Exists(own.Spread, rule => rule.Says.IsHard && unsettled.Contains(rule.Tally)));
        foreach (var lot in waiting) lot.Lot.Postpone(now + timings.GossipInterval / 2);
        lots.RemoveAll(waiting.Contains);
    }

    void Defer(Lot lot, LotResult result, Instant now)
    {
        if (result.NeedsMoreBidders) lot.Widenings++;
        if (!result.AwaitsBudget) return;
        lot.BudgetWaits = result.Awards.IsEmpty ? lot.BudgetWaits + 1 : 0;
        lot.Postpone(now + timings.GossipInterval / 2);
    }

    /// <summary>The tables and the ring may have changed since the plan was made.</summary>
    List<ClosingLot> StillOpen(Round round, Instant now)
    {
        var schedule = queue.ScheduleAt(now);
        var lots = new List<ClosingLot>();
        for (var index = 0; index < round.Plan.Lots.Length; index++)
        {
            var pods = round.Plan.Lots[index].Request.Runs.Select(open.Find).OfType<OpenPod>().ToList();
            foreach (var pod in pods) open.Changed.Add(pod.Lot);
            pods.RemoveAll(pod => pod.Stage != AuctionStage.Waiting || slots.Find(pod.Run.Pod) is not { } slot || !slots.IsOpen(slot, now));
            if (pods.Count == 0) continue;
            var sample = slots.Find(pods[0].Run.Pod)!;
            var lot = pods[0].Lot;
            contests.RemoveContested(round, index, sample, pods, now);
            if (pods.Count == 0) queue.LeaveLine(lot);
            if (pods.Count == 0) continue;
            var raters = RatingWaits.RatersOf(round, index, lot, now);
            lots.Add(new ClosingLot(index, sample, UnwantedLast(round, index, pods), schedule.DemandOf(sample)) { Raters = raters });
        }

        // A gang that has come apart meanwhile, or whose pods are contested, is planned anew.
        var available = lots.Where(lot => lot.Gang is not null).GroupBy(lot => lot.Sample.Gang!)
            .ToDictionary(gang => gang.Key, gang => gang.Sum(lot => lot.Pods.Count));
        lots.RemoveAll(lot => lot.Gang is { } gang && (gang.ReadyAt is null || available[lot.Sample.Gang!] < gang.Lacks));
        return lots;
    }

    /// <summary>A lot's turn ends at the first pod without an offer, so the pods that every offer excepts must not come first.</summary>
    static List<OpenPod> UnwantedLast(Round round, int index, List<OpenPod> pods)
    {
        var offers = round.BidsFor(index).Select(one => one.Bid).Where(bid => bid.IsOffer).ToArray();
        var exceptions = offers.SelectMany(offer => offer.Except).CountBy(rejection => rejection.Pod).ToDictionary();
        return exceptions.Count == 0 ? pods : [.. pods.OrderBy(pod => exceptions.GetValueOrDefault(pod.Run.Pod.Key) >= offers.Length)];
    }

    LotBids ToBids(Round round, ClosingLot lot, Dictionary<NodeId, BiddingNode> nodes, Dictionary<GangDemand, GangNeed> needs)
    {
        var planned = round.Plan.Lots[lot.Index];
        var offers = round.BidsFor(lot.Index)
            .Where(one => IsValid(one.Bid) && nodes.ContainsKey(one.Node) && !planned.Consulted.Contains(one.Node))
            .Select(one => new LotOffer(nodes[one.Node], one.Bid, one.Bid.Evicts is null ? null : hearsay.Evictable(lot.Sample, one.Node)));
        var pods = lot.Pods.Select(pod => ToLotPod(pod, planned));
        return new LotBids(lot.Sample.Template, slots.PriorityOf(lot.Sample), [.. pods], [.. offers])
        {
            Siblings = planned.Siblings,
            Raters = lot.Raters,
            Use = planned.Request.Use,
            Allowance = planned.Request.MayEvict && lot.Lot.BudgetWaits < MaxBudgetWaits ? budgets.AllowanceOf : null,
            MayWiden = lot.Lot.Widenings < MaxWidenings,
            CountsConstraints = rules.CountsConstraints(lot.Sample),
            InvitedAll = planned.Invitation.IsComplete && round.Unasked.Count == 0,
            Gang = lot.Gang is { } gang ? CollectionsMarshal.GetValueRefOrAddDefault(needs, gang, out _) ??= new(gang.Lacks) : null,
        };
    }

    LotPod ToLotPod(OpenPod pod, PlannedLot lot)
    {
        var slot = slots.Find(pod.Run.Pod)!;
        return new LotPod(pod.Run, placed.Around(slot), pod.PreferredHostIn(slot), lot.LostZones?.GetValueOrDefault(pod.Run.Pod));
    }

    /// <summary>No honest score is higher, unless its node has heard of pods with devices before this one.</summary>
    bool IsValid(LotBid bid) => bid.IsOffer && bid.Score <= hearsay.Placement.GreatestScore;

    void Fail(Round round, ClosingLot lot, LotResult result, double jitter, HashSet<GangDemand> explainedGangs, Turn turn)
    {
        var left = lot.Pods[result.Awards.Length..];
        if (left.TrueForAll(pod => slots.Standing(slots.Find(pod.Run.Pod)!, turn.Monotonic) is not null))
        {
            // An early replacement does not count: nobody is preempted for a pause, and no back-off delays it after the grace.
            lot.Lot.Postpone(turn.Monotonic + timings.RoundBackoffLeast);
            queue.LeaveLine(lot.Lot);
            return;
        }
        var isTransient = round.BidsFor(lot.Index).Any(one => IsTransient(round.Plan.Lots[lot.Index], lot.Sample, one.Node, one.Bid));
        var isLasting = lot.Lot.Fail(isTransient, round.Plan.StartedAt, turn.Monotonic, jitter, timings);
        lot.Lot.WasHeldBack = round.BidsFor(lot.Index).Any(one => one.Bid.Rejection == Rejection.Reserved);
        if (ReservationPlanner.OnFailed(lot.Lot, round, lot.Index)) lot.Lot.Postpone(turn.Monotonic);
        if (isTransient) queue.LeaveLine(lot.Lot);
        queue.OnRejected(lot.Lot, Declined(round, lot), turn);
        var mayBeBehind = members.Find(members.Self)?.Capacity.Unready == Capacity.Starting; // the pods may be placed by now
        if (!isLasting || mayBeBehind || result.Leftover != Leftover.NoRoom) return;
        if (lot.Gang is not { State: var gang } demand || result.GangFit is not { } fit)
            summaries.AddFailed(round, lot.Index, left, result, "", turn);
        else if (explainedGangs.Add(demand))
        {
            fit += gang.Min - demand.Lacks;
            var text = string.Create(CultureInfo.InvariantCulture, $"gang {gang.Name} needs {gang.Min} together, {fit} fit");
            summaries.AddFailed(round, lot.Index, left, result, text, turn);
        }
    }

    /// <summary>The nodes that reject the lot even if they have room. One that was not asked again counts as before.</summary>
    static ImmutableArray<NodeId> Declined(Round round, ClosingLot lot)
    {
        var bids = round.BidsFor(lot.Index);
        var earlier = (lot.Lot.Line?.Declined ?? []).Except(bids.Select(one => one.Node));
        var now = bids.Where(one => one.Bid.Rejection is not (Rejection.None or Rejection.Reserved))
            .Where(one => one.Bid.Rejection == Rejection.WouldDecline
                || ResourceFilter.Fits(lot.Sample.Template, round.Bids[one.Node].Free));
        return [.. earlier.Concat(now.Select(one => one.Node)).Order(Comparer<NodeId>.Default)];
    }

    bool IsTransient(PlannedLot lot, Slot sample, NodeId node, LotBid bid) => !lot.Consulted.Contains(node) && bid.Rejection switch
    {
        Rejection.None => !IsValid(bid) || !bid.Except.IsEmpty,
        Rejection.DoesNotFit or Rejection.NotWanted or Rejection.Reserved or Rejection.WouldDecline => false,

        // A rule that this node knows to be in the way does not pass by news that the other has yet to hear.
        Rejection.Neighbours => members.Find(node) is { } member
            && Filtering.PassesNeighbours(sample.Template, hearsay.Of(member, placed.Around(sample))),
        _ => lot.Invitation.LooksFeasible,
    };
}
