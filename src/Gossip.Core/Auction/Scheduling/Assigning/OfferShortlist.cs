using System.Runtime.InteropServices;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Spares a large lot the comparison of each pod with each offer. Offers that differ only in load and replicas form a group, which is
/// kept sorted, and only the first of each group is compared. So a pod's cost follows the number of zones, and not of nodes.
/// </summary>
sealed class OfferShortlist
{
    /// <param name="Domains">The node's zone, and its other labels that rules between pods count by.</param>
    /// <param name="Alone">An offer that excepts some pods must not hide others, so it is a group by itself.</param>
    sealed record Group(
        string Domains, long Preference, int HostScore, int Constrained, bool WasEligible, bool IsLastResort, bool Evicts,
        RankedOffer? Alone, bool IsOverloaded = false);

    /// <summary>An offer's place in its group, as of its last award. The best comes first.</summary>
    sealed record Entry(RankedOffer Offer, Group Group, int Replicas, int Score, int Fullness, ulong TieBreak);

    static readonly Comparer<Entry> BestFirst = Comparer<Entry>.Create(static (one, other) =>
        one.Offer.Bid.Evicts?.CompareTo(other.Offer.Bid.Evicts) is { } byCost and not 0 ? byCost
        : one.Replicas != other.Replicas ? one.Replicas.CompareTo(other.Replicas)
        : one.Score != other.Score ? other.Score.CompareTo(one.Score)
        : one.Fullness != other.Fullness ? one.Fullness.CompareTo(other.Fullness)
        : one.TieBreak.CompareTo(other.TieBreak));

    readonly Dictionary<Group, SortedSet<Entry>> groups = [];
    readonly Dictionary<RankedOffer, Entry> entries = [];
    readonly Func<RankedOffer, int> replicasOn;
    readonly ulong seed;
    readonly bool isSoft;

    /// <param name="offers">As they stand for the lot's first pod.</param>
    /// <param name="replicasOn">The count that the lot is spread by.</param>
    public OfferShortlist(RankedOffer[] offers, in LotPod first, Func<RankedOffer, int> replicasOn)
    {
        this.replicasOn = replicasOn;
        seed = BidOrder.Seed(first.Run);
        isSoft = first.Around.Rules is { IsSoft: true };
        var keys = TopologyKeysOf(first.Around.Rules);
        foreach (var offer in offers)
        {
            var domains = offer.Node.Zone;
            foreach (var key in keys) domains += $",{offer.Node.Bidder.Facts.Labels[key]}";
            Add(offer, new Group(
                domains, offer.Preference, offer.Bid.HostScore, offer.Constrained, offer.IsEligible, offer.Bid.IsLastResort,
                offer.Bid.Evicts is not null, offer.Except is null ? null : offer));
        }
    }

    /// <summary>The offers for the next pod. The last winner is among them, because its pod may attract the next.</summary>
    public RankedOffer[] After(RankedOffer winner)
    {
        if (entries.Remove(winner, out var entry))
        {
            var sorted = groups[entry.Group];
            sorted.Remove(entry);
            if (sorted.Count == 0) groups.Remove(entry.Group);
            Add(winner, entry.Group);
        }
        var next = new List<RankedOffer>(groups.Count + 1) { winner };
        foreach (var sorted in groups.Values)
            if (sorted.Min!.Offer is var best && best != winner) next.Add(best);
        return [.. next];
    }

    void Add(RankedOffer offer, Group group)
    {
        var isUsedUp = offer.Node.Evicts || (offer.Bid.Evicts is null ? !offer.HasRoom : offer.Node.Pods > 0);
        if (isUsedUp && offer.Except is null) return;
        if (offer.Use?.Max > Shares.Overloaded) group = group with { IsOverloaded = true };
        // A soft rule moves the scores of a whole domain, so those of different moments cannot be compared.
        var score = isSoft ? offer.Bid.Score : offer.Score;
        var entry = new Entry(offer, group, replicasOn(offer), score, offer.Fullness, BidOrder.TieBreak(seed, offer.Node.Bidder.Id));
        entries.Add(offer, entry);
        (CollectionsMarshal.GetValueRefOrAddDefault(groups, group, out _) ??= new SortedSet<Entry>(BestFirst)).Add(entry);
    }

    static string[] TopologyKeysOf(PlacementRules? rules) => rules is null ? [] :
    [
        .. rules.Used.Concat(rules.RefusedBy).Concat(rules.DrawnBy).Select(tally => tally.TopologyKey)
            .Except([Siblings.ZoneLabel, NodeBook.HostnameLabel], StringComparer.Ordinal),
    ];
}
