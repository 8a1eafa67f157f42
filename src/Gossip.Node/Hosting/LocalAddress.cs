using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Gossip.Node;

/// <summary>An address of this machine, and whether its device has a default route.</summary>
sealed record LocalAddress(string Device, IPAddress Address, bool HasGateway)
{
    /// <summary>Devices of Services, pods, containers and virtual machines, whose addresses mean nothing to other machines.</summary>
    static readonly string[] InternalDevices =
    [
        "gossip0", "gsp", "docker", "br-", "podman", "cni", "virbr", "lxcbr", "lxdbr", "incusbr", "kube-", "nodelocaldns", "flannel",
        "cali", "vxlan.calico", "tunl0", "cilium_",
    ];

    /// <summary>It was added beside its device's own address, or has a short lifetime, as a floating address does.</summary>
    public bool IsAdded { get; init; }

    /// <summary>A /32 that is no lease. It is floating, unless the machine has nothing else.</summary>
    public bool IsSingle { get; init; }

    /// <summary>Its device is down, or is the loopback device, where load balancers put the addresses of Services.</summary>
    public bool IsUnreachable { get; init; }

    public override string ToString() => $"{Address} ({Device})";

    public static List<LocalAddress> All()
    {
        var addresses = MachineAddresses.All();
        var devices = NetworkDevices.All().OrderBy(device => device.Name, StringComparer.Ordinal);
        return [.. devices.SelectMany(device => Of(device, addresses))];
    }

    /// <summary>
    /// The addresses that a node may take, the best first. IPv4 comes first, because the pod network needs it; then the device with the
    /// default route, whatever its name.
    /// </summary>
    public static IReadOnlyList<LocalAddress> Rank(IEnumerable<LocalAddress> all) =>
    [
        .. from one in all
           where !IPAddress.IsLoopback(one.Address) && !one.Address.IsIPv6LinkLocal && one.Address.GetAddressBytes() is not [169, 254, _, _]
           where one is { IsAdded: false, IsUnreachable: false }
           where one.HasGateway || !InternalDevices.Any(prefix => one.Device.StartsWith(prefix, StringComparison.Ordinal))
           orderby one.Address.AddressFamily == AddressFamily.InterNetwork descending, one.HasGateway descending,
               one.IsSingle && !one.HasGateway
           select one,
    ];

    static IEnumerable<LocalAddress> Of(NetworkInterface device, List<DeviceAddress> addresses)
    {
        var properties = device.GetIPProperties();
        var index = NetworkDevices.IndexOf(device);
        foreach (var family in addresses.Where(one => one.Device == index).GroupBy(one => one.Address.AddressFamily))
        {
            var gateways = properties.GatewayAddresses.Select(via => via.Address).Where(via => via.AddressFamily == family.Key).ToArray();
            // In some clouds a /32 is the device's own address, and a subnet beside it does not lead to the gateway.
            var hasOwn = family.Any(one => one switch
            {
                { IsTransient: true } => false,
                { IsLeased: true } => true,
                { IsSingle: true } => false,
                _ => one.Address.GetAddressBytes() is not [169, 254, _, _]
                    && (gateways.Length == 0 || gateways.Any(via => IsOnLink(via, one))),
            });
            foreach (var one in family)
                yield return new LocalAddress(device.Name, one.Address, gateways.Length > 0)
                {
                    IsAdded = one is { IsTransient: true } or { IsSecondary: true, IsLeased: false }
                        || hasOwn && one is { IsSingle: true, IsLeased: false },
                    IsSingle = one is { IsSingle: true, IsLeased: false },
                    IsUnreachable = device.NetworkInterfaceType == NetworkInterfaceType.Loopback
                        || device.OperationalStatus is not (OperationalStatus.Up or OperationalStatus.Unknown),
                };
        }
    }

    static bool IsOnLink(IPAddress gateway, DeviceAddress own) =>
        gateway.Equals(IPAddress.Any) || new IPNetwork(own.Address, own.PrefixLength).Contains(gateway);
}
