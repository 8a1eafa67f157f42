using Microsoft.Extensions.Primitives;
using Microsoft.Extensions.ServiceDiscovery;

namespace Gossip.ServiceDiscovery;

/// <summary>Reports the endpoints of one query, and when they change. The framework makes one call at a time.</summary>
sealed class EndpointProvider(GossipNode node, ServiceEndpointQuery query, EndpointLookup lookup, ResolvedEndpoints resolved)
    : IServiceEndpointProvider, IHostNameFeature
{
    CancellationTokenSource? watching;

    public string HostName => query.ServiceName;

    public async ValueTask PopulateAsync(IServiceEndpointBuilder endpoints, CancellationToken cancellationToken)
    {
        watching?.Cancel();
        if (endpoints.Endpoints.Count > 0) return;
        var found = await lookup.FindAsync(cancellationToken).ConfigureAwait(false);
        // Without an exception, the pass-through provider would send the request to whoever has this name in DNS.
        if (found is [])
            throw new HttpRequestException(HttpRequestError.ConnectionError,
                $"No replica of {HostName} is ready for {query}. If one runs, check the port, the endpoint name and AllowedSchemes.");
        foreach (var address in found ?? [])
        {
            if (!ServiceEndpoint.TryParse(address, out var endpoint)) throw new FormatException($"'{address}' is not an endpoint.");
            endpoint.Features.Set<IServiceEndpointProvider>(this);
            endpoint.Features.Set<IHostNameFeature>(this); // for the Host header, and so for TLS
            endpoints.Endpoints.Add(endpoint);
            resolved.Add(address);
        }
        var changed = new CancellationTokenSource();
        endpoints.AddChangeToken(new CancellationChangeToken(changed.Token));
        watching = new CancellationTokenSource();
        _ = WatchAsync(found, changed, watching.Token);
    }

    public ValueTask DisposeAsync()
    {
        watching?.Cancel();
        return default;
    }

    public override string ToString() => "Gossip";

    async Task WatchAsync(string[]? reported, CancellationTokenSource changed, CancellationToken stop)
    {
        try
        {
            await node.StartedAsync(stop).ConfigureAwait(false);
            var version = 0UL;
            string[]? found;
            do
            {
                version = (await node.ChangesSinceAsync(version, stop).ConfigureAwait(false)).Version;
                found = await lookup.FindAsync(stop).ConfigureAwait(false);
            }
            while (found is null ? reported is null : reported is not null && found.SequenceEqual(reported));
            await changed.CancelAsync().ConfigureAwait(false);
        }
        catch (Exception error) when (error is OperationCanceledException or InvalidOperationException)
        {
            // The result was replaced, or the node has stopped and it is the best that there is.
        }
    }
}
