using System.Net;
using Gossip.Core.Primitives;
using Gossip.Node.Calls;
using Gossip.Node.Traffic;

namespace Gossip.Kubernetes.Proxying;

/// <summary>One address that the API can connect to.</summary>
/// <param name="Pod">The pod at that address, which is reached through its node; null for a host that is dialled directly.</param>
sealed record Backend(string Host, int Port, ObjectName? Pod = null)
{
    /// <summary>Set for a Service that may sleep. Its pod is chosen when a connection is opened.</summary>
    public WakeTarget? Wakes { get; init; }

    /// <inheritdoc cref="Destination.Distance"/>
    public int Distance { get; init; }

    public Destination ToDestination() => IPAddress.TryParse(Host, out var address)
        ? new(new IPEndPoint(address, Port)) { Pod = Pod is { } pod ? new(pod.Namespace, pod.Name) : null, Distance = Distance }
        : new(new DnsEndPoint(Host, Port));
}

/// <summary>A server that the API calls: a webhook, an extension API server, or a pod behind a proxy subresource.</summary>
/// <param name="Backends">Any one will do.</param>
/// <param name="Authority">For the Host header.</param>
/// <param name="Tls">Null for plain HTTP.</param>
sealed record Upstream(IReadOnlyList<Backend> Backends, string Authority, UpstreamTls? Tls, bool PrefersFirst = false);

/// <summary>Why a Service has no backend.</summary>
/// <param name="Reason">As in an APIService's Available condition.</param>
sealed record NoBackend(string Reason, string Message);
