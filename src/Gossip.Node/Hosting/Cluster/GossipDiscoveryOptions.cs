namespace Gossip;

/// <summary>Options of <c>AddGossipDiscovery</c>.</summary>
public sealed class GossipDiscoveryOptions
{
    internal static readonly TimeSpan DefaultConnectTimeout = TimeSpan.FromSeconds(1);

    /// <summary>How long a replica has to accept a connection before the next one is tried: above zero, and at most a minute.</summary>
    public TimeSpan ConnectTimeout
    {
        get;
        set => field = value > TimeSpan.Zero && value <= TimeSpan.FromMinutes(1)
            ? value
            : throw new ArgumentOutOfRangeException(nameof(ConnectTimeout), value, "Must be above zero, and at most a minute.");
    } = DefaultConnectTimeout;

    /// <summary>
    /// Returns a request's shard key, or null if it has none. A request with a key goes to the key's owner in the shard set that the
    /// URL's host names, or to the key's instance of that name. <see cref="ShardExtensions.WithShardKey"/> takes precedence.
    /// </summary>
    public Func<HttpRequestMessage, string?>? ShardKey { get; set; }
}
