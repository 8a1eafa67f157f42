using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.Scheduling;

/// <summary>
/// From bids to awards. Lots take their turn in the given order, and each pod goes to the best offer that still has room, counting what
/// the round has awarded so far. It is a pure function: the order of the offers does not matter, and no input is changed.
/// </summary>
static class Assignment
{
    /// <param name="lots">Highest priority first.</param>
    /// <returns>One result for each lot.</returns>
    public static ImmutableArray<LotResult> Of(ImmutableArray<LotBids> lots, SchedulingRules rules)
    {
        var ledger = new RoundLedger();
        var results = ImmutableArray.CreateBuilder<LotResult>(lots.Length);
        int? deferredPriority = null;
        while (results.Count < lots.Length)
        {
            var lot = lots[results.Count];
            foreach (var ahead in lot.Ahead) ledger.AddPending(ahead);

            // A deferred pod must find its capacity again in the next round.
            if (lot.Priority < deferredPriority) results.Add(new LotResult([], Leftover.Deferred));
            else if (lot.Gang is { } gang) results.AddRange(AssignGang(gang, lots.Skip(results.Count), ledger, rules));
            else results.Add(Assign(lot, ledger, rules));

            if (results[^1].Leftover == Leftover.Deferred) deferredPriority ??= lot.Priority;
        }
        return results.MoveToImmutable();
    }

    /// <summary>All the pods that the gang needs, or none.</summary>
    static LotResult[] AssignGang(GangNeed gang, IEnumerable<LotBids> next, RoundLedger ledger, SchedulingRules rules)
    {
        var before = ledger.Count;
        var lots = next.TakeWhile(lot => lot.Gang == gang).ToArray();
        if (lots.Any(lot => !lot.Raters.IsEmpty)) return Array.ConvertAll(lots, lot => AwaitRatings(lot, [], ledger));
        var results = Array.ConvertAll(lots, lot => Assign(lot, ledger, rules));
        var fit = ledger.Count - before;
        if (fit >= gang.Pods) return results;
        ledger.RollBackTo(before);
        return Array.ConvertAll(results, result => result with
        {
            Awards = [],
            Leftover = result.Leftover == Leftover.None ? Leftover.GangIncomplete : Leftover.NoRoom,
            GangFit = fit,
        });
    }

    static LotResult Assign(LotBids lot, RoundLedger ledger, SchedulingRules rules)
    {
        if (!lot.Raters.IsEmpty) return AwaitRatings(lot, [], ledger);
        var ranking = new OfferRanking(lot, ledger, rules);
        var awards = ImmutableArray.CreateBuilder<PodAward>(lot.Pods.Length);
        var leftover = Leftover.None;
        bool awaitsBudget = false, needsMoreBidders = false;
        ImmutableArray<RoundAnswer> opening = [], closing = [];
        foreach (var pod in lot.Pods)
        {
            var best = ranking.Choose(pod, MayEvict(lot, awards));
            if (best is null)
            {
                leftover = MayFindMore(lot, ledger) ? Leftover.Deferred : Leftover.NoRoom;
                closing = ranking.Explain(pod, winner: null);
                break;
            }

            if (lot.Gang is null && best.Bid.Evicts is null && ledger.MayRunOut(best.Node, lot.Template))
                return AwaitRatings(lot, awards.DrainToImmutable(), ledger) with { Opening = opening };

            // A gang cannot wait for a later round, so it takes the node's word for all its pods.
            var needsNewBid = best.Node.Bidder.TakesOnePod && best.Node.Pods > 0 && lot.Gang is null;
            awaitsBudget = ledger.Overdraws(lot, best.Bid);
            needsMoreBidders = best.Bid.IsLastResort && lot is { MayWiden: true, InvitedAll: false, Gang: null };
            var awaitsAwards = lot.Gang is null && ranking.DependsOnOtherAwards(best, pod);
            if (needsNewBid || awaitsAwards || awaitsBudget || needsMoreBidders || ranking.MayFindCheaperVictims(best))
            {
                leftover = Leftover.Deferred;
                break;
            }
            if (awards.Count == 0) opening = ranking.Explain(pod, best);
            var evicts = best.Bid.Evicts is not null;
            awards.Add(new PodAward(pod.Run, best.Node.Bidder.Id, new Victory(best.Score, ranking.Eligible - 1, evicts))
            {
                Lead = ranking.LeadOf(best, pod),
                Spends = best.Bid.Spends,
            });
            ledger.Add(lot, pod, best.Node, best.Bid);
        }
        return new LotResult(awards.DrainToImmutable(), leftover)
        {
            Opening = opening,
            Closing = closing,
            AwaitsBudget = awaitsBudget,
            NeedsMoreBidders = needsMoreBidders,
        };
    }

    /// <summary>Leaves the rest of a lot undecided, and keeps later lots from taking the capacity that it may need.</summary>
    static LotResult AwaitRatings(LotBids lot, ImmutableArray<PodAward> awards, RoundLedger ledger)
    {
        var requests = Resources.Zero;
        for (var left = lot.Pods.Length - awards.Length; left > 0; left--) requests += lot.Template.Requests;
        var nodes = lot.Offers.Select(offer => offer.Node.Id).Concat(lot.Raters);
        var pending = new PendingPods(requests, [.. nodes.Order(Comparer<NodeId>.Default)]);
        ledger.AddPending(pending);
        return new LotResult(awards, Leftover.AwaitsRatings) { Pending = pending };
    }

    /// <summary>
    /// Not beside pods of the lot that found room, since nodes that were not invited may have more. And only for one pod under a rule
    /// between pods, since each node chose its victims without knowing of the others.
    /// </summary>
    static bool MayEvict(LotBids lot, ImmutableArray<PodAward>.Builder awards) =>
        lot.Gang is null && (awards.Count == 0 || awards[0].Won.FitNowhere && lot.Pods[0].Around.Rules is not { IsHard: true });

    /// <summary>This round's awards used up the lot's offers, and other nodes, or other victims, may still make room.</summary>
    static bool MayFindMore(LotBids lot, RoundLedger ledger) =>
        ledger.Count > 0 && !lot.Offers.IsEmpty && (!lot.InvitedAll || lot.Offers.Any(offer => offer.Bid.Evicts is not null));
}
