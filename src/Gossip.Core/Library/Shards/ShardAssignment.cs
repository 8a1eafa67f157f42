using Gossip.Core.Groups;
using Gossip.Core.Primitives;

namespace Gossip.Core.Shards;

/// <summary>A live host that declares a shard set, and what it runs of it.</summary>
readonly record struct ShardHost(NodeId Id, HostedShards Set, bool IsLeaving = false, GroupBid Bid = default);

/// <summary>
/// Assigns shards to hosts. Every host gets an equal quota and keeps what it runs up to that quota. The other shards go to the host
/// with room that ranks highest by rendezvous hashing. Carrying out any part of the result does not change the result, so hosts agree
/// on it even while their reports of each other lag. A shard that kept failing goes to a host where it has not, if there is one.
/// </summary>
static class ShardAssignment
{
    /// <summary>The layout that most hosts declare; in a tie the greater count, and then the exclusive one. Null without hosts.</summary>
    public static ShardLayout? ChooseLayout(IEnumerable<ShardHost> hosts) =>
        hosts.Where(host => !host.IsLeaving).CountBy(host => host.Set.Layout)
            .OrderByDescending(votes => (votes.Value, votes.Key.Count, votes.Key.IsExclusive))
            .Select(votes => (ShardLayout?)votes.Key).FirstOrDefault();

    /// <summary>The hosts with the best bid.</summary>
    public static ShardHost[] Winners(ShardHost[] hosts)
    {
        if (hosts.Length == 0) return hosts;
        var best = hosts.Min(host => host.Bid.Order);
        return best.Tier == BidTier.Rejected ? [] : Array.FindAll(hosts, host => host.Bid.Order == best);
    }

    /// <summary>For each shard, the index of its owner. Takes count x hosts steps.</summary>
    /// <param name="hosts">At least one, all of the same layout, in any order.</param>
    public static int[] Assign(ShardHost[] hosts)
    {
        Check.That(Array.TrueForAll(hosts, host => host.Set.Layout == hosts[0].Set.Layout));
        var (count, seed) = (hosts[0].Set.Layout.Count, StableHash.Of(hosts[0].Set.Name));
        ulong[] ranks = [.. hosts.Select(host => StableHash.Mix(seed, host.Id.Value))];
        bool[] hasFailed = [.. Enumerable.Range(0, count).Select(shard => Array.Exists(hosts, host => host.Set.HasFailed(shard)))];
        var room = Quotas(hosts, ranks, hasFailed);
        var owners = new int[count];
        for (var shard = 0; shard < count; shard++) owners[shard] = hasFailed[shard] ? -1 : Take(shard, Runs);

        // A failed shard uses up the quota of a host where it failed, so that host gets no healthy shard in exchange.
        for (var shard = 0; shard < count; shard++)
            if (hasFailed[shard]) owners[shard] = Take(shard, Failed);
        for (var shard = 0; shard < count; shard++)
            if (owners[shard] < 0) owners[shard] = Take(shard, (_, _) => true);
        Check.That(Array.TrueForAll(room, left => left == 0)); // The quotas add up, so every shard has an owner.
        for (var shard = 0; shard < count; shard++)
            if (hasFailed[shard]) owners[shard] = Substitute(shard) ?? owners[shard];
        return owners;

        bool Runs(int host, int shard) => hosts[host].Set.Runs(shard);

        bool Failed(int host, int shard) => hosts[host].Set.HasFailed(shard);

        int? Substitute(int shard) =>
            Best(shard, host => !Failed(host, shard) && Runs(host, shard)) ?? Best(shard, host => !Failed(host, shard));

        int Take(int shard, Func<int, int, bool> qualifies)
        {
            if (Best(shard, host => room[host] != 0 && qualifies(host, shard)) is not { } best) return -1;
            room[best]--;
            return best;
        }

        int? Best(int shard, Func<int, bool> qualifies)
        {
            int? best = null;
            var bestScore = 0UL;
            for (var host = 0; host < hosts.Length; host++)
            {
                if (!qualifies(host)) continue;
                var score = StableHash.Mix(ranks[host], (ulong)shard);
                if (best is null || score > bestScore) (best, bestScore) = (host, score);
            }
            return best;
        }
    }

    /// <summary>The remainder goes first to hosts that already run more than the equal share, so that it causes no move.</summary>
    static int[] Quotas(ShardHost[] hosts, ulong[] ranks, bool[] hasFailed)
    {
        var (share, remainder) = Math.DivRem(hasFailed.Length, hosts.Length);
        var quotas = new int[hosts.Length];
        Array.Fill(quotas, share);
        int[] failed = [.. Enumerable.Range(0, hasFailed.Length).Where(shard => hasFailed[shard])];
        var order =
            from host in Enumerable.Range(0, hosts.Length)
            let set = hosts[host].Set
            let healthy = set.Running.Sum(bits => byte.PopCount(bits)) - failed.Count(set.Runs)
            orderby (healthy > share, healthy + failed.Count(set.HasFailed) > share, ranks[host]) descending
            select host;
        foreach (var host in order.Take(remainder)) quotas[host]++;
        return quotas;
    }
}
