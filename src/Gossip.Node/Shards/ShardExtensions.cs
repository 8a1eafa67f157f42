using System.Diagnostics.CodeAnalysis;
using Gossip.Node;
using Gossip.Node.Shards;

namespace Gossip;

/// <summary>Declares shard sets, and routes HTTP requests to them.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "T cannot be inferred, so no call fits both overloads.")]
public static class ShardExtensions
{
    internal static readonly HttpRequestOptionsKey<string> ShardKey = new("Gossip.ShardKey");

    /// <summary>
    /// Spreads a fixed number of shards evenly over the hosts that declare this name, and runs a delegate for each on its owner. The same
    /// name again replaces the earlier one.
    /// </summary>
    /// <param name="name">A DNS label.</param>
    /// <param name="count">From 1 to 4,096. Changing it changes the shard of most keys, so a set with state rejects that.</param>
    /// <param name="run">As <see cref="IShard.RunAsync"/>.</param>
    public static GossipOptions AddShards(
        this GossipOptions gossip, string name, int count, Func<ShardContext, CancellationToken, Task> run,
        Action<ShardOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(run);
        var options = new ShardOptions();
        configure?.Invoke(options);
        gossip.ShardSets[name] = new ShardSet(name, count, options, run);
        return gossip;
    }

    /// <summary>Spreads a fixed number of shards over the hosts that declare this name, with an instance of a class for each.</summary>
    /// <param name="name">A DNS label.</param>
    /// <param name="count">From 1 to 4,096. Changing it changes the shard of most keys, so a set with state rejects that.</param>
    public static GossipOptions AddShards<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        this GossipOptions gossip, string name, int count, Action<ShardOptions>? configure = null) where T : class, IShard =>
        gossip.AddShards(
            name, count, (shard, stop) => HostApp.CallAsync<T>(shard.Services, handler => handler.RunAsync(shard, stop)), configure);

    /// <summary>
    /// With <c>AddGossipDiscovery</c>, sends the request to the host that owns the key, in the shard set that the URL's host names.
    /// </summary>
    public static HttpRequestMessage WithShardKey(this HttpRequestMessage request, string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        request.Options.Set(ShardKey, key);
        return request;
    }
}
