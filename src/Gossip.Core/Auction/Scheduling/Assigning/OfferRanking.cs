using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;

namespace Gossip.Core.Scheduling;

/// <summary>An offer as it stands after the round's awards so far.</summary>
sealed class RankedOffer(LedgerNode node, LotBid bid, Departures? evictable)
{
    public LedgerNode Node => node;
    public LotBid Bid => bid;
    public int HostBid { get; } = bid.HostBid ?? 0;

    public Departures? Evictable => evictable;
    public HashSet<SlotKey>? Except { get; } = bid.Except.IsEmpty ? null : [.. bid.Except.Select(rejection => rejection.Pod)];

    /// <summary>The version of the ledger for which the values below hold; -1 before the first pod.</summary>
    public int Version { get; set; } = -1;

    public bool HasRoom { get; set; }
    public int Score { get; set; } = bid.Score;

    /// <summary>What the auctioneer's own rules give the node as it was when it bid.</summary>
    public int? Baseline { get; set; }

    public long Preference { get; set; }

    /// <summary>The mean of the node's shares with the pod, by weight. It is finer than the score, and goes on beyond full.</summary>
    public int Fullness { get; set; }

    /// <summary>With the pod; null if the node does not measure.</summary>
    public Shares? Use { get; set; }

    /// <summary>Pods that the lot's soft spread constraints count in the node's domains.</summary>
    public int Constrained { get; set; }

    /// <summary>It could take the pod whose turn it is.</summary>
    public bool IsEligible { get; set; }
}

/// <summary>
/// Chooses the offer for each pod of a lot. A node bids the score of its first pod. For later ones, the auctioneer applies the change
/// that its own rules see in the node, so a bid is a curve over the quantity although it travels as one number.
/// </summary>
sealed class OfferRanking(LotBids lot, RoundLedger ledger, SchedulingRules rules)
{
    /// <summary>Added to a winning bid's explanation.</summary>
    public const string SpreadReason = "chosen to spread the replicas";

    /// <inheritdoc cref="SpreadReason"/>
    const string PreferredHostReason = "chosen because a request waits there";

    /// <inheritdoc cref="SpreadReason"/>
    const string LostZoneReason = "chosen to stay in the zone of the pod's lost node";

    /// <summary>The default spread passes over an overloaded node only for one that uses so many thousandths less.</summary>
    public const int OverloadMargin = 250;

    /// <summary>A larger lot is spread over many nodes anyway.</summary>
    const int MaxPodsWithLead = 8;

    /// <summary>With more offers, a large lot uses an <see cref="OfferShortlist"/>.</summary>
    const int MaxOffersCompared = 64;

    readonly RankedOffer[] all = [.. lot.Offers.Select(offer => new RankedOffer(ledger.NodeOf(offer.Node), offer.Bid, offer.Evictable))];
    readonly Siblings? siblings = ledger.SiblingsOf(lot);
    readonly bool isHard = lot.Pods[0].Around.Rules is { IsHard: true };
    readonly bool isSoft = lot.Pods[0].Around.Rules is { IsSoft: true };
    readonly bool evensLoad = lot.Offers is [var any, ..] && rules.EvensLoad(any.Node.Facts.Typical);
    readonly bool hasLostZones = lot.Pods.Any(pod => pod.LostZone is not null);

    /// <summary>Instances without requests have no weight, so the least loaded host would get them all.</summary>
    readonly bool isByCount =
        lot.Template is { Hash: Kinds.InstanceSetKind.TemplateHash, Requests: { Pods: 0, Cpu.Value: 0, Memory.Value: 0 } };

    /// <summary>Those that were compared for the last pod.</summary>
    RankedOffer[] offers = [];

    OfferShortlist? shortlist;
    RankedOffer? lastWinner;

    /// <summary>Even the calmest node is so busy that some overloaded ones may win. The shortlist cannot tell which.</summary>
    bool isOverloadInDoubt;

    /// <summary>How many offers could take a pod when all were last compared.</summary>
    public int Eligible { get; private set; }

    /// <summary>Offers that were compared, summed over the pods.</summary>
    public int Compared { get; private set; }

    /// <summary>Null if no offer can take the pod. Before the next call, the ledger must have the award.</summary>
    public RankedOffer? Choose(in LotPod pod, bool mayEvict)
    {
        if (shortlist is not null && lastWinner is not null)
        {
            if (lastWinner.Bid.Evicts is null) Refresh(lastWinner, pod);
            lastWinner = ChooseAmong(shortlist.After(lastWinner, offers), pod, mayEvict);
            if (lastWinner is not null && !isOverloadInDoubt) return lastWinner;
        }
        lastWinner = ChooseAmong(all, pod, mayEvict);
        Eligible = all.Count(offer => offer.IsEligible);
        if (all.Length > MaxOffersCompared && lot.Pods.Length > MaxPodsWithLead) shortlist ??= new OfferShortlist(all, pod, ReplicasOn);
        return lastWinner;
    }

    int ReplicasOn(RankedOffer offer) => siblings?.On(offer.Node.Bidder.Id) ?? OfWorkload(offer);

    RankedOffer? ChooseAmong(RankedOffer[] candidates, in LotPod pod, bool mayEvict)
    {
        if (pod.LostZone is not null) return BestInLostZone(candidates, pod, mayEvict);
        if (pod.PreferredHost == NodeId.None || OfferOf(pod.PreferredHost) is not { } preferred) return BestOf(candidates, pod, mayEvict);
        var best = BestOf(candidates.Contains(preferred) ? candidates : [.. candidates, preferred], pod, mayEvict);
        return best is not null && MayReplace(preferred, best) ? preferred : best;
    }

    /// <summary>The zone outranks the default spread and load, but nothing that the manifest or the host app prefers.</summary>
    RankedOffer? BestInLostZone(RankedOffer[] candidates, LotPod pod, bool mayEvict)
    {
        var best = BestOf(candidates, pod, mayEvict);
        if (best is not { Bid.Evicts: null } || best.Node.Zone == pod.LostZone) return best;
        var near = Array.FindAll(candidates, offer => offer.Node.Zone == pod.LostZone && SuitsAsWell(offer, best)
            && offer.Constrained <= best.Constrained && !IsOverloadedBeside(offer, best));
        var wasInDoubt = isOverloadInDoubt;
        var chosen = BestOf(near, pod, mayEvict) ?? best;

        // The shortlist and the explanation need all that were compared.
        offers = candidates;
        isOverloadInDoubt |= wasInDoubt;
        return chosen;
    }

    static bool IsOverloadedBeside(RankedOffer offer, RankedOffer other) =>
        other.Use is { } use && offer.Use?.IsOverloadedBeside(use, OverloadMargin) == true;

    RankedOffer? OfferOf(NodeId node) => Array.Find(all, offer => offer.Node.Bidder.Id == node);

    /// <summary>A preferred host overrides the default spread. Under weights that turn that off, it only breaks a tie.</summary>
    bool MayReplace(RankedOffer preferred, RankedOffer best)
    {
        if (!SuitsAsWell(preferred, best)) return false;
        return rules.PacksPods ? preferred.Score >= best.Score : !IsOverloadedBeside(preferred, best);
    }

    RankedOffer? BestOf(RankedOffer[] candidates, in LotPod pod, bool mayEvict)
    {
        offers = candidates;
        Compared += offers.Length;
        var seed = BidOrder.Seed(pod.Run);
        RankedOffer? best = null;
        foreach (var offer in offers)
        {
            offer.IsEligible = CanTake(offer, pod, mayEvict);
            if (!offer.IsEligible) continue;
            if (best is null || Compare(seed, offer, best) > 0) best = offer;
        }
        if (best is not { Bid.Evicts: null }) return best;
        if (siblings is not null) return LeastCrowded(pod, seed, lot.Template.SpreadsFirst ? best : Preferred(seed, best));
        return isByCount && evensLoad ? LeastCrowded(pod, seed, best) : best;
    }

    /// <inheritdoc cref="PodAward.Lead"/>
    public int? LeadOf(RankedOffer winner, in LotPod pod)
    {
        if (!evensLoad || lot.Pods.Length > MaxPodsWithLead || lot.Gang is not null || siblings is { AreOrdered: true }) return null;
        if (winner.Node.Bidder.Id == pod.PreferredHost) return null;
        int? next = null;
        var isInLostZone = winner.Node.Zone == pod.LostZone;
        foreach (var offer in offers)
            if (offer != winner && SuitsAsWell(offer, winner) && !(next <= offer.Fullness)
                && (!isInLostZone || offer.Node.Zone == pod.LostZone)
                && CrowdingOf(offer, pod) <= CrowdingOf(winner, pod)) next = offer.Fullness;
        return next is null ? null : Math.Max(0, next.Value - winner.Fullness);
    }

    /// <summary>A node that is done for this round evicts less important pods than the offer, and may have more of them.</summary>
    public bool MayFindCheaperVictims(RankedOffer than) => than.Bid.Evicts is { } cost && Array.Exists(all, offer =>
        offer is { Node.Pods: > 0, Bid.Evicts: { } other }
        && (other.Violations, other.Greatest).CompareTo((cost.Violations, cost.Greatest)) < 0);

    /// <summary>The offer keeps a hard spread only if other nodes accept their awards.</summary>
    public bool DependsOnOtherAwards(RankedOffer offer, in LotPod pod) =>
        pod.Around.Rules is { HasHardSpread: true }
        && !KeepsRules(offer, pod with { Around = pod.Around with { DoubtsArrivals = true } });

    /// <summary>After <see cref="Choose"/>: the eligible offers, best first, and then the others with their reasons.</summary>
    public ImmutableArray<RoundAnswer> Explain(LotPod pod, RankedOffer? winner)
    {
        var seed = BidOrder.Seed(pod.Run);
        var eligible = Array.FindAll(offers, offer => offer.IsEligible);
        Array.Sort(eligible, (one, other) => Compare(seed, other, one));
        var bids = eligible.Select(offer =>
        {
            var wonBySpread = offer == winner && Array.Exists(eligible, other => CompareBids(seed, other, offer) > 0);
            var reason = offer.Node.Bidder.Id == pod.PreferredHost ? PreferredHostReason
                : offer.Node.Zone == pod.LostZone ? LostZoneReason
                : SpreadReason;
            var says = !wonBySpread ? offer.Bid.Says : offer.Bid.Says.Length == 0 ? reason : $"{offer.Bid.Says}, {reason}";
            return new RoundAnswer(offer.Node.Bidder.Id, offer.Score, says)
            {
                Parts = offer.Bid.Parts,
                Evicts = offer.Bid.Evicts,
                HostBid = offer.Bid.HostBid,
            };
        });
        var rejections = offers.Where(offer => !offer.IsEligible).OrderBy(offer => offer.Node.Bidder.Id).Take(RoundSummary.AnswersMax)
            .Select(offer => new RoundAnswer(offer.Node.Bidder.Id, -1, WhyNot(offer, pod)));
        return [.. bids, .. rejections];
    }

    bool CanTake(RankedOffer offer, in LotPod pod, bool mayEvict)
    {
        if (offer.Node.Evicts || offer.Except?.Contains(pod.Run.Pod.Key) == true) return false;
        // A node that evicts has checked the rules between pods, but may not have heard of the latest placements.
        if (offer.Bid.Evicts is not null) return mayEvict && offer.Node.Pods == 0 && KeepsRules(offer, pod);

        Refresh(offer, pod);
        return offer.HasRoom && KeepsRules(offer, pod);
    }

    bool KeepsRules(RankedOffer offer, in LotPod pod) => !isHard || Filtering.PassesNeighbours(lot.Template, FactsOf(offer, pod));

    void Refresh(RankedOffer offer, in LotPod pod)
    {
        // Under a soft rule between pods, an award anywhere can change the score.
        var version = isSoft ? ledger.Version : offer.Node.Version;
        if (offer.Version == version) return;
        var template = lot.Template;
        var facts = FactsOf(offer, pod);
        offer.Version = version;
        offer.HasRoom = Filtering.PassesCapacity(template, facts);
        if (!offer.HasRoom) return;
        if (siblings is not null || evensLoad || hasLostZones) offer.Preference = rules.Preference(template, facts);
        if (evensLoad)
        {
            offer.Fullness = facts.WeightWith(template).Mean;
            offer.Use = facts.UseWithPod();
        }
        if (lot.CountsConstraints || template.SpreadsFirst) offer.Constrained = SpreadCount.Of(pod.Around.Rules, facts);
        if (version == 0 && !isSoft) return;
        if (offer.Baseline is null)
        {
            var atBid = offer.Node.Bidder.Facts with { Around = pod.Around, OfWorkload = offer.Bid.OfWorkload, PodUse = lot.Use };
            offer.Baseline = rules.Score(template, atBid) - (isSoft ? rules.PodAffinityCorrection(template, atBid, offer.Bid.Parts) : 0);
        }
        offer.Score = Math.Clamp(offer.Bid.Score + rules.Score(template, facts) - offer.Baseline.Value, 0, Scoring.BidGreatest);
    }

    /// <summary>The best offer, unless one that suits the pod better lost only because it has more siblings.</summary>
    RankedOffer Preferred(ulong seed, RankedOffer best)
    {
        var chosen = best;
        foreach (var offer in offers)
        {
            if (offer.Preference <= best.Preference || !SuitsAsWell(offer, best)) continue;
            if (offer.Score + rules.SpreadPenalty(OfWorkload(offer)) <= best.Score + rules.SpreadPenalty(OfWorkload(best))) continue;
            if (offer.Preference > chosen.Preference || offer.Preference == chosen.Preference && Compare(seed, offer, chosen) > 0)
                chosen = offer;
        }
        return chosen;
    }

    /// <summary>The default spread: the offer with the fewest siblings among those that suit the pod as well as the best one.</summary>
    RankedOffer LeastCrowded(in LotPod pod, ulong seed, RankedOffer best)
    {
        var calmest = best;
        foreach (var offer in offers)
            if (offer.Use is { } use && IsCalmer(use, calmest.Use) && SuitsAsWell(offer, best)) calmest = offer;
        isOverloadInDoubt = calmest.Use?.Max > Shares.Overloaded - OverloadMargin
            && Array.Exists(offers, offer => offer.Use?.Max > Shares.Overloaded);
        var chosen = calmest;
        var least = CrowdingOf(chosen, pod);
        foreach (var offer in offers)
        {
            if (!SuitsAsWell(offer, best) || offer.Use?.IsOverloadedBeside(calmest.Use!.Value, OverloadMargin) == true) continue;
            var crowding = CrowdingOf(offer, pod);
            if (crowding > least || crowding == least && Compare(seed, offer, chosen) <= 0) continue;
            chosen = offer;
            least = crowding;
        }
        return chosen;
    }

    /// <summary>A total order, or the result would depend on the order of the bids.</summary>
    static bool IsCalmer(Shares use, Shares? than) =>
        than is not { } other || (use.Cpu + use.Memory, use.Cpu).CompareTo((other.Cpu + other.Memory, other.Cpu)) < 0;

    static bool SuitsAsWell(RankedOffer offer, RankedOffer other) =>
        offer.IsEligible && offer.Bid.Evicts is null && (other.Bid.IsLastResort || !offer.Bid.IsLastResort)
        && offer.HostBid >= other.HostBid && offer.Preference >= other.Preference && offer.Bid.HostScore >= other.Bid.HostScore;

    Crowding CrowdingOf(RankedOffer offer, in LotPod pod) =>
        siblings?.CrowdingOf(pod.Run.Pod, offer.Node.Bidder.Id, offer.Node.Zone, offer.Constrained)
        ?? new Crowding(offer.Constrained, OfWorkload(offer), 0, 0);

    int Compare(ulong seed, RankedOffer one, RankedOffer other)
    {
        var differInRank = one.Bid.IsLastResort != other.Bid.IsLastResort || one.HostBid != other.HostBid;
        if ((one.Bid.Evicts ?? other.Bid.Evicts) is not null || differInRank) return CompareBids(seed, one, other);
        if (lot.Template.SpreadsFirst && one.Constrained != other.Constrained) return other.Constrained.CompareTo(one.Constrained);

        // Among thousands of instances, the spread score no longer tells nodes apart.
        return siblings is null && lot.Template.Hash == Kinds.InstanceSetKind.TemplateHash && one.Score == other.Score
            && OfWorkload(other) - OfWorkload(one) is not 0 and var fewer
            ? fewer
            : CompareBids(seed, one, other);
    }

    /// <summary>Without regard to spread.</summary>
    static int CompareBids(ulong seed, RankedOffer one, RankedOffer other)
    {
        if (one.Bid.Evicts is null == other.Bid.Evicts is null)
        {
            if (one.Bid.IsLastResort != other.Bid.IsLastResort) return one.Bid.IsLastResort ? -1 : 1;
            var costsTheSame = one.Bid.Evicts?.CompareTo(other.Bid.Evicts) is null or 0;
            if (one.HostBid != other.HostBid && costsTheSame) return one.HostBid.CompareTo(other.HostBid);
            if (one.Score == other.Score && one.Fullness != other.Fullness) return other.Fullness.CompareTo(one.Fullness);
        }
        return BidOrder.Compare(seed, one.Node.Bidder.Id, one.Score, one.Bid.Evicts, other.Node.Bidder.Id, other.Score, other.Bid.Evicts);
    }

    int OfWorkload(RankedOffer offer) => offer.Bid.OfWorkload + offer.Node.OfWorkload.GetValueOrDefault(lot.Pods[0].Run.Pod.Workload);

    NodeFacts FactsOf(RankedOffer offer, in LotPod pod) => offer.Node.Bidder.Facts with
    {
        Free = offer.Node.Free,
        Load = offer.Node.Load,
        PodUse = lot.Use,
        Taken = offer.Node.Ports,
        OfWorkload = OfWorkload(offer),
        Around = pod.Around with { With = ledger.Arrivals, Without = offer.Evictable },
    };

    string WhyNot(RankedOffer offer, in LotPod pod) =>
        offer.Except?.Contains(pod.Run.Pod.Key) == true ? "cannot take this pod yet"
        : offer.Node.Evicts ? "makes room for another pod"
        : Filtering.Check(lot.Template, FactsOf(offer, pod)).Reason ?? "would have to evict pods";
}
