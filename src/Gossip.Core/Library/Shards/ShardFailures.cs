namespace Gossip.Core.Shards;

/// <summary>The shards of one set that kept failing on this host. Other hosts run them until that expires.</summary>
/// <remarks>Times are Unix milliseconds, which a test cluster advances when it skips time. A clock step only shifts a retry.</remarks>
sealed class ShardFailures
{
    /// <summary>10 minutes x 2^5: a host that stays broken interrupts its share of the shards about every five hours.</summary>
    const int MaxDoublings = 5;

    const long FirstExpiry = 600_000;

    readonly SortedDictionary<int, long> failedAt = [];
    int doublings = -1;

    public bool IsEmpty => failedAt.Count == 0;

    public bool Contains(int shard) => failedAt.ContainsKey(shard);

    /// <returns>Whether it is new.</returns>
    public bool Add(int shard, long now)
    {
        if (IsEmpty) doublings = Math.Min(doublings + 1, MaxDoublings);
        var isNew = !Contains(shard);
        failedAt[shard] = now;
        return isNew;
    }

    /// <param name="others">A shard that also fails where it runs now does not expire, or it would circle.</param>
    /// <returns>Whether any has expired.</returns>
    public bool Expire(HostedShards[] others, long now)
    {
        var expired = failedAt.Keys.Where(shard => Math.Abs(now - failedAt[shard]) >= FirstExpiry << doublings
            && !Array.Exists(others, other => other.Runs(shard) && other.HasFailed(shard))).ToList();
        foreach (var shard in expired) failedAt.Remove(shard);
        return expired.Count > 0;
    }
}
