using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Networking.Rules;

/// <summary>
/// The part of nftables' table <c>gossip</c> that follows a plan: a chain for each balancer, which picks a pod, one for pods that are
/// isolated alike, and the elements of the maps that lead there. Pure; what leads from one set to another is a script for <c>nft</c> as
/// long as what differs.
/// </summary>
sealed class RuleSet
{
    /// <summary>The packet's source becomes this machine's address, so that the answer comes back by way of it. As kube-proxy's.</summary>
    public const int Masqueraded = 0x4000;

    /// <summary>Marks the incoming packets that pods depend on, while they pass the machine's firewall.</summary>
    public const int Allowed = 0x1000;

    /// <summary>Reduces an address to the start of its node's range. What no node holds may belong to machines.</summary>
    public static readonly string Mask = $"and {Ipv4Range.Around(new Ipv4(uint.MaxValue), AddressPlan.PodRangeBits).First}";

    const string ToService = "to-", OfPolicy = "by-";

    /// <summary>Chains and the sets of <see cref="Affinity"/> are counted like the elements of sets with these names.</summary>
    const string OfChains = " chains", OfClients = " clients";

    ImmutableArray<Balancer> balancers = [];
    readonly List<Amount> others = [];

    /// <summary>How many parts of the plan want each element, by set, key and value. Balancers share some, such as their pods'.</summary>
    Sums wanted = Sums.Empty;

    /// <summary>The same with one value for each key.</summary>
    SortedChunks<Amount> table = new(Sums.ByGroup);

    /// <summary>The table's fixed part depends on them.</summary>
    public ClusterRanges Ranges { get; private init; }

    /// <summary>By its name, the rules of each chain.</summary>
    public Dictionary<string, string[]> Chains => field ??= In(OfChains).ToDictionary(one => one.Group, one => one.Name.Split('\n'));

    /// <summary>By set or map, each element and where it leads; nowhere for one of a set.</summary>
    public Dictionary<string, Dictionary<string, string>> Elements =>
        field ??= BySet(table).ToDictionary(set => set.Key, set => set.ToDictionary(one => one.Group, one => one.Name));

    /// <summary>The sets of <see cref="Affinity"/>, with their timeouts in seconds. The kernel fills them.</summary>
    public Dictionary<string, int> Clients =>
        field ??= In(OfClients).ToDictionary(one => one.Group, one => int.Parse(one.Name, CultureInfo.InvariantCulture));

    /// <param name="before">What it is like, mostly: only the balancers that differ from those are read.</param>
    /// <param name="dnsServers">The machine's addresses whose port 53 no Service gets.</param>
    /// <param name="tunnelPort">WireGuard's port while it is in use.</param>
    public static RuleSet Of(NetworkPlan plan, RuleSet? before = null, Ipv4[]? dnsServers = null, ushort? tunnelPort = null)
    {
        if (before is null || before.Ranges != plan.Ranges) before = new RuleSet();
        var rules = new RuleSet { Ranges = plan.Ranges, balancers = plan.Balancers };
        rules.AddOthers(plan, dnsServers ?? []);
        if (tunnelPort is { } port) rules.Add("tunnelports", port.ToString(CultureInfo.InvariantCulture));
        var change = BalancerChange.Between(before.balancers, plan.Balancers);
        List<Amount> removed = [.. change.Removed.SelectMany(rules.ElementsOf)], added = [.. change.Added.SelectMany(rules.ElementsOf)];
        if (!rules.others.SequenceEqual(before.others))
        {
            removed.AddRange(before.others);
            added.AddRange(rules.others);
        }
        rules.wanted = before.wanted.With(removed, added);
        rules.table = before.table.With(removed, rules.Choose(removed.Concat(added)));
        return rules;
    }

    /// <summary>The values that these keys have now. Of two Services that name one external address, the first in order has it.</summary>
    IEnumerable<Amount> Choose(IEnumerable<Amount> keys)
    {
        SortedChunks<Amount>? firsts = null;
        foreach (var key in keys)
        {
            var values = wanted.InGroupOf(key).Take(2).ToList();
            if (values is [var only]) yield return only;
            if (values.Count < 2) continue;
            firsts ??= new SortedChunks<Amount>(Sums.ByGroup).With([], balancers.SelectMany(ElementsOf).Concat(others).Reverse());
            yield return firsts.Find(key, Sums.ByGroup)!;
        }
    }

    void AddOthers(NetworkPlan plan, Ipv4[] dnsServers)
    {
        foreach (var address in dnsServers) Add("dnsservers", address.ToString());
        foreach (var address in plan.Floating) Add("floating", address.ToString());
        foreach (var (address, port) in plan.Gossip)
            foreach (var protocol in (string[])["tcp", "udp"])
                if (address is { } at) Add("nodes", string.Create(CultureInfo.InvariantCulture, $"{at} . {protocol} . {port}"));
                else Add("nodeports", string.Create(CultureInfo.InvariantCulture, $"{protocol} . {port}"));
        foreach (var range in plan.Claimed) Add("ranges", range.First.ToString());
        foreach (var machine in plan.Gossip.Select(node => node.Address ?? plan.Self).OfType<Ipv4>()) Add("machines", machine.ToString());
        if (plan.ApiPort is { } api) Add("apiports", string.Create(CultureInfo.InvariantCulture, $"tcp . {api}"));
        foreach (var call in FallbackRules.Admitted(plan)) Add("fallbacks", call);
        foreach (var alike in plan.Isolated)
        {
            var pods = alike.Pods.Select(pod => pod.ToString());
            AddChain(alike.Way == Traffic.Ingress ? "ingress" : "egress", pods, PolicyRules.Of(alike), alike.Policies);
            foreach (var pod in alike.IsOffline ? pods : []) Add("offline", pod);
        }
        foreach (var port in plan.HostPorts.GroupBy(port => (port.Protocol, port.Port)))
        {
            var key = string.Create(CultureInfo.InvariantCulture, $"{port.Key.Protocol.ToString().ToLowerInvariant()} . {port.Key.Port}");
            AddChain("hostports", [key], port.SelectMany(PolicyRules.Of), "host port");
        }
        AddChain("asingress", ["tcp"], plan.IngressCalls.Select(PolicyRules.Of), "Ingress");
    }

    /// <summary>It is named by what it says: one that changes is another, and pods go over to it in one step.</summary>
    void AddChain(string map, IEnumerable<string> keys, IEnumerable<string> rules, string note)
    {
        if (Noted(rules, note) is not { Length: > 0 } noted) return;
        var chain = ChainOf(OfPolicy, noted);
        Add(OfChains, chain, noted);
        foreach (var key in keys) Add(map, key, chain);
    }

    IEnumerable<Amount> ElementsOf(Balancer balancer)
    {
        if (balancer.Protocol == PortProtocol.Sctp) yield break;
        var protocol = balancer.Protocol == PortProtocol.Udp ? "udp" : "tcp";
        var rules = RulesOf(balancer, protocol, Ranges).ToArray();
        var isServed = rules.Length > 0;

        // All sleeping Services have the same rules, and share one chain.
        var name = balancer is { To.IsEmpty: true, Sources: null } ? "sleeping services" : balancer.Name;
        var chain = ChainOf(ToService, name);
        if (isServed) yield return Element(OfChains, chain, Noted(rules, name));

        // A range may cover the ports from which the machine itself calls, and a refusal would hit the responses too.
        foreach (var (address, port) in isServed || balancer.IsForAllPorts || !balancer.KeepsPort ? balancer.At : [])
        {
            var (set, key) = balancer.IsForAllPorts ? (isServed ? "addresses" : "unservedaddresses", $"{address}")
                : address is { } at
                ? (isServed ? "services" : "unserved", string.Create(CultureInfo.InvariantCulture, $"{at} . {protocol} . {port}"))
                : (isServed ? "ports" : "unservedports", string.Create(CultureInfo.InvariantCulture, $"{protocol} . {port}"));
            yield return Element(set, key, isServed ? chain : "");
        }
        // A pod that calls itself by way of a service would not know its own address as a caller's.
        foreach (var backend in balancer.To) yield return Element("loops", $"{backend.Address} . {backend.Address}", "");
        var seconds = balancer.AffinitySeconds.ToString(CultureInfo.InvariantCulture);
        foreach (var pod in balancer.KeepsClients ? balancer.To : [])
            yield return Element(OfClients, Affinity.SetOf(balancer, pod), seconds);
    }

    /// <summary>Whether it follows the plan; other chains are the table's fixed part.</summary>
    public static bool IsPlanned(string chain) =>
        chain.StartsWith(ToService, StringComparison.Ordinal) || chain.StartsWith(OfPolicy, StringComparison.Ordinal);

    static string ChainOf(string kind, string what) => kind + StableHash.Of(what).ToString("x16", CultureInfo.InvariantCulture);

    static Amount Element(string set, string key, string value) => new(set, key, value, 1);

    void Add(string set, string key, string value = "") => others.Add(Element(set, key, value));

    IEnumerable<Amount> In(string set) => table.Range(set, static (one, key) => string.CompareOrdinal(one.Scope, key));

    static IEnumerable<IGrouping<string, Amount>> BySet(IEnumerable<Amount> elements) =>
        elements.Where(one => one.Scope is not (OfChains or OfClients)).GroupBy(one => one.Scope);

    static IEnumerable<string> RulesOf(Balancer balancer, string protocol, ClusterRanges ranges)
    {
        if (balancer is { To.IsEmpty: true, MaySleep: false }) yield break;
        if (balancer.Sources is { } sources) yield return sources.IsEmpty ? "drop" : $"ip saddr != {{ {string.Join(", ", sources)} }} drop";
        if (balancer.To.IsEmpty)
        {
            foreach (var rule in WakeRules.Redirect(ranges)) yield return rule;
            yield break;
        }
        var mark = balancer.ShowsCaller ? "" : FormattableString.Invariant($"meta mark set meta mark or 0x{Masqueraded:x} ");
        var dnat = balancer.KeepsPort ? "dnat ip to" : $"meta l4proto {protocol} dnat ip to";
        if (balancer.KeepsClients)
            foreach (var rule in Affinity.RulesOf(balancer, mark + dnat)) yield return rule;
        var near = balancer.ShowsCaller ? [] : balancer.To.RemoveAll(pod => !pod.SeesCaller);
        var others = near.IsEmpty ? balancer.To : balancer.To.RemoveAll(pod => pod.SeesCaller);
        var share = others.IsEmpty ? "" : FormattableString.Invariant($"numgen random mod {balancer.To.Length} < {near.Length} ");
        if (!near.IsEmpty) yield return $"{share}{dnat} {OneOf(near, balancer.KeepsPort)}";
        if (!others.IsEmpty) yield return $"{mark}{dnat} {OneOf(others, balancer.KeepsPort)}";
    }

    static string OneOf(ImmutableArray<Backend> pods, bool keepsPort)
    {
        var choices = pods.Select((pod, place) => keepsPort
            ? FormattableString.Invariant($"{place} : {pod.Address}")
            : FormattableString.Invariant($"{place} : {pod.Address} . {pod.Port}"));
        return FormattableString.Invariant($"numgen random mod {pods.Length} map {{ {string.Join(", ", choices)} }}");
    }

    /// <summary>With a comment by which it is read back, and for whom it is: at most 128 characters, as nft has it.</summary>
    static string Noted(IEnumerable<string> rules, string name) => string.Join('\n', rules.Select(rule =>
        $"{rule} comment \"{StableHash.Of(rule):x16} {(name.Length > 100 ? name[..100] : name)}\""));

    /// <summary>The hash in a rule's comment.</summary>
    public static string HashOf(string rule) => rule.Split("comment \"") is [_, { Length: > 16 } note] ? note[..16] : "";

    /// <summary>What nft is to do, all at once, to get here from the set before; empty when nothing is.</summary>
    public string Since(RuleSet before)
    {
        List<Amount> removed = [], added = [];
        foreach (var (old, now) in table.Since(before.table))
        {
            if (old?.Name == now?.Name) continue;
            // A chain is rewritten in place, since elements may lead to it.
            if (old is not null && now?.Scope != OfChains) removed.Add(old);
            if (now is not null) added.Add(now);
        }
        var script = new StringBuilder();
        Write(script, "delete", removed);
        foreach (var (_, set, seconds, _) in added.Where(one => one.Scope == OfClients))
            script.Append(CultureInfo.InvariantCulture,
                $"add set ip gossip {set} {{ type ipv4_addr; flags dynamic,timeout; timeout {seconds}s; }}\n");
        foreach (var (_, chain, rules, _) in added.Where(one => one.Scope == OfChains))
        {
            script.Append(CultureInfo.InvariantCulture, $"add chain ip gossip {chain}\nflush chain ip gossip {chain}\n");
            foreach (var rule in rules.Split('\n')) script.Append(CultureInfo.InvariantCulture, $"add rule ip gossip {chain} {rule}\n");
        }
        Write(script, "add", added);
        foreach (var (_, chain, _, _) in removed.Where(one => one.Scope == OfChains))
            script.Append(CultureInfo.InvariantCulture, $"flush chain ip gossip {chain}\ndelete chain ip gossip {chain}\n");
        foreach (var (_, set, _, _) in removed.Where(one => one.Scope == OfClients))
            script.Append(CultureInfo.InvariantCulture, $"delete set ip gossip {set}\n");
        return script.ToString();
    }

    static void Write(StringBuilder script, string verb, List<Amount> elements)
    {
        foreach (var set in BySet(elements))
        {
            var list = set.Select(one => verb == "add" && one.Name.Length > 0 ? $"{one.Group} : goto {one.Name}" : one.Group);
            script.Append(CultureInfo.InvariantCulture, $"{verb} element ip gossip {set.Key} {{ {string.Join(", ", list)} }}\n");
        }
    }
}
