using Gossip.Cli.Setup;

namespace Gossip.Cli.Doctor;

/// <summary>Whether systemd may stop the VPN that has the node's address before the node has handed over its volumes.</summary>
static class VpnCheck
{
    /// <param name="root">Of the file system.</param>
    public static IEnumerable<Finding> Run(BootNeeds needs, string root = "/") =>
        from device in needs.Devices
        where File.Exists(Path.Combine(root, "sys/class/net", device, "tun_flags")) // Such a device ends with its program.
        where !IsInUnit(device, root) && !HasOwnOrder(root)
        select Finding.Warning(
            "shutdown", $"the node's address is on {device}. If that VPN stops first, replicated volumes lose the pods' last writes",
            "Run 'systemctl edit gossip', and add After= with the VPN's service to [Unit].");

    static bool IsInUnit(string device, string root) =>
        device.StartsWith("tailscale", StringComparison.Ordinal) || File.Exists(Path.Combine(root, "etc/wireguard", $"{device}.conf"));

    /// <summary>Which service makes a device cannot be told, so any order that the user added counts.</summary>
    static bool HasOwnOrder(string root)
    {
        try
        {
            return Directory.EnumerateFiles(Path.Join(root, $"{BootService.SystemdPath}.d"), "*.conf")
                .Any(file => File.ReadLines(file).Any(line => line.TrimStart().StartsWith("After", StringComparison.Ordinal)));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
