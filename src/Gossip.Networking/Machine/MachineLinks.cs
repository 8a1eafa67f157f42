using System.Net;
using System.Net.NetworkInformation;
using Gossip.Core.Network;
using Gossip.Core.Primitives;

namespace Gossip.Networking.Machine;

/// <summary>
/// Devices and switches of the kernel that the network needs: the device <c>gossip0</c> has the address at which names are answered, and
/// packets from other machines may go on to pods. All that it makes carries its name, and is replaced, never added.
/// </summary>
sealed class MachineLinks(SystemTool ip, SystemTool? iptables, Ipv4 self)
{
    public const string Device = "gossip0";
    const string Mark = "gossip pods";

    /// <returns>What went wrong; empty when nothing did.</returns>
    public async Task<string> RaiseAsync()
    {
        if (!Directory.Exists($"/proc/sys/net/ipv4/conf/{Device}"))
        {
            var (_, missing) = await ip.RunAsync(["link", "add", Device, "type", "bridge"]).ConfigureAwait(false);
            if (missing.Length > 0 && !missing.Contains("File exists", StringComparison.Ordinal)) return missing;
        }
        var (_, problem) = await ip.RunAsync(["-batch", "-"], $"""
            address replace {AddressPlan.Resolver}/32 dev {Device}
            link set {Device} up

            """).ConfigureAwait(false);
        if (problem.Length > 0) return problem;
        if (Uplink() is { } uplink) await File.WriteAllTextAsync($"/proc/sys/net/ipv4/conf/{uplink}/forwarding", "1").ConfigureAwait(false);
        return await OpenAsync().ConfigureAwait(false);
    }

    /// <summary>
    /// A Docker Engine, like some firewalls, drops what is to be forwarded and names none of its own addresses. Pods of this cluster are
    /// let through, in front of whatever else is there.
    /// </summary>
    async Task<string> OpenAsync()
    {
        if (iptables is null) return "";
        foreach (var rule in Rules())
        {
            var (_, absent) = await iptables.RunAsync(["-w", "-C", "FORWARD", .. rule]).ConfigureAwait(false);
            if (absent.Length == 0) continue;
            var (_, problem) = await iptables.RunAsync(["-w", "-I", "FORWARD", .. rule]).ConfigureAwait(false);
            if (problem.Length > 0) return problem;
        }
        return "";
    }

    /// <summary>
    /// Containers of one engine talk over its bridge. Where there are NetworkPolicies these packets go through the rules for forwarded ones
    /// too; the kernel's module for it may be missing where there is no engine.
    /// </summary>
    public static async Task JudgeBridgesAsync()
    {
        const string Switch = "/proc/sys/net/bridge/bridge-nf-call-iptables";
        if (!File.Exists(Switch) && SystemTool.Find("modprobe") is { } modprobe)
            await modprobe.RunAsync(["br_netfilter"]).ConfigureAwait(false);
        if (File.Exists(Switch)) await File.WriteAllTextAsync(Switch, "1").ConfigureAwait(false);
    }

    public async Task RemoveAsync()
    {
        await ip.RunAsync(["link", "delete", Device]).ConfigureAwait(false);
        if (iptables is null) return;
        foreach (var rule in Rules()) await iptables.RunAsync(["-w", "-D", "FORWARD", .. rule]).ConfigureAwait(false);
    }

    static IEnumerable<string[]> Rules() =>
        from way in (string[])["-s", "-d"]
        select (string[])[way, AddressPlan.Pods.ToString(), "-m", "comment", "--comment", Mark, "-j", "ACCEPT"];

    /// <summary>The device by which other machines reach this one; null when the node is on loopback only.</summary>
    string? Uplink()
    {
        var address = IPAddress.Parse(self.ToString());
        return IPAddress.IsLoopback(address)
            ? null
            : NetworkInterface.GetAllNetworkInterfaces()
                .FirstOrDefault(device => device.GetIPProperties().UnicastAddresses.Any(one => one.Address.Equals(address)))?.Name;
    }
}
