using System.Net.NetworkInformation;

namespace Gossip.Node;

/// <summary>The machine's network interfaces.</summary>
static class NetworkDevices
{
    const int MaxAttempts = 10;

    public static NetworkInterface[] All() => All(NetworkInterface.GetAllNetworkInterfaces);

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
