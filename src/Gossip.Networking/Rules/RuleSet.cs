using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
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
    static readonly string Mask = $"and {Ipv4Range.Around(new Ipv4(uint.MaxValue), AddressPlan.PodRangeBits).First}";

    /// <summary>A LoadBalancer's port at the nodes' addresses must not shadow, or reject, another's at a floating address.</summary>
    static readonly string OnlyNodePortsFloat = FormattableString.Invariant(
        $"ip daddr @floating th dport != {AddressPlan.FirstNodePort}-{AddressPlan.FirstNodePort + AddressPlan.NodePorts - 1} return");

    const string ToService = "to-", OfPolicy = "by-";

    static readonly Dictionary<string, string> None = [];

    /// <summary>The table's fixed part depends on them.</summary>
    public ClusterRanges Ranges { get; private init; }

    /// <summary>By its name, the rules of each chain.</summary>
    public SortedDictionary<string, ImmutableArray<string>> Chains { get; } = new(StringComparer.Ordinal);

    /// <summary>By set or map, each element and where it leads; nowhere for one of a set.</summary>
    public SortedDictionary<string, Dictionary<string, string>> Elements { get; } = new(StringComparer.Ordinal);

    /// <summary>The sets of <see cref="Affinity"/>, with their timeouts in seconds. The kernel fills them.</summary>
    public Dictionary<string, int> Clients { get; } = new(StringComparer.Ordinal);

    /// <summary>The texts of each balancer, which are most of the work.</summary>
    readonly Dictionary<Balancer, Texts> texts = new(ReferenceEqualityComparer.Instance); // looked up only

    /// <param name="Rules">None for a balancer without pods.</param>
    sealed record Texts(string Chain, ImmutableArray<string> Rules, List<(string Set, string Key, string Chain)> Elements);

    /// <param name="before">What it is like, mostly: of what did not change the text is taken from there.</param>
    /// <param name="dnsServers">The machine's addresses whose port 53 no Service gets.</param>
    public static RuleSet Of(NetworkPlan plan, RuleSet? before = null, Ipv4[]? dnsServers = null)
    {
        var rules = new RuleSet { Ranges = plan.Ranges };
        foreach (var address in dnsServers ?? []) rules.Add("dnsservers", address.ToString(), "");
        foreach (var address in plan.Floating) rules.Add("floating", address.ToString(), "");
        foreach (var balancer in plan.Balancers)
        {
            if (balancer.Protocol == PortProtocol.Sctp) continue;
            var texts = rules.texts[balancer] = before?.texts.GetValueOrDefault(balancer) ?? TextsOf(balancer, plan.Ranges);
            if (!texts.Rules.IsEmpty) rules.Chains[texts.Chain] = texts.Rules;
            foreach (var (set, key, chain) in texts.Elements) rules.Add(set, key, chain);
            if (!balancer.KeepsClients) continue;
            foreach (var pod in balancer.To) rules.Clients[Affinity.SetOf(balancer, pod)] = balancer.AffinitySeconds;
        }
        foreach (var (address, port) in plan.Gossip)
            foreach (var protocol in (string[])["tcp", "udp"])
                if (address is { } at) rules.Add("nodes", string.Create(CultureInfo.InvariantCulture, $"{at} . {protocol} . {port}"), "");
                else rules.Add("nodeports", string.Create(CultureInfo.InvariantCulture, $"{protocol} . {port}"), "");
        foreach (var range in plan.Claimed) rules.Add("ranges", range.First.ToString(), "");
        foreach (var machine in plan.Gossip.Select(node => node.Address ?? plan.Self).OfType<Ipv4>())
            rules.Add("machines", machine.ToString(), "");
        if (plan.ApiPort is { } api) rules.Add("apiports", string.Create(CultureInfo.InvariantCulture, $"tcp . {api}"), "");
        foreach (var alike in plan.Isolated)
        {
            ImmutableArray<string> passages = [.. PolicyRules.Of(alike).Select(rule => Noted(rule, alike.Policies))];
            // Named by what it says: one that changes is another, and pods go over to it in one step.
            var chain = ChainOf(OfPolicy, string.Join('\n', passages));
            rules.Chains[chain] = passages;
            foreach (var pod in alike.Pods) rules.Add(alike.Way == Traffic.Ingress ? "ingress" : "egress", pod.ToString(), chain);
        }
        rules.AddNodeTraffic(plan);
        return rules;
    }

    void AddNodeTraffic(NetworkPlan plan)
    {
        foreach (var port in plan.HostPorts.GroupBy(port => (port.Protocol, port.Port)))
        {
            var key = string.Create(CultureInfo.InvariantCulture, $"{port.Key.Protocol.ToString().ToLowerInvariant()} . {port.Key.Port}");
            AddChain("hostports", key, port.SelectMany(PolicyRules.Of), "host port");
        }
        AddChain("asingress", "tcp", plan.IngressCalls.Select(PolicyRules.Of), "Ingress");

        void AddChain(string map, string key, IEnumerable<string> rules, string note)
        {
            if (rules.Select(rule => Noted(rule, note)).ToImmutableArray() is not [_, ..] noted) return;
            var chain = ChainOf(OfPolicy, string.Join('\n', noted));
            Chains[chain] = noted;
            Add(map, key, chain);
        }
    }

    static Texts TextsOf(Balancer balancer, ClusterRanges ranges)
    {
        var protocol = balancer.Protocol == PortProtocol.Udp ? "udp" : "tcp";
        var rules = RulesOf(balancer, protocol, ranges).ToArray();
        var isServed = rules.Length > 0;

        // All sleeping Services have the same rules, and share one chain.
        var name = balancer is { To.IsEmpty: true, Sources: null } ? "sleeping services" : balancer.Name;
        var texts = new Texts(ChainOf(ToService, name), [.. rules.Select(rule => Noted(rule, name))], []);

        // A range may cover the ports from which the machine itself calls, and a refusal would hit the responses too.
        foreach (var (address, port) in isServed || balancer.IsForAllPorts || !balancer.KeepsPort ? balancer.At : [])
        {
            var (set, key) = balancer.IsForAllPorts ? (isServed ? "addresses" : "unservedaddresses", $"{address}")
                : address is { } at
                ? (isServed ? "services" : "unserved", string.Create(CultureInfo.InvariantCulture, $"{at} . {protocol} . {port}"))
                : (isServed ? "ports" : "unservedports", string.Create(CultureInfo.InvariantCulture, $"{protocol} . {port}"));
            texts.Elements.Add((set, key, isServed ? texts.Chain : ""));
        }
        // A pod that calls itself by way of a service would not know its own address as a caller's.
        foreach (var backend in balancer.To) texts.Elements.Add(("loops", $"{backend.Address} . {backend.Address}", ""));
        return texts;
    }

    /// <summary>Whether it follows the plan; other chains are the table's fixed part.</summary>
    public static bool IsPlanned(string chain) =>
        chain.StartsWith(ToService, StringComparison.Ordinal) || chain.StartsWith(OfPolicy, StringComparison.Ordinal);

    static string ChainOf(string kind, string what) => kind + StableHash.Of(what).ToString("x16", CultureInfo.InvariantCulture);

    void Add(string set, string key, string chain)
    {
        if (!Elements.TryGetValue(set, out var elements)) Elements[set] = elements = new(StringComparer.Ordinal);
        elements.TryAdd(key, chain); // two services that name one external address: the first in order has it
    }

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
    static string Noted(string rule, string name) =>
        $"{rule} comment \"{StableHash.Of(rule):x16} {(name.Length > 100 ? name[..100] : name)}\"";

    /// <summary>The hash in a rule's comment.</summary>
    public static string HashOf(string rule) => rule.Split("comment \"") is [_, { Length: > 16 } note] ? note[..16] : "";

    /// <summary>What nft is to do, all at once, to get here from the set before; empty when nothing is.</summary>
    public string Since(RuleSet before)
    {
        var script = new StringBuilder();
        foreach (var (set, elements) in before.Elements)
            Write(script, "delete", set, Without(elements, Elements.GetValueOrDefault(set, None)));
        foreach (var (set, seconds) in Clients.Where(set => !before.Clients.ContainsKey(set.Key)))
            script.Append(CultureInfo.InvariantCulture,
                $"add set ip gossip {set} {{ type ipv4_addr; flags dynamic,timeout; timeout {seconds}s; }}\n");
        foreach (var (chain, rules) in Chains)
        {
            if (before.Chains.TryGetValue(chain, out var old) && old.AsSpan().SequenceEqual(rules.AsSpan())) continue;
            script.Append(CultureInfo.InvariantCulture, $"add chain ip gossip {chain}\nflush chain ip gossip {chain}\n");
            foreach (var rule in rules) script.Append(CultureInfo.InvariantCulture, $"add rule ip gossip {chain} {rule}\n");
        }
        foreach (var (set, elements) in Elements)
            Write(script, "add", set, Without(elements, before.Elements.GetValueOrDefault(set, None)));
        foreach (var chain in before.Chains.Keys.Where(chain => !Chains.ContainsKey(chain)))
            script.Append(CultureInfo.InvariantCulture, $"flush chain ip gossip {chain}\ndelete chain ip gossip {chain}\n");
        foreach (var set in before.Clients.Keys.Where(set => !Clients.ContainsKey(set)))
            script.Append(CultureInfo.InvariantCulture, $"delete set ip gossip {set}\n");
        return script.ToString();
    }

    static IEnumerable<KeyValuePair<string, string>> Without(Dictionary<string, string> elements, Dictionary<string, string> others) =>
        elements.Where(one => others.GetValueOrDefault(one.Key) != one.Value);

    static void Write(StringBuilder script, string verb, string set, IEnumerable<KeyValuePair<string, string>> elements)
    {
        var list = string.Join(", ", elements.Select(one =>
            verb == "add" && one.Value.Length > 0 ? $"{one.Key} : goto {one.Value}" : one.Key));
        if (list.Length > 0) script.Append(CultureInfo.InvariantCulture, $"{verb} element ip gossip {set} {{ {list} }}\n");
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

    /// <summary>Rejects connections to a Service without endpoints, and keeps other machines from the DNS server.</summary>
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
