using System.Collections.Concurrent;

namespace Gossip.ServiceDiscovery;

/// <summary>The endpoints that Gossip has reported. Old ones stay, because a request may still be on its way. Thread-safe.</summary>
sealed class ResolvedEndpoints
{
    readonly ConcurrentDictionary<(string Host, int Port), bool> known = [];

    public void Add(string address)
    {
        if (Uri.TryCreate(address, UriKind.Absolute, out var url)) known.TryAdd((url.Host, url.Port), true);
    }

    public bool Contains(Uri? url) => url is { IsAbsoluteUri: true } && known.ContainsKey((url.Host, url.Port));
}
