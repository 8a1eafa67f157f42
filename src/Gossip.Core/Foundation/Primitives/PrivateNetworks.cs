namespace Gossip.Core.Primitives;

/// <summary>What an address tells of its network.</summary>
static class PrivateNetworks
{
    /// <summary>Private networks, carrier-grade NAT and VPNs such as Tailscale, loopback, link-local and benchmarking.</summary>
    static readonly Ipv4Range[] Ranges =
    [
        new(new Ipv4(0x0A00_0000), 8), new(new Ipv4(0xAC10_0000), 12), new(new Ipv4(0xC0A8_0000), 16), new(new Ipv4(0x6440_0000), 10),
        new(new Ipv4(0x7F00_0000), 8), new(new Ipv4(0xA9FE_0000), 16), new(new Ipv4(0xC612_0000), 15),
    ];

    public static bool IsPublicIpv4(this NodeAddress address) =>
        address.IsV4 && !Array.Exists(Ranges, range => range.Contains(new Ipv4((uint)address.Low)));

    /// <summary>Whether both are in one /24, or /64 with IPv6. A cheap guess: two homes may use the same private network.</summary>
    public static bool SharesNetworkWith(this NodeAddress address, NodeAddress other) =>
        address.High == other.High && address.IsV4 == other.IsV4 && (!address.IsV4 || address.Low >> 8 == other.Low >> 8);
}
