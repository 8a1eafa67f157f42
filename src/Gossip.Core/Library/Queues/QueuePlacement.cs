using Gossip.Core.Groups;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;

namespace Gossip.Core.Queues;

/// <summary>Where a queue lives, by this node's member list and tables. The best bidders for each shard are its homes.</summary>
/// <param name="Shards">The homes of each, its owner first. All are empty if no host meets the placement options.</param>
/// <param name="Nearby">The other hosts that are likely to have been homes before.</param>
sealed record QueuePlacement(QueueSpec Spec, QueuePeer[][] Shards, NodeId[] Nearby, CopyCandidate[] Bids)
{
    const int MaxNearby = 8, MaxNearbyOfShards = 256;
    const ulong OverQuota = 1UL << 63;

    public bool IsPaused { get; init; }

    /// <summary>Equal on two hosts that see the same homes in the same order. It is never 0.</summary>
    public ulong Hash { get; } = 1 | Shards.SelectMany(homes => homes)
        .Aggregate((ulong)Shards.Length, (hash, home) => StableHash.Mix(StableHash.Mix(hash, home.Id.Value), home.Boot));

    public bool IsShort => Shards[0].Length < Spec.MinCopies;

    public IEnumerable<QueuePeer> Homes => Shards.SelectMany(homes => homes).Distinct();

    public IEnumerable<QueuePeer> Owners => Shards.SelectMany(homes => homes.Take(1)).Distinct();

    public QueuePeer OwnerOf(int slot) => Shards[slot % Shards.Length].FirstOrDefault();

    public QueueSlots HeldBy(NodeId node) => Where(homes => Array.Exists(homes, home => home.Id == node));

    public QueueSlots OwnedBy(NodeId node) => Where(homes => homes is [var owner, ..] && owner.Id == node);

    public static QueuePlacement Of(string queue, QueueHost host)
    {
        var spec = host.SpecOf(queue);
        var bids = host.Auction.Candidates(queue, spec.Rules, host.IsStopping);
        var eligible = bids.FindAll(bid => bid.Bid.Tier != BidTier.Rejected && !bid.Member.IsWitness).ConvertAll(SlowBeforeStopping);
        if (eligible.Exists(bid => !host.Auction.IsHung(bid.Member))) eligible.RemoveAll(bid => host.Auction.IsHung(bid.Member));
        var nearby = Nearest(bids, spec.Shards > 1 ? MaxNearbyOfShards : MaxNearby).Union(Nearest(eligible, MaxNearby));
        var homes = Assign(spec, HostAges.PreferStarted(eligible));
        return new QueuePlacement(spec, homes, [.. nearby], [.. bids]) { IsPaused = host.IsPaused(queue) };

        // A handover can make its receiver's disk slow. The queue must not then go back to the hosts that are stopping.
        CopyCandidate SlowBeforeStopping(CopyCandidate one)
        {
            var isStopping = one.Member.Capacity.IsStopping || (host.IsStopping && one.Member.Id == host.Members.Self);
            if (one.Bid.Tier != BidTier.Leaving || isStopping) return one;
            return one with { Bid = one.Bid with { Tier = BidTier.Reserved, Penalty = one.Bid.Penalty + Scoring.Greatest + 1 } };
        }

        IEnumerable<NodeId> Nearest(List<CopyCandidate> some, int count) =>
            some.OrderBy(bid => bid.Rank).Select(bid => bid.Member.Id).Where(node => node != host.Members.Self).Take(count);
    }

    /// <summary>
    /// Rendezvous hashing with bounded loads: among equal bids, a host that has its share of shards or copies comes last.
    /// </summary>
    static QueuePeer[][] Assign(QueueSpec spec, List<CopyCandidate> bids)
    {
        if (bids.Count == 0) return [[]];
        var best = bids.Min(bid => bid.Bid.Order);
        var hosts = bids.Count(bid => bid.Bid.Order == best);
        Dictionary<NodeId, int> owned = [], copied = [];
        var shards = new QueuePeer[spec.Shards][];
        for (var shard = 0; shard < shards.Length; shard++)
        {
            var owner = CopyCandidate.InOrder(Ranked(owned, spec.Shards), []).First();
            CopyCandidate[] ranked = [.. Ranked(copied, spec.Shards * (spec.Copies - 1))];
            var others = HostAges.PreferOtherHalf(ranked, owner.Member.Id);
            CopyCandidate[] homes = [owner, .. CopyCandidate.InOrder(others, [owner.Zone]).Take(spec.Copies - 1)];
            foreach (var (index, home) in homes.Index())
            {
                var load = index == 0 ? owned : copied;
                load[home.Member.Id] = load.GetValueOrDefault(home.Member.Id) + 1;
            }
            shards[shard] = Array.ConvertAll(homes, home => new QueuePeer(home.Member.Id, home.Member.Incarnation.Boot));

            IEnumerable<CopyCandidate> Ranked(Dictionary<NodeId, int> load, int total) => bids.Select(bid => bid with
            {
                Rank = (shard == 0 ? bid.Rank : StableHash.Mix(bid.Rank, (ulong)shard) >> 1)
                    | (load.GetValueOrDefault(bid.Member.Id) * hosts >= total ? OverQuota : 0),
            });
        }
        return shards;
    }

    QueueSlots Where(Func<QueuePeer[], bool> matches)
    {
        var slots = QueueSlots.None;
        for (var shard = 0; shard < Shards.Length; shard++)
            if (matches(Shards[shard]))
                for (var slot = shard; slot < QueueSlots.Total; slot += Shards.Length) slots |= QueueSlots.Of(slot);
        return slots;
    }
}
