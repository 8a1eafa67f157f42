using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Gossip.Cli.Setup;

/// <summary>An address of this machine, and whether its device has a default route.</summary>
sealed record LocalAddress(string Device, IPAddress Address, bool HasGateway)
{
    public override string ToString() => $"{Address} ({Device})";
}

/// <summary>Picks the address at which other machines reach this one.</summary>
static class AddressPicker
{
    /// <summary>Devices of pods, containers and virtual machines, whose addresses mean nothing to other machines.</summary>
    static readonly string[] InternalDevices = ["gossip0", "gsp", "docker", "br-", "podman", "cni", "virbr", "lxcbr", "lxdbr"];

    /// <summary>The usable addresses of this machine, the best first.</summary>
    public static IReadOnlyList<LocalAddress> Candidates() => Rank(
        from device in NetworkInterface.GetAllNetworkInterfaces()
        where device.OperationalStatus is OperationalStatus.Up or OperationalStatus.Unknown
        let properties = device.GetIPProperties()
        from own in properties.UnicastAddresses
        select new LocalAddress(device.Name, own.Address, properties.GatewayAddresses.Count > 0));

    /// <summary>IPv4 comes first, because the pod network needs it; then the device with the default route.</summary>
    public static IReadOnlyList<LocalAddress> Rank(IEnumerable<LocalAddress> all) =>
    [
        .. from one in all
           where !IPAddress.IsLoopback(one.Address) && !one.Address.IsIPv6LinkLocal && one.Address.GetAddressBytes() is not [169, 254, _, _]
           where !InternalDevices.Any(prefix => one.Device.StartsWith(prefix, StringComparison.Ordinal))
           orderby one.Address.AddressFamily == AddressFamily.InterNetwork descending, one.HasGateway descending
           select one,
    ];

    /// <summary>The source address of the route to a peer; null without a route. Connecting a UDP socket sends nothing.</summary>
    public static IPAddress? Toward(IPEndPoint peer)
    {
        try
        {
            using var socket = new Socket(peer.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(peer);
            return ((IPEndPoint)socket.LocalEndPoint!).Address;
        }
        catch (SocketException)
        {
            return null;
        }
    }
}
