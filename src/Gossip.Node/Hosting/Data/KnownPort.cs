using System.Net;
using Gossip.Node.Transport;

namespace Gossip.Node;

/// <summary>Whether other machines look for this host at one port. A second process of its app is then likely its successor.</summary>
static class KnownPort
{
    public static async Task<bool> IsNeededAsync(GossipOptions options, CancellationToken cancel)
    {
        if (options.Port is { } port) return port > 0;
        var seeds = await StartSeeds.ResolveAsync(options, cancel).ConfigureAwait(false);
        var elsewhere = seeds.Addresses.Select(address => address.ToIPAddress()).Where(address => !IPAddress.IsLoopback(address));
        return elsewhere.Any(address => !MachineFacts.HasAddress(address));
    }
}
