using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Ports;

/// <summary>In which direction a pod is isolated.</summary>
enum Traffic : byte
{
    /// <summary>Of connections that others open to it.</summary>
    Ingress,

    /// <summary>Of connections that it opens.</summary>
    Egress,
}

/// <summary>
/// Pods of this machine that nobody reaches, or that reach nobody, but for what a passage lets through. Their machine itself always does.
/// </summary>
/// <param name="Policies">Whose say it is, for people: <c>default/deny-all, default/web</c>.</param>
/// <param name="Pods">In order.</param>
sealed record IsolatedPods(Traffic Way, string Policies, ImmutableArray<Ipv4> Pods, ImmutableArray<Passage> Passages)
{
    /// <summary>They cannot call their machine either. It can still call them, as its probes do.</summary>
    public bool IsOffline { get; init; }

    /// <inheritdoc/>
    public bool Equals(IsolatedPods? other) => other is not null && Way == other.Way && Policies == other.Policies
        && IsOffline == other.IsOffline
        && Pods.AsSpan().SequenceEqual(other.Pods.AsSpan()) && Passages.AsSpan().SequenceEqual(other.Passages.AsSpan());

    /// <inheritdoc/>
    public override int GetHashCode() => (int)StableHash.Of(Policies);
}

/// <summary>Connections that are let through.</summary>
/// <param name="Peers">The addresses of the other side, rising and apart.</param>
/// <param name="Protocol">Null for all, also those without ports.</param>
/// <param name="Ports">To which they may go, rising and apart.</param>
sealed record Passage(ImmutableArray<Interval> Peers, PortProtocol? Protocol, ImmutableArray<Interval> Ports)
{
    /// <summary>Every port there is.</summary>
    public static readonly Interval AnyPort = new(0, ushort.MaxValue);

    public bool Has(Ipv4 peer) => Peers.Any(peers => peers.Contains(peer.Value));

    /// <inheritdoc/>
    public bool Equals(Passage? other) => other is not null && Protocol == other.Protocol
        && Peers.AsSpan().SequenceEqual(other.Peers.AsSpan()) && Ports.AsSpan().SequenceEqual(other.Ports.AsSpan());

    /// <inheritdoc/>
    public override int GetHashCode() => Peers.Length ^ Ports.Length << 16;
}
