using System.Net;
using System.Net.Sockets;
using Gossip.Cli.Client;
using Gossip.Cli.Setup;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Networking.Machine;

namespace Gossip.Cli.Doctor;

/// <summary>Whether the machine's firewall and routes leave room for a node and its pods.</summary>
static class NetworkCheck
{
    const int VxlanPort = 4789, MaxListed = 5;

    /// <summary>What the nodes' own tests of the pod network have found. Both ends report a failure, so one of them is shown.</summary>
    public static IEnumerable<Finding> OfPaths(IReadOnlyList<PathProblemInfo> problems)
    {
        const string Check = "pod paths";
        var pairs = problems.OrderBy(one => !one.Down)
            .DistinctBy(one => string.CompareOrdinal(one.Node, one.Peer) < 0 ? $"{one.Node} {one.Peer}" : $"{one.Peer} {one.Node}")
            .ToList();
        if (pairs.Count == 0) yield return Finding.Ok(Check, "no node reports a failure");
        foreach (var one in pairs.Take(MaxListed))
            yield return new Finding(Check, one.Down ? Severity.Error : Severity.Warning, one.Problem, $"{one.Remedy}.");
        if (pairs.Count > MaxListed)
            yield return Finding.Warning(Check, $"more pairs of nodes with such a problem: {pairs.Count - MaxListed}", "See 'gossip net'.");
    }

    /// <summary>The node or one of its seeds has a public or an IPv6 address.</summary>
    /// <param name="resolve">Returns the addresses of a host name.</param>
    public static async Task<bool> NeedsWireGuardAsync(GossipOptions options, Func<string, Task<IPAddress[]>> resolve)
    {
        var hosts = options.Seeds.Append(options.Advertise ?? options.BindAddress ?? "");
        var addresses = await Task.WhenAll(hosts.Select(text => AddressesOfAsync(text, resolve)));
        return addresses.SelectMany(found => found).Any(IsPublicOrIpv6);
    }

    /// <summary>Returns none for a name that does not resolve in time, which joining reports.</summary>
    public static async Task<IPAddress[]> ResolveAsync(string host)
    {
        try
        {
            return await Dns.GetHostAddressesAsync(host).WaitAsync(TimeSpan.FromSeconds(5));
        }
        catch (Exception failure) when (failure is SocketException or TimeoutException or ArgumentException)
        {
            return [];
        }
    }

    static async Task<IPAddress[]> AddressesOfAsync(string text, Func<string, Task<IPAddress[]>> resolve)
    {
        if (IPEndPoint.TryParse(text, out var at)) return [at.Address];
        if (text.Split(':')[0] is not { Length: > 0 } host) return [];
        var addresses = await resolve(host);
        // Machines on a private network often have IPv6 addresses too, so those count only for a name without any other.
        var ipv4 = Array.FindAll(addresses, address => address.AddressFamily == AddressFamily.InterNetwork);
        return ipv4.Length > 0 ? ipv4 : addresses;
    }

    static bool IsPublicOrIpv6(IPAddress at)
    {
        if (IPAddress.IsLoopback(at) || at.Equals(IPAddress.Any)) return false;
        return Ipv4.TryParse(at.ToString()) is not { } address || NodeAddress.V4(address.Value, 0).IsPublicIpv4();
    }

    public static async Task<IReadOnlyList<Finding>> RunAsync(RunFlags flags, NodeHost.Settings node, bool needsWireGuard, int tunnelPort)
    {
        var (options, routes) = (node.Options, await MachineRoutes.ReadAsync());
        var ranges = ClusterRanges.Choose(
            Ipv4Range.TryParse(options.PodRange ?? ""), Ipv4Range.TryParse(options.ServiceRange ?? ""), [.. routes.Select(one => one.To)]);
        var guess = flags.Has("--join") && options.PodRange is null
            ? " (assuming default ranges; run 'gossip doctor' once joined)"
            : "";

        // A server on the Internet should open neither VXLAN nor its API to everyone.
        var isPublic = Ipv4.TryParse((flags["--advertise"] ?? flags["--bind"])?.Split(':')[0]) is { } address
            && NodeAddress.V4(address.Value, 0).IsPublicIpv4();
        int?[] tcp = [options.Port, isPublic ? null : node.Api.Port, node.Ingress?.Port, node.IngressTls?.Port];
        int[] udp = [options.Port!.Value, needsWireGuard || flags.Has("--encrypt") ? tunnelPort : VxlanPort];
        var firewalls = (await Firewalls.InspectAsync(ranges, tcp.OfType<int>(), udp)).Select(report => report.Problem.Length == 0
            ? Finding.Ok("firewall", $"{report.Name} allows pods and the node's ports")
            : Finding.Error("firewall", report.Problem + guess, report.Command));
        var overlaps = MachineRoutes.Overlaps(ranges, routes).Select(text => Finding.Warning("ranges", text));
        return
        [
            .. firewalls.DefaultIfEmpty(Finding.Ok("firewall", "none that drops by default")),
            .. overlaps.DefaultIfEmpty(Finding.Ok("ranges", $"no route overlaps {ranges.Pods} or {ranges.Services}{guess}")),
        ];
    }
}
