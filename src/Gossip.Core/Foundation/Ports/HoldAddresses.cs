using System.Collections.Immutable;
using Gossip.Core.Primitives;

namespace Gossip.Core.Ports;

/// <summary>
/// The floating addresses that are in use. The event loop repeats this twice a second, and each one renews those that this node holds, so
/// they disappear from a machine whose node is dead or stuck. The network responds with <see cref="AddressesChecked"/>.
/// </summary>
/// <param name="Own">The node's own address, whose interface takes an address that is on no subnet of the machine.</param>
sealed record HoldAddresses(ImmutableArray<AddressOrder> Addresses, Ipv4? Own) : HostEvent;

/// <param name="Takeover">Zero unless this node holds it. It changes whenever the network must be told where the address is.</param>
readonly record struct AddressOrder(Ipv4 Address, ulong Takeover)
{
    /// <summary>The holder's claim, to be appended to its ARP announcements.</summary>
    public ReadOnlyMemory<byte> Tag { get; init; }

    /// <summary>A node that is cut off may hold it too, so every renewal must be announced.</summary>
    public bool IsContested { get; init; }
}

/// <summary>Some machine has announced a floating address by ARP, on the interface that is for that address.</summary>
/// <param name="Tag">The bytes that followed the ARP packet.</param>
sealed record AddressOverheard(Ipv4 Address, ReadOnlyMemory<byte> Tag) : PodReport;

/// <summary>What the machine can do about each address of the last <see cref="HoldAddresses"/>.</summary>
sealed record AddressesChecked(ImmutableArray<AddressCheck> Addresses) : PodReport;

/// <param name="Obstacle">Why the machine cannot hold it; empty if it can.</param>
/// <param name="Failure">What went wrong when it last took the address; empty if nothing did.</param>
readonly record struct AddressCheck(Ipv4 Address, string Obstacle, string Failure = "");
