using System.Net.NetworkInformation;

namespace Gossip.Node;

/// <summary>
/// The machine's network interfaces, for their names, states and gateways. <see cref="MachineAddresses"/> has their addresses.
/// </summary>
static class NetworkDevices
{
    const int MaxAttempts = 10;

    public static NetworkInterface[] All() => All(NetworkInterface.GetAllNetworkInterfaces);

    /// <summary>Zero for a device without IP.</summary>
    public static int IndexOf(NetworkInterface device) =>
        device.Supports(NetworkInterfaceComponent.IPv4) ? device.GetIPProperties().GetIPv4Properties().Index
        : device.Supports(NetworkInterfaceComponent.IPv6) ? device.GetIPProperties().GetIPv6Properties().Index
        : 0;

    internal static NetworkInterface[] All(Func<NetworkInterface[]> list)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return list();
            }
            catch (ArgumentException) when (attempt < MaxAttempts)
            {
                // On Linux, .NET can read an invalid address if an interface comes or goes meanwhile. Every pod has one.
            }
        }
    }
}
