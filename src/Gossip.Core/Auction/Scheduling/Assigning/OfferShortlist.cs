using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Spares a large lot the comparison of each pod with each offer. Offers that differ only in load and replicas form a group, which is
/// kept in heaps, and only the best of each group are compared. So a pod's cost follows the number of zones, and not of nodes.
/// </summary>
sealed class OfferShortlist
{
    /// <param name="Domains">The node's zone, and its other labels that rules between pods count by.</param>
    /// <param name="Alone">An offer that excepts some pods must not hide others, so it is a group by itself.</param>
    sealed record Group(
        string Domains, long Preference, int HostBid, int HostScore, int Constrained, bool WasEligible, bool IsLastResort, bool Evicts,
        RankedOffer? Alone, bool IsOverloaded = false);

    /// <summary>What an offer is sorted by, as of its last award.</summary>
    sealed record Entry(RankedOffer Offer, Group Group, int Replicas, int Score, int Fullness, long Use, ulong TieBreak);

    /// <summary><see cref="OfferRanking"/> needs the best bid, the node with the fewest replicas, and the one that uses least.</summary>
    static readonly Comparer<Entry>[] Orders =
    [
        Comparer<Entry>.Create(ByBid),
        Comparer<Entry>.Create((one, other) => one.Replicas != other.Replicas ? one.Replicas.CompareTo(other.Replicas) : ByBid(one, other)),
        Comparer<Entry>.Create((one, other) => one.Use != other.Use ? one.Use.CompareTo(other.Use) : ByBid(one, other)),
    ];

    readonly Dictionary<Group, PriorityQueue<Entry, Entry>[]> groups = [];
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
                domains, offer.Preference, offer.HostBid, offer.Bid.HostScore, offer.Constrained, offer.IsEligible, offer.Bid.IsLastResort,
                offer.Bid.Evicts is not null, offer.Except is null ? null : offer));
        }
    }

    /// <summary>The offers for the next pod. The last winner is among them, because its pod may attract the next.</summary>
    /// <param name="compared">The offers for the last pod. One that a rule has excluded since must not hide the rest of its group.</param>
    public RankedOffer[] After(RankedOffer winner, RankedOffer[] compared)
    {
        foreach (var offer in compared)
        {
            if (!entries.TryGetValue(offer, out var entry) || offer != winner && offer.IsEligible == entry.Group.WasEligible) continue;
            entries.Remove(offer);
            Add(offer, entry.Group with { WasEligible = offer.IsEligible });
        }
        HashSet<RankedOffer> next = [winner];
        foreach (var heaps in groups.Values)
            foreach (var heap in heaps)
                if (FirstOf(heap) is { } first) next.Add(first);
        return [.. next];
    }

    /// <summary>An entry that an award has outdated stays in its heaps until it comes to the top.</summary>
    RankedOffer? FirstOf(PriorityQueue<Entry, Entry> heap)
    {
        for (; heap.TryPeek(out var entry, out _); heap.Dequeue())
            if (ReferenceEquals(entries.GetValueOrDefault(entry.Offer), entry)) return entry.Offer;
        return null;
    }

    void Add(RankedOffer offer, Group group)
    {
        var isUsedUp = offer.Node.Evicts || (offer.Bid.Evicts is null ? !offer.HasRoom : offer.Node.Pods > 0);
        if (isUsedUp && offer.Except is null) return;
        if (offer.Use?.Max > Shares.Overloaded) group = group with { IsOverloaded = true };
        // A soft rule moves the scores of a whole domain, so those of different moments cannot be compared.
        var score = isSoft ? offer.Bid.Score : offer.Score;
        var use = offer.Use is { } shares ? (long)(shares.Cpu + shares.Memory) << 32 | (uint)shares.Cpu : long.MaxValue;
        var entry = new Entry(offer, group, replicasOn(offer), score, offer.Fullness, use, BidOrder.TieBreak(seed, offer.Node.Bidder.Id));
        entries.Add(offer, entry);
        if (!groups.TryGetValue(group, out var heaps))
            groups[group] = heaps = Array.ConvertAll(Orders, order => new PriorityQueue<Entry, Entry>(order));
        foreach (var heap in heaps) heap.Enqueue(entry, entry);
    }

    static int ByBid(Entry one, Entry other) =>
        one.Offer.Bid.Evicts?.CompareTo(other.Offer.Bid.Evicts) is { } byCost and not 0 ? byCost
        : one.Score != other.Score ? other.Score.CompareTo(one.Score)
        : one.Fullness != other.Fullness ? one.Fullness.CompareTo(other.Fullness)
        : one.TieBreak.CompareTo(other.TieBreak);

    static string[] TopologyKeysOf(PlacementRules? rules) => rules is null ? [] :
    [
        .. rules.Used.Concat(rules.RefusedBy).Concat(rules.DrawnBy).Select(tally => tally.TopologyKey)
            .Except([Siblings.ZoneLabel, NodeBook.HostnameLabel], StringComparer.Ordinal),
    ];
}
