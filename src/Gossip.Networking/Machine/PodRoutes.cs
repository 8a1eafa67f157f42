using System.Collections.Immutable;
using System.Text;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using static System.FormattableString;

namespace Gossip.Networking.Machine;

/// <summary>What the kernel is to route.</summary>
/// <param name="Home">The first address of this machine's own range; null while it has none.</param>
/// <param name="Claimed">The ranges that nodes hold.</param>
sealed record RouteLayout(NodeAddress Self, Ipv4? Home, ImmutableArray<Ipv4Range> Claimed, ImmutableArray<PeerRoute> Peers)
{
    /// <inheritdoc cref="NetworkStatus.UsesPodAddress"/>
    public bool UsesPodAddress { get; init; }

    public bool IsSameAs(RouteLayout? other) => other is not null && Self == other.Self && Home == other.Home
        && UsesPodAddress == other.UsesPodAddress && Claimed.SequenceEqual(other.Claimed) && Peers.SequenceEqual(other.Peers);
}

/// <summary>Writes the routes to the pods of other machines, and sets up the tunnels that they and the probes need.</summary>
sealed class PodRoutes(SystemTool ip, SystemTool? bridge)
{
    /// <summary>By this number in the kernel's tables (<c>ip route show proto 73</c>) a route is known as ours.</summary>
    public const string Ours = "73";

    /// <summary>The number of the routes that only probes take.</summary>
    public const string ForProbes = "75";

    /// <summary>The number of our unreachable routes.</summary>
    const string Unreachable = "74";

    readonly VxlanTunnel vxlan = new(ip, bridge);

    /// <summary>Makes our routes those of the layout, whatever they were. A tunnel that fails does not hold up the other routes.</summary>
    /// <param name="wireGuard">Null if the machine has none.</param>
    /// <returns>What went wrong; empty when nothing did.</returns>
    public async Task<string> ReplaceAsync(RouteLayout layout, Underlay underlay, WireGuard? wireGuard)
    {
        var viaVxlan = layout.Peers.Where(peer => peer.NeedsVxlan).Select(peer => peer.Address).ToList();
        var usesWireGuard = wireGuard is { IsRequired: true } || layout.Peers.Any(peer => peer.Key.Length > 0);
        var source = layout.UsesPodAddress ? layout.Home : null;
        var vxlanProblem = viaVxlan.Count == 0 ? "" : await vxlan.RaiseAsync(underlay, layout.Self, source, viaVxlan).ConfigureAwait(false);
        var wireGuardProblem = usesWireGuard ? await wireGuard!.ReplaceAsync(layout, underlay).ConfigureAwait(false) : "";
        var peers = layout.Peers
            .Select(peer => vxlanProblem.Length == 0 ? peer : peer with { NeedsVxlan = false })
            .Select(peer => wireGuardProblem.Length == 0 ? peer : peer with { Key = "" });
        var (_, problem) = await ip.RunAsync(["-force", "-batch", "-"], Script(layout, [.. peers], underlay)).ConfigureAwait(false);
        if (viaVxlan.Count == 0) await vxlan.RemoveAsync().ConfigureAwait(false);
        if (!usesWireGuard) await WireGuard.RemoveAsync(ip).ConfigureAwait(false);

        // A tunnel that is only being tried may fail. The path's own report covers that.
        if (vxlanProblem.Length > 0 && layout.Peers.Any(peer => peer.Kind == PathKind.Vxlan)) return vxlanProblem;
        var needsWireGuard = wireGuard is { IsRequired: true } || layout.Peers.Any(peer => peer.Kind >= PathKind.WireGuard);
        return wireGuardProblem.Length > 0 && needsWireGuard ? wireGuardProblem : problem;
    }

    public async Task RemoveAsync()
    {
        foreach (var protocol in (string[])[Unreachable, ForProbes, Ours])
            await ip.RunAsync(["route", "flush", "proto", protocol]).ConfigureAwait(false);
        await vxlan.RemoveAsync().ConfigureAwait(false);
        await WireGuard.RemoveAsync(ip).ConfigureAwait(false);
        WireGuardKey.Delete();
    }

    /// <summary>The destinations whose routes are missing, wrong, or too many.</summary>
    public static List<string> Differences(RouteLayout layout, Underlay underlay)
    {
        var wanted = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var peer in layout.Peers.Where(IsRouted))
            foreach (var range in peer.Ranges)
                wanted[range.ToString()] =
                    peer.Kind switch { PathKind.Route => peer.Address.Host, PathKind.Vxlan => $"{range.First}", _ => WireGuard.Device };
        var present = underlay.RoutesOf(Ours).DistinctBy(route => route.To)
            .ToDictionary(route => route.To, route => route.Gateway.Length > 0 ? route.Gateway : route.Device, StringComparer.Ordinal);
        var differing = wanted.Keys.Union(present.Keys).Where(to => wanted.GetValueOrDefault(to) != present.GetValueOrDefault(to));
        return [.. differing.Order(StringComparer.Ordinal)];
    }

    static bool IsRouted(PeerRoute peer) => peer.Kind switch
    {
        null => false,
        PathKind.Route => true,
        PathKind.Vxlan => peer.NeedsVxlan,
        _ => peer.Key.Length > 0,
    };

    static string Script(RouteLayout layout, List<PeerRoute> peers, Underlay underlay)
    {
        var script = new StringBuilder(MachineLinks.SetPodAddress(underlay, layout.Home));
        var routed = peers.Where(IsRouted).SelectMany(peer => peer.Ranges).ToList();

        // A call to a pod that is gone fails at once, and goes to no router outside. Other machines may have the rest of the pod range.
        // WireGuard's ranges have such a route too, behind their own, or their packets would leave in plain text if the device went.
        var plain = peers.Where(peer => peer.Kind < PathKind.WireGuard && IsRouted(peer)).SelectMany(peer => peer.Ranges);
        var unreachable = layout.Claimed.Except(plain).Select(range => range.ToString()).ToList();
        var blocked = underlay.RoutesOf(Unreachable).Select(route => route.To).ToList();
        foreach (var range in unreachable.Except(blocked))
            script.Append($"route replace unreachable {range} proto {Unreachable} metric 200\n");

        List<string> forProbes = [];
        foreach (var peer in peers)
        {
            foreach (var range in peer.Ranges)
            {
                if (peer.NeedsVxlan)
                    script.Append($"neighbour replace {range.First} lladdr {VxlanTunnel.HardwareOf(peer.Address)} ")
                        .Append($"dev {VxlanTunnel.Device} nud permanent\n");
                if (IsRouted(peer)) script.Append($"route replace {range} {NextHop(peer, range, underlay)} proto {Ours}\n");
            }
            if (peer.TestsRoute) AddForProbes($"{peer.Ranges[0]}", $"via {peer.Address.Host}");
            if (peer.Key.Length > 0) AddForProbes($"{WireGuard.ProbeAddress(peer.Ranges[0].First)}", $"dev {WireGuard.Device}");
        }
        foreach (var old in blocked.Except(unreachable)) script.Append($"route delete unreachable {old} proto {Unreachable}\n");
        foreach (var old in underlay.RoutesOf(Ours).Select(route => route.To).Except(routed.Select(range => range.ToString())))
            script.Append($"route flush exact {old} proto {Ours}\n");
        foreach (var old in underlay.RoutesOf(ForProbes).Select(route => route.To).Except(forProbes))
            script.Append($"route flush exact {old} proto {ForProbes}\n");
        return script.ToString();

        // The metric keeps pods off such a route. A probe takes it by naming its device.
        void AddForProbes(string to, string nextHop)
        {
            forProbes.Add(to);
            script.Append($"route replace {to} {nextHop} proto {ForProbes} metric 100\n");
        }
    }

    static string NextHop(PeerRoute peer, Ipv4Range range, Underlay underlay) => peer.Kind switch
    {
        PathKind.Route when peer.Mtu >= underlay.LinkTo(peer.Address)?.Mtu => $"via {peer.Address.Host}",
        PathKind.Route => Invariant($"via {peer.Address.Host} mtu {peer.Mtu}"),
        PathKind.Vxlan => Invariant($"via {range.First} dev {VxlanTunnel.Device} onlink mtu {peer.Mtu}"),
        _ => Invariant($"dev {WireGuard.Device} mtu {peer.Mtu}"),
    };
}
