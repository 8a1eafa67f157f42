using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Core.Floating;

/// <summary>The response is <see cref="AddressesListed"/>.</summary>
sealed record ListAddresses : DisklessRequest;

/// <summary>
/// Follows the input StopRequested. The response is <see cref="AddressesListed"/>, once other nodes have this one's addresses, or have had
/// the time to take them.
/// </summary>
sealed record HandOverAddresses : DisklessRequest;

/// <summary>The floating addresses that are in use.</summary>
sealed record AddressesListed(ImmutableArray<AddressStatus> Addresses) : Reply;

/// <param name="Holder">Empty while no node holds it.</param>
/// <param name="Problem">What this node knows to be wrong; empty for nothing.</param>
readonly record struct AddressStatus(Ipv4 Address, string Holder, string Problem)
{
    /// <summary>This node holds it, and has just been cordoned.</summary>
    public bool IsAboutToMove { get; init; }
}
