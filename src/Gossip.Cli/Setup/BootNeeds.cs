using System.Net;
using Gossip.Node;

namespace Gossip.Cli.Setup;

/// <summary>What a node uses from its start until it has stopped. The package's postinst finds the same for older units.</summary>
/// <param name="Devices">The network devices that have its addresses. Any may be a VPN's.</param>
/// <param name="Paths">Where it writes. Before a disk is mounted there, it would write underneath the mount point.</param>
sealed record BootNeeds(string[] Devices, string[] Paths)
{
    /// <param name="addresses">Those of the machine.</param>
    public static BootNeeds Of(RunFlags flags, IReadOnlyList<LocalAddress> addresses)
    {
        var devices =
            from option in (string[])["--bind", "--advertise"]
            from local in addresses
            where IPEndPoint.TryParse(flags[option] ?? "", out var named) && named.Address.Equals(local.Address)
            where !IPAddress.IsLoopback(local.Address)
            select local.Device;
        // systemd does not follow links when it looks for a path's mounts.
        var paths =
            from given in ((string?[])[flags["--data"], flags["--audit-log"]]).OfType<string>()
            from path in (string[])[given, DataDirectory.RealPath(given)]
            where !path.Any(char.IsControl)
            select path;
        return new BootNeeds([.. devices.Distinct()], [.. paths.Distinct()]);
    }
}
