using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Core.Ports;
using Gossip.Networking.Rules;

namespace Gossip.Networking.Machine;

/// <summary>An active firewall.</summary>
/// <param name="Problem">What it blocks; empty if nothing that was asked about.</param>
/// <param name="Command">A shell command that allows it.</param>
sealed record FirewallReport(string Name, string Problem, string Command);

/// <summary>
/// The rules that other programs have on this machine, and the commands that let pods through them. In nftables a drop in any table is
/// final, whatever ours accepts. It changes nothing.
/// </summary>
sealed partial class Firewalls
{
    readonly List<Chain> chains = [];
    readonly SortedDictionary<string, NftTable> tables = new(StringComparer.Ordinal);
    string iptables = "";

    /// <summary>A base chain for incoming or forwarded IPv4 packets.</summary>
    /// <param name="Table">Its family and table, such as <c>inet filter</c>.</param>
    sealed record Chain(string Table, string Name, bool IsInput, bool DropsByDefault);

    /// <summary>Changes whenever the rules do.</summary>
    public string Text => iptables + string.Concat(tables.Values.Select(table => table.Fingerprint));

    /// <summary>Whether any rule or policy drops or rejects packets.</summary>
    public bool MayBlock => Blocking().IsMatch(iptables) || tables.Values.Any(table => table.MayBlock);

    /// <summary>Its chains have the policy accept and end in a reject. The second name is that of its iptables backend.</summary>
    bool HasFirewalld => Firewalld is not null || iptables.Contains("-N INPUT_ZONES", StringComparison.Ordinal);

    /// <summary>Null with its iptables backend.</summary>
    NftTable? Firewalld => tables.GetValueOrDefault("inet firewalld");

    /// <summary>Chains that neither iptables nor firewalld manages.</summary>
    IEnumerable<Chain> Plain => chains.Where(chain => chain.Table != "inet firewalld" && (chain.Table != "ip filter" || iptables == ""));

    public static async Task<Firewalls> ReadAsync()
    {
        var found = new Firewalls();
        if (SystemTool.Find("iptables") is { } iptables) (found.iptables, _) = await iptables.RunAsync(["-w", "-S"]).ConfigureAwait(false);
        if (SystemTool.Find("nft") is not { } nft) return found;
        var (json, problem) = await nft.RunAsync(["-j", "list", "chains"]).ConfigureAwait(false);
        if (problem.Length > 0) return found;
        foreach (var chain in JsonNode.Parse(json)!["nftables"]!.AsArray().Select(entry => entry!["chain"]).OfType<JsonNode>())
        {
            var (family, table, hook) = ((string?)chain["family"], (string)chain["table"]!, (string?)chain["hook"]);
            if (family is not ("ip" or "inet") || hook is not ("input" or "forward") || table is "gossip" or "gossip-forwarding") continue;
            found.chains.Add(new Chain($"{family} {table}", (string)chain["name"]!, hook == "input", (string?)chain["policy"] == "drop"));
            if (!found.tables.ContainsKey($"{family} {table}"))
                found.tables[$"{family} {table}"] = await NftTable.ReadAsync(nft, family, table).ConfigureAwait(false);
        }
        return found;
    }

    /// <summary>Judges each active firewall by its rules alone, for a machine where no node runs yet. It needs root.</summary>
    public static async Task<IReadOnlyList<FirewallReport>> InspectAsync(
        ClusterRanges ranges, IEnumerable<int> tcpPorts, IEnumerable<int> udpPorts) => [.. (await ReadAsync().ConfigureAwait(false))
        .Inspect(ranges, [.. tcpPorts.Select(port => (port, "tcp")), .. udpPorts.Select(port => (port, "udp"))])];

    public IEnumerable<FirewallReport> Inspect(ClusterRanges ranges, IReadOnlyList<(int Number, string Protocol)> ports)
    {
        // The node's own iptables rules take pods through ufw.
        if (iptables.Contains("-N ufw-user-input", StringComparison.Ordinal)
            && iptables.Contains("-P INPUT DROP", StringComparison.Ordinal))
            yield return Report("ufw", false, Closed(table: null), closed => closed.Select(port => $"ufw allow {port}"));
        if (HasFirewalld)
        {
            var blocksPods = !FirewalldNames(ranges);
            yield return Report("firewalld", blocksPods, Closed(Firewalld), closed =>
            [
                .. closed.Select(port => $"firewall-cmd --permanent --add-port={port}"),
                blocksPods ? FirewalldCommand(ranges) : "firewall-cmd --reload",
            ]);
        }
        foreach (var chain in Plain.Where(chain => chain.DropsByDefault))
        {
            var blocksPods = chain.IsInput ? !tables[chain.Table].TestsMark(RuleSet.Allowed) : !tables[chain.Table].Names(ranges.Pods);
            yield return Report(NameOf([chain]), blocksPods, chain.IsInput ? Closed(tables[chain.Table]) : [], closed =>
            [
                .. closed.Select(port => port.Split('/')).Select(port => Nft([$"{Insert(chain)} {port[1]} dport {port[0]} accept"])),
                .. blocksPods ? [Nft(RulesFor(chain, ranges))] : Array.Empty<string>(),
            ]);
        }

        string[] Closed(NftTable? table) =>
        [
            .. ports.Where(port => !(table?.Accepts(port.Number, port.Protocol) ?? IptablesAccepts(port.Number, port.Protocol)))
                .Select(port => FormattableString.Invariant($"{port.Number}/{port.Protocol}")),
        ];
    }

    /// <summary>Names what most likely blocks pods, with the command that allows them.</summary>
    /// <param name="input">Pods do not reach this machine.</param>
    /// <param name="forward">Pods do not reach each other.</param>
    public (string Name, string Command) Blame(ClusterRanges ranges, bool input, bool forward)
    {
        if (HasFirewalld && !FirewalldNames(ranges))
            return ("firewalld", FirewalldCommand(ranges));
        var suspects = Plain.Where(chain => (chain.IsInput ? input : forward) && tables[chain.Table].MayBlock).ToList();
        if (suspects.Count > 0) return (NameOf(suspects), Nft(suspects.SelectMany(chain => RulesFor(chain, ranges))));
        string[] rules =
        [
            .. input ? [$"INPUT -s {ranges.Pods} -d {ranges.Resolver}"] : Array.Empty<string>(),
            .. forward ? [$"FORWARD -s {ranges.Pods}", $"FORWARD -d {ranges.Pods}"] : Array.Empty<string>(),
        ];
        return ("the firewall", string.Join(" && ", rules.Select(rule => $"iptables -I {rule} -j ACCEPT")));
    }

    bool FirewalldNames(ClusterRanges ranges) =>
        Firewalld?.Names(ranges.Pods) ?? iptables.Contains(ranges.Pods.ToString(), StringComparison.Ordinal);

    /// <summary>The zone accepts what pods send. The policy accepts what other machines send to them.</summary>
    static string FirewalldCommand(ClusterRanges ranges) =>
        "firewall-cmd --permanent --new-zone=gossip; firewall-cmd --permanent --new-policy=to-gossip; "
        + "firewall-cmd --permanent --zone=gossip --set-target=ACCEPT && "
        + $"firewall-cmd --permanent --zone=gossip --add-source={ranges.Pods} && "
        + "firewall-cmd --permanent --policy=to-gossip --add-ingress-zone=ANY && "
        + "firewall-cmd --permanent --policy=to-gossip --add-egress-zone=gossip && "
        + "firewall-cmd --permanent --policy=to-gossip --set-target=ACCEPT && firewall-cmd --reload";

    static FirewallReport Report(string name, bool blocksPods, string[] closed, Func<string[], IEnumerable<string>> commands)
    {
        string[] blocked = blocksPods ? ["pod traffic", .. closed] : closed;
        return blocked.Length == 0
            ? new FirewallReport(name, "", "")
            : new FirewallReport(name, $"{name} blocks {string.Join(", ", blocked)}", string.Join("; ", commands(closed)));
    }

    static string NameOf(IEnumerable<Chain> those) =>
        $"the firewall's chain {string.Join(" or ", those.Select(chain => $"'{chain.Table} {chain.Name}'"))}";

    static string Insert(Chain chain) => $"insert rule {chain.Table} {chain.Name}";

    static string[] RulesFor(Chain chain, ClusterRanges ranges) => chain.IsInput
        ? [$"{Insert(chain)} meta mark and 0x{RuleSet.Allowed:x} != 0 accept"]
        : [$"{Insert(chain)} ip saddr {ranges.Pods} accept", $"{Insert(chain)} ip daddr {ranges.Pods} accept"];

    static string Nft(IEnumerable<string> rules) => $"nft '{string.Join("; ", rules).Replace("'", "'\\''", StringComparison.Ordinal)}'";

    /// <summary>Whether a rule accepts the port, alone, in a list or in a range. iptables prints only text.</summary>
    bool IptablesAccepts(int port, string protocol) => iptables.Split('\n')
        .Where(rule => rule.Contains($"-p {protocol} ", StringComparison.Ordinal))
        .Where(rule => rule.Contains("accept", StringComparison.OrdinalIgnoreCase)) // also ufw's limit, which jumps to a chain of that name
        .SelectMany(rule => Ports().Match(rule).Groups[1].Value.Split(','))
        .Select(span => span.Split(':'))
        .Any(ends => int.TryParse(ends[0], out var first) && int.TryParse(ends[^1], out var last) && first <= port && port <= last);

    [GeneratedRegex(@" (DROP|REJECT)\b")]
    private static partial Regex Blocking();

    [GeneratedRegex(@"(?<!! )--dports? ([\d,:]+)")]
    private static partial Regex Ports();
}
