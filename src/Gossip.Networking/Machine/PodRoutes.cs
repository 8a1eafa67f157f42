using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Node;

namespace Gossip.Networking.Machine;

/// <summary>
/// Routes to the pods of other machines: encrypted where both machines do that, else plain ones to a machine on a link of ours, others
/// through a VXLAN tunnel (RFC 7348). Nobody learns or asks there: the hardware address of each end follows from the machine's IP address,
/// and the kernel is told it.
/// </summary>
/// <param name="encrypted">Null where this machine does not.</param>
sealed class PodRoutes(SystemTool ip, SystemTool? bridge, WireGuard? encrypted)
{
    /// <summary>Of Ethernet, where a machine has its address on no device, as behind a NAT.</summary>
    const int UsualMtu = 1500;

    /// <summary>What a packet grows by in the VXLAN tunnel: 20 bytes of IPv4, 8 of UDP, 8 of VXLAN, 14 of Ethernet.</summary>
    const int TunnelOverhead = 50;

    const string Tunnel = "gsp-vxlan";
    const int TunnelId = 7373;

    /// <summary>VXLAN's own.</summary>
    public const int TunnelPort = 4789;

    /// <summary>By this number in the kernel's tables (<c>ip route show proto 73</c>) a route is known as ours.</summary>
    public const string Ours = "73";

    /// <summary>The number of our unreachable routes. After a rollback, 0.1.0 would fail on them under the other.</summary>
    const string Unreachable = "74";

    /// <summary>Makes our routes those of the plan, whatever they were.</summary>
    /// <param name="self">This machine's address.</param>
    /// <returns>What went wrong; empty when nothing did.</returns>
    public async Task<string> ReplaceAsync(NetworkPlan plan, Ipv4 self)
    {
        var (routes, home, links) = (plan.Routes, plan.Home, Links());
        var far = routes.Where(route => route.Key.Length == 0 && !links.Any(link => link.Contains(route.Via))).ToList();
        var mtu = far.Count > 0 || encrypted is not null ? await MtuAsync(self).ConfigureAwait(false) : UsualMtu;
        var problem = far.Count > 0 ? await RaiseTunnelAsync().ConfigureAwait(false) : "";
        if (problem.Length > 0) return problem;
        if (encrypted is not null)
            problem = await encrypted.ReplaceAsync(
                [.. routes.Where(route => route.Key.Length > 0)], home, mtu - WireGuard.Overhead).ConfigureAwait(false);
        if (problem.Length > 0) return problem;
        var script = new StringBuilder(await UnreachableAsync(plan).ConfigureAwait(false));
        foreach (var old in (await PresentAsync().ConfigureAwait(false)).Keys)
            if (!routes.Any(route => route.To.ToString() == old)) script.Append($"route delete {old} proto {Ours}\n");
        foreach (var route in routes)
            if (route.Key.Length > 0) script.Append($"route replace {route.To} dev {WireGuard.Device} proto {Ours}\n");
            else if (!far.Contains(route)) script.Append($"route replace {route.To} via {route.Via} proto {Ours}\n");
            else
                script.Append($"neighbour replace {route.To.First} lladdr {HardwareOf(route.Via)} dev {Tunnel} nud permanent\n")
                    .Append($"route replace {route.To} via {route.To.First} dev {Tunnel} onlink proto {Ours}\n");
        (_, problem) = await ip.RunAsync(["-batch", "-"], script.ToString()).ConfigureAwait(false);
        if (encrypted is null) await WireGuard.RemoveAsync(ip).ConfigureAwait(false); // of the node's earlier life
        return problem;

        async Task<string> RaiseTunnelAsync()
        {
            if (bridge is null) return "'bridge' is not installed (package iproute2)";
            var (present, _) = await ip.RunAsync(["link", "show", Tunnel]).ConfigureAwait(false);
            var steps = new StringBuilder();
            if (!present.Contains(HardwareOf(self), StringComparison.Ordinal)) // none, or one of the machine's earlier address
                steps.Append(present.Length > 0 ? $"link delete {Tunnel}\n" : "").Append($"link add {Tunnel} address {HardwareOf(self)} ")
                    .Append(CultureInfo.InvariantCulture, $"type vxlan id {TunnelId} dstport {TunnelPort} local {self} nolearning\n");
            steps.Append(CultureInfo.InvariantCulture, $"link set {Tunnel} mtu {mtu - TunnelOverhead} up\n");
            if (await ip.RunAsync(["-batch", "-"], steps.ToString()).ConfigureAwait(false) is (_, { Length: > 0 } refused)) return refused;
            await File.WriteAllTextAsync($"/proc/sys/net/ipv4/conf/{Tunnel}/forwarding", "1").ConfigureAwait(false);
            var ends = string.Concat(far.Select(route => $"fdb replace {HardwareOf(route.Via)} dev {Tunnel} dst {route.Via}\n"));
            return (await bridge.RunAsync(["-batch", "-"], ends).ConfigureAwait(false)).Problem;
        }
    }

    /// <summary>
    /// A call to a pod that is gone fails at once, and goes to no router outside. This covers only the ranges that nodes hold, because
    /// other machines may have addresses in the rest of the pod range.
    /// </summary>
    async Task<string> UnreachableAsync(NetworkPlan plan)
    {
        var wanted = plan.Claimed.Except(plan.Routes.Select(route => route.To)).Select(range => range.ToString()).ToList();
        var present = await PresentAsync(Unreachable).ConfigureAwait(false);
        return string.Concat(present.Keys.Except(wanted).Select(old => $"route delete unreachable {old} proto {Unreachable}\n")
            .Concat(wanted.Except(present.Keys).Select(range => $"route replace unreachable {range} proto {Unreachable} metric 1\n")));
    }

    public async Task RemoveAsync()
    {
        await ip.RunAsync(["route", "flush", "proto", Unreachable]).ConfigureAwait(false);
        await ip.RunAsync(["route", "flush", "proto", Ours]).ConfigureAwait(false);
        if (Directory.Exists($"/proc/sys/net/ipv4/conf/{Tunnel}")) await ip.RunAsync(["link", "delete", Tunnel]).ConfigureAwait(false);
        await WireGuard.RemoveAsync(ip).ConfigureAwait(false);
    }

    /// <summary>How long packets may be on the device by which other machines reach this one, bytes.</summary>
    async Task<int> MtuAsync(Ipv4 self)
    {
        var (json, _) = await ip.RunAsync(["-j", "address", "show", "to", $"{self}/32"]).ConfigureAwait(false);
        if (json.Length == 0) return UsualMtu;
        using var read = JsonDocument.Parse(json);
        // Devices without that address are listed as empty objects.
        return read.RootElement.EnumerateArray().Select(device => device.TryGetProperty("mtu", out var mtu) ? mtu.GetInt32() : 0)
            .FirstOrDefault(mtu => mtu > 0, UsualMtu);
    }

    /// <summary>Which of the machine's routes are others than these: those too many as well as those that lack.</summary>
    public async Task<ImmutableArray<string>> DifferAsync(ImmutableArray<PodRoute> routes)
    {
        var links = Links();
        var wanted = routes.ToDictionary(route => route.To.ToString(), route =>
            route.Key.Length > 0 ? WireGuard.Device
            : (links.Any(link => link.Contains(route.Via)) ? route.Via : route.To.First).ToString(), StringComparer.Ordinal);
        var present = await PresentAsync().ConfigureAwait(false);
        return
        [
            .. wanted.Keys.Union(present.Keys).Where(to => wanted.GetValueOrDefault(to) != present.GetValueOrDefault(to))
                .Order(StringComparer.Ordinal),
        ];
    }

    /// <summary>By where our routes lead to, their next hop; a device where it is that.</summary>
    async Task<Dictionary<string, string>> PresentAsync(string protocol = Ours)
    {
        var (json, _) = await ip.RunAsync(["-j", "route", "show", "proto", protocol]).ConfigureAwait(false);
        var present = new Dictionary<string, string>(StringComparer.Ordinal);
        if (json.Length == 0) return present;
        using var read = JsonDocument.Parse(json);
        foreach (var route in read.RootElement.EnumerateArray())
            present[route.GetProperty("dst").GetString()!] =
                route.TryGetProperty("gateway", out var next) || route.TryGetProperty("dev", out next) ? next.GetString()! : "";
        return present;
    }

    /// <summary>The networks that this machine is on itself.</summary>
    static List<Ipv4Range> Links()
    {
        var links = new List<Ipv4Range>();
        foreach (var one in NetworkDevices.All().SelectMany(device => device.GetIPProperties().UnicastAddresses))
        {
            if (one.PrefixLength == 32 || IPAddress.IsLoopback(one.Address)) continue;
            if (Ipv4.TryParse(one.Address.ToString()) is not { } address) continue;
            links.Add(Ipv4Range.Around(address, one.PrefixLength));
        }
        return links;
    }

    /// <summary>An address that no vendor has: the second bit of its first byte is set.</summary>
    static string HardwareOf(Ipv4 machine) => FormattableString.Invariant(
        $"02:47:{machine.Value >> 24:x2}:{machine.Value >> 16 & 255:x2}:{machine.Value >> 8 & 255:x2}:{machine.Value & 255:x2}");
}
