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
readonly record struct AddressOrder(Ipv4 Address, ulong Takeover);

/// <summary>What the machine can do about each address of the last <see cref="HoldAddresses"/>.</summary>
sealed record AddressesChecked(ImmutableArray<AddressCheck> Addresses) : PodReport;

/// <param name="Obstacle">Why the machine cannot hold it; empty if it can.</param>
/// <param name="Failure">What went wrong when it last took the address; empty if nothing did.</param>
readonly record struct AddressCheck(Ipv4 Address, string Obstacle, string Failure = "");
