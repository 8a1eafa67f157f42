using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Ports;

/// <summary>A host port of this machine to which NetworkPolicies apply.</summary>
/// <param name="HostIp">As in the manifest; null for all addresses.</param>
/// <param name="Callers">Those that the pod's ingress rules admit; null for all.</param>
/// <param name="Denied">Pods of this machine whose egress rules do not lead to the pod.</param>
sealed record GuardedPort(
    string? HostIp, PortProtocol Protocol, ushort Port, ImmutableArray<Interval>? Callers, ImmutableArray<Interval> Denied)
{
    /// <inheritdoc/>
    public bool Equals(GuardedPort? other) => other is not null
        && (HostIp, Protocol, Port, Callers.HasValue) == (other.HostIp, other.Protocol, other.Port, other.Callers.HasValue)
        && (Callers ?? []).AsSpan().SequenceEqual((other.Callers ?? []).AsSpan()) && Denied.AsSpan().SequenceEqual(other.Denied.AsSpan());

    /// <inheritdoc/>
    public override int GetHashCode() => Port;
}

/// <summary>This machine's own TCP connections to these pods and ports get the Ingress's source address.</summary>
sealed record IngressCalls(ImmutableArray<Interval> Pods, Interval Ports, Ipv4 Source)
{
    /// <inheritdoc/>
    public bool Equals(IngressCalls? other) =>
        other is not null && (Ports, Source) == (other.Ports, other.Source) && Pods.AsSpan().SequenceEqual(other.Pods.AsSpan());

    /// <inheritdoc/>
    public override int GetHashCode() => (int)Ports.First;
}
