using Gossip.Core.Groups;
using Gossip.Core.Locks;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Shards;

namespace Gossip.Core.State;

/// <summary>
/// Where each partition should be, and who should own it now. Every host computes that from gossiped facts. Hosts that disagree only cost
/// time, because the record and the seals decide who owns a partition.
/// </summary>
sealed class PartitionPlacement(StateHost host, ShardController shards, VoteHandover votes)
{
    /// <summary>Two homes, and two more in case those are silent.</summary>
    const int Ranked = 4;

    /// <summary>The default shutdown timeout. New hosts are not ready before they have their share, and must not wait for ever.</summary>
    static readonly TimeSpan MaxStopTime = TimeSpan.FromSeconds(30);

    readonly Dictionary<string, Member[]> rankings = new(StringComparer.Ordinal);
    HashSet<(string? Set, NodeId Host)> declaring = []; // looked up only
    List<CopyCandidate> candidates = [];
    ulong? seenVersion;

    /// <summary>Grows whenever a ranking may have changed.</summary>
    public ulong Version { get; private set; }

    /// <summary>The best hosts for a partition. The first two are its homes.</summary>
    public Member[] RankingOf(string partition)
    {
        if (seenVersion != host.Auction.Version) Refresh();
        if (rankings.TryGetValue(partition, out var known)) return known;

        var seed = StableHash.Of(partition);
        var set = Partitions.SetOf(partition);
        var bids = candidates.ConvertAll(one => one with { Bid = BidOf(one, set), Rank = CopyCandidate.RankOf(seed, one.Member.Id) });
        if (bids.Count == 0) return rankings[partition] = [];

        var first = CopyCandidate.InOrder(bids, []).First();
        var others = CopyCandidate.InOrder(HostAges.PreferOtherHalf(bids, first.Member.Id), [first.Zone]);
        return rankings[partition] = [first.Member, .. others.Take(Ranked - 1).Select(one => one.Member)];
    }

    public ReadOnlySpan<Member> HomesOf(string partition)
    {
        var ranking = RankingOf(partition);
        return ranking.AsSpan(0, Math.Min(2, ranking.Length));
    }

    /// <summary>Those of its homes that are not stopping.</summary>
    public Member[] StayingHomesOf(string partition) => [.. RankingOf(partition).Take(2).Where(home => IsStaying(home.Id))];

    /// <summary>Where calls go. An owner serves until its successor has claimed the record, which may take the voters a while.</summary>
    public NodeId ServerOf(string partition) =>
        host.Records.Copy(partition)?.OwnerId is { } owner && IsLive(owner) ? owner : OwnerOf(partition);

    /// <summary>The owner in the record, or the host that should take over from it.</summary>
    public NodeId OwnerOf(string partition) => OwnerOf(partition, host.Records.Copy(partition) ?? GroupRecord.None);

    /// <inheritdoc cref="OwnerOf(string)"/>
    public NodeId OwnerOf(string partition, GroupRecord record)
    {
        var ranking = RankingOf(partition);
        if (record.OwnerId is not { } owner || !IsLive(owner))
        {
            // A host with a copy can serve without fetching one.
            NodeId[] able = [.. record.InSync.Select(one => one.Id).Where(IsStaying), .. ranking.Select(one => one.Id)];
            return able.FirstOrDefault(HasStarted, able.FirstOrDefault(host.Members.Self));
        }

        if (record.Floor.Epoch != record.Epoch || record.InSync is not [_, { Id: var partner }] || !IsStaying(partner)) return owner;
        var isBetterHome = PlaceOf(partner, ranking) < PlaceOf(owner, ranking);
        return HasStarted(partner) && (isBetterHome || !IsStaying(owner)) ? partner : owner;
    }

    /// <summary>Who takes over from silent hosts: the other one with a copy, or else this one. One that stays comes first.</summary>
    public NodeId StandInFor(string partition, params NodeId[] silent)
    {
        var holders = host.Records.Copy(partition)?.InSync.Select(holder => holder.Id) ?? [];
        NodeId[] able = [.. holders.Append(host.Members.Self).Concat(RankingOf(partition).Select(one => one.Id)).Except(silent)];
        return able.FirstOrDefault(IsStaying, able.FirstOrDefault(IsLive, host.Members.Self));
    }

    /// <summary>The hosts for the second copy of a partition that this host owns, best first.</summary>
    /// <param name="current">The host that has that copy.</param>
    public IEnumerable<Member> PartnersOf(string partition, NodeId current)
    {
        var ranking = RankingOf(partition);
        var others = ranking.Where(one => one.Id != host.Members.Self);

        // It is about to take over, and will then copy to the other home.
        var isNextOwner = PlaceOf(current, ranking) < PlaceOf(host.Members.Self, ranking);
        return isNextOwner ? others.OrderBy(one => one.Id != current) : others;
    }

    /// <summary>A host whose disk hangs counts as down, although it responds.</summary>
    public bool IsLive(NodeId node) =>
        host.Members.Find(node) is { } member && (member.IsLive || node == host.Members.Self) && !host.Auction.IsHung(member);

    public bool IsStaying(NodeId node) => IsLive(node) && !host.Holders.IsStopping(host.Members.Find(node)!);

    /// <summary>Until its first sync has ended, a host is too busy to respond quickly.</summary>
    public bool HasStarted(NodeId node) => host.Members.Find(node) is { Capacity.HasStarted: true };

    /// <summary>
    /// Whether moves between staying hosts should wait. While a host starts, more may be about to, so they would be made in vain.
    /// While one stops, they would take the time that its own moves need.
    /// </summary>
    public bool DelaysBalancing(Instant now) =>
        candidates.Exists(one => !one.Member.Capacity.HasStarted) || (IsAnyStopping && now < host.Holders.ChangedAt + MaxStopTime);

    public bool IsAnyStopping => candidates.Exists(one => host.Holders.IsStopping(one.Member));

    public VoteHandover Votes => votes;

    public ShardController Shards => shards;

    /// <summary>Call it now and then, because nothing signals a change of what the hosts declare.</summary>
    public void ReadDeclarations()
    {
        var current = FindDeclaring();
        if (!current.SetEquals(declaring)) Refresh();
    }

    public void Refresh()
    {
        seenVersion = host.Auction.Version;
        candidates = host.Auction.Candidates("", GroupRules.None).FindAll(one => !one.Member.IsWitness && !host.Auction.IsHung(one.Member));
        declaring = FindDeclaring();
        rankings.Clear();
        Version++;
    }

    /// <summary>The hosts that may run each set's shards. The null set stands for all exclusive instances.</summary>
    HashSet<(string? Set, NodeId Host)> FindDeclaring()
    {
        HashSet<(string? Set, NodeId Host)> found = [.. host.Auction.FindStatefulHosts().Select(node => ((string?)null, node))];
        foreach (var (member, report) in shards.Reports())
            foreach (var (group, bid) in report.Bids)
                if (group.StartsWith(LockNames.Shard, StringComparison.Ordinal) && bid.Tier != BidTier.Rejected)
                    found.Add((group[LockNames.Shard.Length..], member.Id));
        return found;
    }

    GroupBid BidOf(CopyCandidate one, string? set)
    {
        var member = one.Member;
        if (host.Holders.IsStopping(member)) return GroupBid.Best with { Tier = BidTier.Rejected, Penalty = 2 };

        // Other hosts may have no disks, or be where the data must not. While no host declares the code, all are equal.
        if (!declaring.Contains((set, member.Id)) && candidates.Exists(other => declaring.Contains((set, other.Member.Id))))
            return GroupBid.Best with { Tier = BidTier.Rejected, Penalty = one.Bid.Tier == BidTier.BadDisk ? 1 : 0 };

        // A disk is slow for moments, above all while it receives partitions.
        var isOnlySlow = one.Bid.Tier == BidTier.Leaving && !host.Auction.KeepsRestarting(member.Id);
        return isOnlySlow ? GroupBid.Best : one.Bid;
    }

    /// <summary>0 and 1 for the homes, and 2 for any other host.</summary>
    static int PlaceOf(NodeId node, Member[] ranking) =>
        Array.FindIndex(ranking, one => one.Id == node) is >= 0 and < 2 and var place ? place : 2;
}
