using System.Net.NetworkInformation;
using System.Net.Sockets;
using Gossip.Core.Primitives;
using Gossip.Node;

namespace Gossip.Networking.Floating;

/// <summary>One IPv4 address of a network interface.</summary>
sealed record Uplink(string Name, int Index, byte[] Hardware, bool IsUp, Ipv4 Address, Ipv4Range Subnet, Ipv4[] Gateways)
{
    public static List<Uplink> All() => Of(MachineAddresses.All());

    static List<Uplink> Of(List<DeviceAddress> addresses) =>
    [
        .. from device in NetworkDevices.All()
           where device.NetworkInterfaceType != NetworkInterfaceType.Loopback && device.Supports(NetworkInterfaceComponent.IPv4)
           where !device.Name.StartsWith("gsp-", StringComparison.Ordinal) // there is one for each pod
           let properties = device.GetIPProperties()
           from unicast in addresses
           where unicast.Device == properties.GetIPv4Properties().Index && unicast.Address.AddressFamily == AddressFamily.InterNetwork
           let address = Ipv4.TryParse(unicast.Address.ToString())!.Value
           select new Uplink(
               device.Name, unicast.Device, device.GetPhysicalAddress().GetAddressBytes(),
               device.OperationalStatus is OperationalStatus.Up or OperationalStatus.Unknown, address,
               Ipv4Range.Around(address, unicast.PrefixLength),
               [.. properties.GatewayAddresses.Select(via => Ipv4.TryParse(via.Address.ToString())).OfType<Ipv4>()]),
    ];

    /// <summary>The interface for a floating address, or why there is none.</summary>
    /// <param name="fallback">An address whose interface serves if none is on the subnet; null if none does.</param>
    public static (Uplink? Link, string Obstacle) For(Ipv4 address, List<Uplink> all, Ipv4? fallback)
    {
        var onSubnet = all.FindAll(link => link.Subnet.Bits < 32 && link.Subnet.Contains(address));
        if (onSubnet.Find(link => link.Address == address) is { } owner)
            return (null, $"{owner.Name} has it as a fixed address: remove it there, or from the pool");
        if (all.Exists(link => link.Gateways.Contains(address))) return (null, "it is this machine's gateway: remove it from the pool");
        if (onSubnet.Select(link => link.Subnet).Any(net => net.Bits < 31 && (address == net.First || address == net[net.Size - 1])))
            return (null, "it is the first or last address of its subnet: remove it from the pool");
        var best = onSubnet.OrderByDescending(link => link.IsUp).ThenByDescending(link => link.Subnet.Bits).FirstOrDefault()
            ?? all.Find(link => link.Address == fallback);
        return best is null ? (null, "it has no interface on that subnet. Use an address of the machines' network, or --takeover-command")
            : best.IsUp ? (best, "")
            : (null, $"{best.Name} is down");
    }
}
