using System.Net;
using System.Text.Json.Nodes;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Node;
using Gossip.Node.Transport;

namespace Gossip.Networking.Machine;

sealed record NetworkDevice(string Name, int Index, int Mtu, List<DeviceAddress> Addresses);

/// <param name="Protocol">Who made it, as a number.</param>
/// <param name="Gateway">Empty for none.</param>
sealed record KernelRoute(string To, string Protocol, string Gateway, string Device);

/// <summary>The machine's devices and IPv4 routes at one moment.</summary>
sealed class Underlay(List<NetworkDevice> devices, List<KernelRoute> routes)
{
    /// <summary>Of Ethernet, for a machine whose advertised address is on none of its devices.</summary>
    const int UsualMtu = 1500;

    /// <summary>VPNs replace the default route with a few wide ones, such as 0.0.0.0/1. Those name no network.</summary>
    const int MinBits = 8;

    readonly List<(Ipv4Range Network, NetworkDevice Device)> links =
    [
        .. from device in devices
           where !MachineLinks.IsOurs(device.Name)
           from own in device.Addresses
           where own.PrefixLength < 32 && !IPAddress.IsLoopback(own.Address)
           let address = Ipv4.TryParse(own.Address.ToString())
           where address is not null
           select (Ipv4Range.Around(address.Value, own.PrefixLength), device),
    ];

    readonly List<Ipv4Range> adjacent =
    [
        .. from route in routes
           where route is { Gateway: "", Device.Length: > 0 } && !MachineLinks.IsOurs(route.Device)
           let range = Ipv4Range.TryParse(route.To.Contains('/') ? route.To : $"{route.To}/32")
           where range is { Bits: >= MinBits }
           select range.Value,
    ];

    readonly ILookup<string, string> podRoutes =
        routes.Where(route => route.Protocol == PodRoutes.Ours).ToLookup(route => route.To, route => route.Device, StringComparer.Ordinal);

    /// <exception cref="IOException">The kernel cannot be asked.</exception>
    public static async Task<Underlay> ReadAsync(SystemTool ip)
    {
        var (json, problem) = await ip.RunAsync(["-N", "-j", "-batch", "-"], "link show\nroute show\n").ConfigureAwait(false);
        if (problem.Length > 0) throw new IOException(problem);
        var lists = json.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonNode.Parse(line)!.AsArray()).ToList();
        var addresses = MachineAddresses.All();
        return new Underlay(
            [.. lists[0].Where(device => device!["ifname"] is not null).Select(device => ParseDevice(device!, addresses))],
            [.. lists.Skip(1).SelectMany(list => list).Select(route => ParseRoute(route!))]);
    }

    public IEnumerable<NetworkDevice> Devices => devices;

    public NetworkDevice? Find(string device) => devices.Find(one => one.Name == device);

    public IEnumerable<KernelRoute> RoutesOf(string protocol) => routes.Where(route => route.Protocol == protocol);

    public bool Has(NodeAddress address) => DeviceWith(address) is not null;

    public int MtuAt(NodeAddress own) => DeviceWith(own)?.Mtu ?? UsualMtu;

    /// <summary>The device on whose network the address is; null for none.</summary>
    public NetworkDevice? LinkTo(NodeAddress peer) =>
        peer.IsV4 ? links.Find(link => link.Network.Contains(new Ipv4((uint)peer.Low))).Device : null;

    public PeerLocation Locate(PodPeer peer) => new(Has(peer.Address) ? 0 : Math.Min(LinkTo(peer.Address)?.Mtu ?? 0, ProbeSizes.Max))
    {
        IsAdjacent = peer.Address.IsV4 && adjacent.Exists(range => range.Contains(new Ipv4((uint)peer.Address.Low))),
        RoutedBy = podRoutes[peer.Ranges[0].ToString()].FirstOrDefault() switch
        {
            null or WireGuard.Device => null,
            VxlanTunnel.Device => PathKind.Vxlan,
            _ => PathKind.Route,
        },
    };

    NetworkDevice? DeviceWith(NodeAddress address)
    {
        var wanted = address.ToIPAddress();
        return devices.Find(device => device.Addresses.Exists(own => own.Address.Equals(wanted)));
    }

    static NetworkDevice ParseDevice(JsonNode device, List<DeviceAddress> addresses)
    {
        var index = (int)device["ifindex"]!;
        return new((string)device["ifname"]!, index, (int?)device["mtu"] ?? UsualMtu, addresses.FindAll(one => one.Device == index));
    }

    static KernelRoute ParseRoute(JsonNode route) => new(
        (string?)route["dst"] ?? "", (string?)route["protocol"] ?? "", (string?)route["gateway"] ?? (route["via"] is null ? "" : "via"),
        (string?)route["dev"] ?? "");
}
