using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Networking.Machine;

/// <summary>
/// Encrypted ways to the pods of other machines (WireGuard): by the kernel, or by the program <c>wireguard-go</c> where it has none.
/// A machine is known by its key, and is answered where it was last heard: so one side of a way may be behind a NAT, and may move.
/// </summary>
sealed class WireGuard
{
    public const string Device = "gsp-wg";

    /// <summary>See <see cref="ProbeAddress"/>. It is part of a block that is reserved, and used on no network.</summary>
    public static readonly Ipv4Range ProbeAddresses = new(new Ipv4(0xF000_0000), 9);

    /// <summary>For when another program has the tunnel's port.</summary>
    const ushort SparePort = NetworkStatus.DefaultPort + 1;

    const int DefaultMtu = 1440;

    readonly SystemTool ip;
    readonly SystemTool wg;
    readonly WireGuardKey key;
    readonly WireGuardPeers peers = new();
    bool hasPort, leavesVpnPort;

    WireGuard(SystemTool ip, SystemTool wg, WireGuardKey key)
    {
        this.ip = ip;
        this.wg = wg;
        this.key = key;
    }

    /// <summary>This machine's public key.</summary>
    public string Key => key.Public;

    public ushort Port { get; private set; } = NetworkStatus.DefaultPort;

    /// <summary>The node has <c>--encrypt</c>.</summary>
    public bool IsRequired { get; private set; }

    /// <summary>Why the device could not be made when it was last tried; empty if it could.</summary>
    public string Problem { get; private set; } = "";

    public static bool IsThere => MachineLinks.Exists(Device);

    /// <summary>
    /// While a relay carries a peer's range, WireGuard takes that range's packets from the relay only. So the direct path is tested
    /// between two other addresses, which follow from the ranges.
    /// </summary>
    public static Ipv4 ProbeAddress(Ipv4 podAddress) => ProbeAddresses[podAddress.Value >> (32 - AddressPlan.PodRangeBits)];

    public static Ipv4 PodAddress(Ipv4 probeAddress) =>
        new((probeAddress.Value - ProbeAddresses.First.Value) << (32 - AddressPlan.PodRangeBits));

    /// <summary>Makes the device, so that a node only promises what its machine can do.</summary>
    /// <returns>What is missing; empty when nothing is.</returns>
    public static async Task<(WireGuard? Tunnel, string Problem)> OpenAsync(SystemTool ip)
    {
        var (tunnel, problem) = await LoadAsync(ip).ConfigureAwait(false);
        if (tunnel is null) return (null, problem);
        tunnel.IsRequired = true;
        problem = await tunnel.MakeAsync().ConfigureAwait(false);
        return problem.Length > 0 ? (null, problem) : (tunnel, "");
    }

    /// <summary>Reads or generates the key. The device is made when a peer needs it.</summary>
    /// <returns>What is missing; empty when nothing is.</returns>
    public static async Task<(WireGuard? Tunnel, string Problem)> LoadAsync(SystemTool ip)
    {
        if (SystemTool.Find("wg") is not { } wg) return (null, "'wg' is not installed (package wireguard-tools)");
        var (key, problem) = await WireGuardKey.LoadAsync(wg).ConfigureAwait(false);
        return (key is null ? null : new WireGuard(ip, wg, key), problem);
    }

    public async Task<string> MakeAsync()
    {
        if (IsThere) return Problem = "";
        var (_, refused) = await ip.RunAsync(["link", "add", Device, "type", "wireguard"]).ConfigureAwait(false);
        if (refused.Length == 0 || refused.Contains("File exists", StringComparison.Ordinal)) return Problem = "";
        if (SystemTool.Find("wireguard-go") is not { } program)
            return Problem = $"the kernel has no WireGuard ({refused}), and 'wireguard-go' is not installed";
        return Problem = (await program.RunAsync([Device]).ConfigureAwait(false)).Problem;
    }

    /// <summary>Goes on with the port that the node had before its restart, unless a pod needs it.</summary>
    public void ChoosePort(PathPlan plan)
    {
        if (!hasPort && plan.Stored is { } stored)
        {
            Port = stored.Port;
            hasPort = true;
        }
        leavesVpnPort |= plan.NeedsVpnPort;
        if (!MayUse(Port)) Port = NetworkStatus.DefaultPort;
    }

    bool MayUse(ushort port) => port != NetworkStatus.VpnPort || !leavesVpnPort;

    /// <summary>Makes the other ends these, whatever they were. Who is there already keeps its open session.</summary>
    /// <returns>What went wrong; empty when nothing did.</returns>
    public async Task<string> ReplaceAsync(RouteLayout layout, Underlay underlay)
    {
        var present = IsThere ? underlay.Find(Device) : null;
        if (await MakeAsync().ConfigureAwait(false) is { Length: > 0 } missing) return missing;
        var (dump, problem) = await wg.RunAsync(["show", Device, "dump"]).ConfigureAwait(false);
        if (problem.Length > 0) return problem;
        List<PeerRoute> wanted = [.. layout.Peers.Where(peer => WireGuardKey.IsValid(peer.Key))];
        var words = Since(dump, wanted);
        if (words.Count > 0)
            (_, problem) = await wg.RunAsync(["set", Device, .. words], key.Secret).ConfigureAwait(false);
        if (problem.Length > 0) return problem;
        var addresses = MachineLinks.SetAddresses(present, Device, layout.Home is { } home ? [home, ProbeAddress(home)] : []);
        var mtu = wanted.Select(peer => peer.TunnelMtu).DefaultIfEmpty(DefaultMtu).Max();
        (_, problem) = await ip.RunAsync(
            ["-batch", "-"], FormattableString.Invariant($"{addresses}link set {Device} mtu {mtu} up\n")).ConfigureAwait(false);
        if (problem.Length > 0) return problem;
        await MachineLinks.OpenTunnelAsync(Device).ConfigureAwait(false);
        return "";
    }

    /// <summary>By key, where each peer's packets came from last, or where they were told to go.</summary>
    public async Task<Dictionary<string, IPEndPoint>> EndpointsAsync()
    {
        var (list, _) = await wg.RunAsync(["show", Device, "endpoints"]).ConfigureAwait(false);
        var endpoints = new Dictionary<string, IPEndPoint>(StringComparer.Ordinal);
        foreach (var line in Lines(list))
            if (line is [var key, var text] && IPEndPoint.TryParse(text, out var endpoint)) endpoints[key] = endpoint;
        return endpoints;
    }

    /// <summary>What <c>wg set</c> is to be told.</summary>
    /// <param name="dump">Of <c>wg show … dump</c>: a line for the device, then one for each other end.</param>
    List<string> Since(string dump, List<PeerRoute> wanted)
    {
        var lines = Lines(dump);
        var words = new List<string>();
        var held = lines is [[_, _, var port, ..], ..] ? ushort.Parse(port, CultureInfo.InvariantCulture) : default;
        var isSetUp = lines is [[var secret, ..], ..] && secret == key.Secret;
        if (isSetUp && MayUse(held)) Port = held;
        else
        {
            ushort[] candidates = [Port, NetworkStatus.DefaultPort, SparePort];
            // If all are taken, wg reports that.
            Port = candidates.FirstOrDefault(candidate => candidate == held || IsFree(candidate), NetworkStatus.DefaultPort);
            words.AddRange(["listen-port", Port.ToString(CultureInfo.InvariantCulture), "private-key", "/dev/stdin"]);
        }
        hasPort = true;
        words.AddRange(peers.Changes(lines.Skip(1), wanted));
        return words;
    }

    static bool IsFree(ushort port)
    {
        try
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            socket.Bind(new IPEndPoint(IPAddress.Any, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    static string[][] Lines(string text) => [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split('\t'))];

    /// <summary>Takes the device away, where there is one; <c>wireguard-go</c> ends with it.</summary>
    public static async Task RemoveAsync(SystemTool ip)
    {
        if (IsThere) await ip.RunAsync(["link", "delete", Device]).ConfigureAwait(false);
    }
}
