using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Networking.Rules;

namespace Gossip.Networking.Machine;

/// <summary>
/// Devices and switches of the kernel that the network needs: the device <c>gossip0</c> has the address at which names are answered, and
/// packets from other machines may go on to pods. All that it makes carries its name, and is replaced, never added.
/// </summary>
sealed class MachineLinks(SystemTool ip, SystemTool? iptables)
{
    public const string Device = "gossip0";
    const string Port = "gossip0-port", Peer = "gossip0-peer";
    const string Mark = "gossip pods";

    static readonly string[] AcceptMarked =
        ["-m", "mark", "--mark", $"0x{RuleSet.Allowed:x}/0x{RuleSet.Allowed:x}", "-m", "comment", "--comment", Mark, "-j", "ACCEPT"];

    /// <summary>Whether Gossip made the device: for a pod, an engine's bridge, a tunnel or DNS.</summary>
    public static bool IsOurs(string device) => device == Device || device.StartsWith("gsp", StringComparison.Ordinal);

    public static bool Exists(string device) => Directory.Exists($"/proc/sys/net/ipv4/conf/{device}");

    /// <summary>Lets a tunnel forward, and take a peer's packets while the route back is still another path.</summary>
    public static async Task OpenTunnelAsync(string device)
    {
        await File.WriteAllTextAsync($"/proc/sys/net/ipv4/conf/{device}/forwarding", "1").ConfigureAwait(false);
        await File.WriteAllTextAsync($"/proc/sys/net/ipv4/conf/{device}/rp_filter", "2").ConfigureAwait(false);
    }

    /// <summary>The commands of <c>ip</c> that give a device these IPv4 addresses. The first is the usual source.</summary>
    /// <param name="present">Null if the device is new.</param>
    public static string SetAddresses(NetworkDevice? present, string device, Ipv4[] wanted)
    {
        var held = Ipv4AddressesOf(present);
        var isPrefix = held.SequenceEqual(wanted.Take(held.Count));
        var missing = isPrefix ? wanted.Skip(held.Count) : wanted;
        return (isPrefix ? "" : string.Concat(held.Select(address => $"address delete {address}/32 dev {device}\n")))
            + string.Concat(missing.Select(address => $"address replace {address}/32 dev {device}\n"));
    }

    /// <summary>The commands that give the machine the first address of its pod range, and take away that of an earlier range.</summary>
    public static string SetPodAddress(Underlay underlay, Ipv4? home)
    {
        var held = Ipv4AddressesOf(underlay.Find(Device)).FindAll(address => address.Value % (1u << (32 - AddressPlan.PodRangeBits)) == 0);
        return string.Concat(held.Where(address => address != home).Select(address => $"address delete {address}/32 dev {Device}\n"))
            + (home is { } own && !held.Contains(own) ? $"address replace {own}/32 dev {Device}\n" : "");
    }

    static List<Ipv4> Ipv4AddressesOf(NetworkDevice? device) =>
        [.. (device?.Addresses ?? []).Select(own => Ipv4.TryParse(own.Address.ToString())).OfType<Ipv4>()];

    /// <returns>What went wrong; empty when nothing did.</returns>
    public async Task<string> RaiseAsync(ClusterRanges ranges)
    {
        if (!Directory.Exists($"/proc/sys/net/ipv4/conf/{Device}"))
        {
            var (_, missing) = await ip.RunAsync(["link", "add", Device, "type", "bridge"]).ConfigureAwait(false);
            if (missing.Length > 0 && !missing.Contains("File exists", StringComparison.Ordinal)) return missing;
        }
        // systemd-resolved ignores a device without carrier, and a bridge has one only while a port has. Pods get DNS without it.
        if (!Directory.Exists($"/proc/sys/net/ipv4/conf/{Port}"))
            await ip.RunAsync(["link", "add", Port, "type", "veth", "peer", "name", Peer]).ConfigureAwait(false);
        await ip.RunAsync(["-batch", "-"], $"""
            link set {Port} master {Device} up
            link set {Peer} up

            """).ConfigureAwait(false);
        // Without the route, hostNetwork pods of a machine that has no default route could not call the API's Service.
        var (_, problem) = await ip.RunAsync(["-batch", "-"], $"""
            address replace {ranges.Resolver}/32 dev {Device}
            link set {Device} up
            route replace {ranges.Api}/32 dev {Device} src {ranges.Resolver}

            """).ConfigureAwait(false);
        return problem;
    }

    /// <summary>Removes the DNS address and the API's route of ranges that the cluster no longer has.</summary>
    public async Task ForgetAsync(ClusterRanges ranges)
    {
        await ip.RunAsync(["route", "delete", $"{ranges.Api}/32", "dev", Device]).ConfigureAwait(false);
        await ip.RunAsync(["address", "delete", $"{ranges.Resolver}/32", "dev", Device]).ConfigureAwait(false);
    }

    /// <summary>
    /// Docker drops forwarded packets, and ufw incoming ones too. Rules in front of theirs accept pod traffic, and the incoming packets
    /// that our nftables table has marked.
    /// </summary>
    /// <returns>What went wrong; empty when nothing did.</returns>
    public async Task<string> OpenAsync(ClusterRanges ranges)
    {
        if (iptables is null) return "";
        var present = await ForwardRulesAsync().ConfigureAwait(false);
        (string Way, string Range)[] wanted = [("-s", ranges.Pods.ToString()), ("-d", ranges.Pods.ToString())];
        foreach (var old in present.Except(wanted)) await ChangeAsync("-D", old).ConfigureAwait(false);
        foreach (var rule in wanted.Except(present))
            if (await ChangeAsync("-I", rule).ConfigureAwait(false) is (_, { Length: > 0 } problem)) return problem;
        // A kernel without the mark match rejects this rule. If pods need it, the probe reports that.
        if (await iptables.RunAsync(["-w", "-C", "INPUT", .. AcceptMarked]).ConfigureAwait(false) is (_, { Length: > 0 }))
            await iptables.RunAsync(["-w", "-I", "INPUT", .. AcceptMarked]).ConfigureAwait(false);
        return "";
    }

    /// <summary>A firewall that starts may flush our rules. Tailscale inserts one before them that drops all of 100.64.0.0/10.</summary>
    public async Task RepairAsync(ClusterRanges ranges)
    {
        if (iptables is null) return;
        await OpenAsync(ranges).ConfigureAwait(false);
        var (first, _) = await iptables.RunAsync(["-w", "-S", "INPUT", "1"]).ConfigureAwait(false);
        if (first.Contains(Mark, StringComparison.Ordinal)) return;
        await iptables.RunAsync(["-w", "-D", "INPUT", .. AcceptMarked]).ConfigureAwait(false);
        await iptables.RunAsync(["-w", "-I", "INPUT", .. AcceptMarked]).ConfigureAwait(false);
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
        await ip.RunAsync(["link", "delete", Port]).ConfigureAwait(false);
        if (iptables is null) return;
        foreach (var rule in await ForwardRulesAsync().ConfigureAwait(false)) await ChangeAsync("-D", rule).ConfigureAwait(false);
        await iptables.RunAsync(["-w", "-D", "INPUT", .. AcceptMarked]).ConfigureAwait(false);
    }

    Task<(string Output, string Problem)> ChangeAsync(string verb, (string Way, string Range) rule) =>
        iptables!.RunAsync(["-w", verb, "FORWARD", rule.Way, rule.Range, "-m", "comment", "--comment", Mark, "-j", "ACCEPT"]);

    /// <summary>Ours are listed as <c>-A FORWARD -s 10.48.0.0/12 -m comment ...</c>.</summary>
    async Task<List<(string Way, string Range)>> ForwardRulesAsync()
    {
        var (rules, _) = await iptables!.RunAsync(["-w", "-S", "FORWARD"]).ConfigureAwait(false);
        return
        [
            .. from line in rules.Split('\n')
               where line.Contains($"\"{Mark}\"", StringComparison.Ordinal)
               let words = line.Split(' ')
               select (words[2], words[3]),
        ];
    }
}
