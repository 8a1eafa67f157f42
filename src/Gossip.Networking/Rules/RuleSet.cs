using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Networking.Machine;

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

    /// <summary>A LoadBalancer's port at the nodes' addresses must not shadow, or reject, another's at a floating address.</summary>
    static readonly string OnlyNodePortsFloat = FormattableString.Invariant(
        $"ip daddr @floating th dport != {AddressPlan.FirstNodePort}-{AddressPlan.FirstNodePort + AddressPlan.NodePorts - 1} return");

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
    public static RuleSet Of(NetworkPlan plan, RuleSet? before = null, Ipv4[]? dnsServers = null)
    {
        if (before is null || before.Ranges != plan.Ranges) before = new RuleSet();
        var rules = new RuleSet { Ranges = plan.Ranges, balancers = plan.Balancers };
        rules.AddOthers(plan, dnsServers ?? []);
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

    /// <summary>
    /// The table without any service, in place of whatever there was. Connections that are refused, sent to a pod or given this machine's
    /// address are decided once, at their first packet: those that are open go on. Names are answered to pods and to this machine only.
    /// What a pod may reach is judged by where a service has led it. Pods do not get to where nodes gossip, nor into the tunnels between
    /// machines, which believe what comes. Policies let through what belongs to an open connection, and of a pod's calls to its own
    /// machine they judge only those for names. What this machine
    /// itself sends by an encrypted way has the address of that way, so that the answer takes it as well. Traffic between pods is bound to
    /// its own source address before an engine's rules run, so that Podman does not masquerade it.
    /// </summary>
    public static string Fixed(ClusterRanges ranges) => $$"""
        add table ip gossip
        delete table ip gossip
        table ip gossip {
          map services { type ipv4_addr . inet_proto . inet_service : verdict; }
          map ports { type inet_proto . inet_service : verdict; }
          map addresses { type ipv4_addr : verdict; }
          set unservedaddresses { type ipv4_addr; }
          set unserved { type ipv4_addr . inet_proto . inet_service; }
          set unservedports { type inet_proto . inet_service; }
          set nodes { type ipv4_addr . inet_proto . inet_service; }
          set nodeports { type inet_proto . inet_service; }
          set loops { type ipv4_addr . ipv4_addr; }
          set ranges { type ipv4_addr; }
          set machines { type ipv4_addr; }
          set dnsservers { type ipv4_addr; }
          set floating { type ipv4_addr; }
          map ingress { type ipv4_addr : verdict; }
          map egress { type ipv4_addr : verdict; }
        {{NodeTraffic(ranges)}}
        {{Refusals(ranges)}}
        {{WakeRules.Fixed(ranges)}}
        {{FallbackRules.Fixed(ranges)}}
          chain balance {
            ip daddr . meta l4proto . th dport vmap @services
            ip daddr vmap @addresses
            ip daddr @dnsservers th dport 53 return
            {{OnlyNodePortsFloat}}
            ip daddr != 127.0.0.0/8 fib daddr type local meta l4proto . th dport vmap @ports
          }
          chain balance-others { type nat hook prerouting priority -100; policy accept; jump balance; }
          chain balance-own { type nat hook output priority -100; policy accept; jump balance; }
          chain leave {
            type nat hook postrouting priority 99; policy accept;
            meta mark and 0x{{Masqueraded:x}} != 0 masquerade
            ip saddr . ip daddr @loops masquerade
            oifname "{{WireGuard.Device}}" ip saddr {{Mask}} != @ranges masquerade
            ip saddr != {{ranges.Pods}} accept
            fib saddr type local accept
            ip daddr {{Mask}} != @ranges ip daddr != {{ranges.Services}} oifname != "gsp*" masquerade
            ip saddr {{Mask}} @ranges ct original ip daddr { {{ranges.Pods}}, {{ranges.Services}} } snat to ip saddr
          }
          chain pods-call {
            type filter hook forward priority 0; policy accept;
            ip saddr {{Mask}} @ranges ip daddr . meta l4proto . th dport @nodes drop
            ip saddr {{Mask}} @ranges udp dport {{PodRoutes.TunnelPort}} drop
            ct state established,related accept
            ip saddr . ip daddr @loops accept
            ct original ip daddr . ip daddr . th dport @fallbacks accept
            ip saddr vmap @egress
          }
          chain pods-are-called {
            type filter hook forward priority 1; policy accept;
            ct state established,related accept
            ip saddr . ip daddr @loops accept
            ip daddr vmap @ingress
          }
          chain pods-ask {
            type filter hook input priority 0; policy accept;
            ip saddr @machines accept
            ip saddr {{Mask}} @ranges meta l4proto . th dport @nodeports drop
            ip saddr {{Mask}} @ranges udp dport {{PodRoutes.TunnelPort}} drop
            ct state established,related accept
            {{WakeRules.Match(ranges)}} accept
            ip daddr {{ranges.Resolver}} ip saddr vmap @egress
          }
        {{FirewallMarks(ranges)}}
        }

        """;

    /// <summary>
    /// Policies for what the machine's programs relay. Callers of a host port are checked before its proxy accepts them. The first source
    /// address that a connection gets is final, so the Ingress's comes before the chain <c>leave</c>.
    /// </summary>
    static string NodeTraffic(ClusterRanges ranges) => $$"""
          map hostports { type inet_proto . inet_service : verdict; }
          map asingress { type inet_proto : verdict; }
          chain host-ports {
            type filter hook input priority 1; policy accept;
            ct state established,related accept
            iifname "lo" accept
            ip daddr {{ranges.Resolver}} th dport 53 accept
            meta l4proto . th dport vmap @hostports
          }
          chain ingress-calls {
            type nat hook postrouting priority 98; policy accept;
            fib saddr type local meta l4proto vmap @asingress
          }
        """;

    /// <summary>
    /// Rejects connections to a Service without endpoints, and keeps other machines from the DNS server. Egress policies judge a query
    /// here too, before <see cref="FallbackRules"/> may send it to another node.
    /// </summary>
    static string Refusals(ClusterRanges ranges) => $$"""
          chain refuse {
            ip daddr . meta l4proto . th dport @unserved goto refused
            ip daddr @unservedaddresses ct state new goto refused
            ip daddr @dnsservers th dport 53 return
            {{OnlyNodePortsFloat}}
            ip daddr != 127.0.0.0/8 fib daddr type local meta l4proto . th dport @unservedports goto refused
          }
          chain refused { meta l4proto tcp reject with tcp reset; reject; }
          chain refuse-others {
            type filter hook prerouting priority -110; policy accept;
            iifname != "lo" ip daddr {{ranges.Resolver}} ip saddr != {{ranges.Pods}} drop
            jump refuse
            ip daddr {{ranges.Resolver}} th dport 53 ct state new ip saddr vmap @egress
          }
          chain refuse-own { type filter hook output priority -110; policy accept; jump refuse; }
        """;

    /// <summary>
    /// One iptables rule accepts what is marked here: DNS, the API, Services and replies from pods, and the tunnels from other nodes.
    /// The mark is removed again, or the packet inside a tunnel would inherit it.
    /// </summary>
    static string FirewallMarks(ClusterRanges ranges) => $$"""
          set apiports { type inet_proto . inet_service; }
          chain allow { meta mark set meta mark or 0x{{Allowed:x}}; }
          chain pods-need {
            type filter hook input priority -1; policy accept;
            ip saddr @machines udp dport { {{PodRoutes.TunnelPort}}, {{WireGuard.Port}} } goto allow
            ip saddr @machines ip daddr {{ranges.Resolver}} th dport 53 goto allow
            {{WakeRules.Match(ranges)}} goto allow
            ip saddr != {{ranges.Pods}} accept
            ip daddr {{ranges.Resolver}} meta l4proto { tcp, udp } th dport 53 goto allow
            ip daddr {{ranges.Resolver}} meta l4proto . th dport @apiports goto allow
            ip saddr {{Mask}} @ranges ct state established,related goto allow
            ip saddr {{Mask}} @ranges ct status dnat goto allow
          }
          chain unmark {
            type filter hook input priority 200; policy accept;
            meta mark and 0x{{Allowed:x}} != 0 meta mark set meta mark xor 0x{{Allowed:x}}
          }
        """;
}
