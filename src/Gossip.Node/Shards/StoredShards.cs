using Gossip.Core.Shards;

namespace Gossip.Node.Shards;

/// <summary>Infers the count of state that was stored without one, from the shards that have some and from its keys.</summary>
sealed class StoredShards
{
    const int KeysPerShard = 32;

    /// <summary>Keys that have nothing to do with their shards fit a count by chance once in a million sets.</summary>
    const double MinBits = 20;

    /// <summary>The parts of a key that may be what the app routes by, as the tenant is in "balance/acme".</summary>
    static readonly Func<string, string>[] Parts =
    [
        key => key,
        key => key.Split('/', ':')[0],
        key => key.Split('/', ':').ElementAtOrDefault(1) ?? key,
        key => key.Split('/', ':')[^1],
    ];

    readonly List<(string Key, int Shard)> samples = [];

    /// <summary>The least count that has all shards with state; 0 if there is no state.</summary>
    public int MinCount { get; private set; }

    /// <summary>A shard that has state, or may have.</summary>
    public void AddUnread(int shard) => MinCount = Math.Max(MinCount, shard + 1);

    public void Add(int shard, IReadOnlyList<string> keys)
    {
        if (keys.Count == 0) return;
        AddUnread(shard);
        var step = Math.Max(1, keys.Count / KeysPerShard);
        for (var i = 0; i < keys.Count; i += step) samples.Add((keys[i], shard));
    }

    /// <summary>The declared count, unless the state shows that it was written under another.</summary>
    public ShardCount Infer(int declared)
    {
        foreach (var part in Parts)
        {
            // A key that several shards have, such as "offset", is not one that is routed by.
            var keys = samples.GroupBy(sample => part(sample.Key), sample => sample.Shard).Where(key => key.Distinct().Count() == 1)
                .Select(key => (key.Key, Shard: key.First())).ToArray();
            bool Fits(int count) => count >= MinCount && keys.Length * Math.Log2(count) >= MinBits
                && keys.All(one => ShardContext.IndexOf(one.Key, count) == one.Shard);
            if (Fits(declared)) return new ShardCount(declared);
            if (Enumerable.Range(1, ShardLayout.MaxCount).FirstOrDefault(Fits) is > 0 and var fitting) return new ShardCount(fitting);
        }
        return declared >= MinCount ? new ShardCount(declared) : new ShardCount(MinCount, IsExact: false);
    }
}
