namespace Gossip;

/// <summary>How service discovery resolves the names of the cluster.</summary>
public sealed class GossipServiceEndpointOptions
{
    /// <summary>
    /// The ports for URLs without one, by scheme or endpoint name. With <c>Ports["http"] = 8080</c>, <c>https+http://mailer</c> leads to
    /// HTTP on port 8080. A Service's own named ports come first.
    /// </summary>
    public IDictionary<string, int> Ports { get; } = new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase);
}
