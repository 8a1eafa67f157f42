using System.Collections.Immutable;
using Gossip.Core.Primitives;

namespace Gossip.Core.Ports;

/// <summary>What the driver found out about the seeds that it was given; it looks again for as long as the node is alone.</summary>
/// <param name="Addresses">Every address that their names stand for now.</param>
/// <param name="Trouble">Why none of them answers, for people; empty while that is not known.</param>
/// <param name="HasUnresolved">Some seed's name does not resolve.</param>
sealed record SeedReport(ImmutableArray<NodeAddress> Addresses, string Trouble, bool HasUnresolved = false)
{
    /// <summary>The addresses of each seed that names hosts of this cluster. Null if the seeds cannot say who the hosts are.</summary>
    public ImmutableArray<ImmutableArray<NodeAddress>>? Listed { get; init; }
}
