using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Networking.Machine;
using Gossip.Networking.Paths;
using static Gossip.Networking.Rules.RuleSet;

namespace Gossip.Networking.Rules;

/// <summary>The part of nftables' table <c>gossip</c> that depends only on the cluster's ranges.</summary>
static class FixedRules
{
    /// <summary>A LoadBalancer's port at the nodes' addresses must not shadow, or reject, another's at a floating address.</summary>
    static readonly string OnlyNodePortsFloat = FormattableString.Invariant(
        $"ip daddr @floating th dport != {AddressPlan.FirstNodePort}-{AddressPlan.FirstNodePort + AddressPlan.NodePorts - 1} return");

    static readonly string IsProbe = FormattableString.Invariant($"udp dport {ProbeSocket.Port} ip daddr @ranges");

    /// <summary>
    /// The table without any service, in place of whatever there was. Connections that are refused, sent to a pod or given this machine's
    /// address are decided once, at their first packet: those that are open go on. Names are answered to pods and to this machine only.
    /// What a pod may reach is judged by where a service has led it. Pods do not get to where nodes gossip, nor into the tunnels between
    /// machines, which believe what comes. Nor do other hosts get into VXLAN. Policies let through what belongs to an open connection,
    /// and of a pod's calls to its own machine they judge only those for names, unless the pod is offline.
    /// </summary>
    public static string Script(ClusterRanges ranges) => $$"""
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
          set offline { type ipv4_addr; }
          set floating { type ipv4_addr; }
          map ingress { type ipv4_addr : verdict; }
          map egress { type ipv4_addr : verdict; }
        {{NodeTraffic(ranges)}}
        {{Refusals(ranges)}}
        {{WakeRules.Fixed(ranges)}}
        {{FallbackRules.Fixed(ranges)}}
          chain balance {
            {{IsProbe}} return
            ip daddr . meta l4proto . th dport vmap @services
            ip daddr vmap @addresses
            ip daddr @dnsservers th dport 53 return
            {{OnlyNodePortsFloat}}
            ip daddr != 127.0.0.0/8 fib daddr type local meta l4proto . th dport vmap @ports
          }
          chain balance-others { type nat hook prerouting priority -100; policy accept; jump balance; }
          chain balance-own { type nat hook output priority -100; policy accept; jump balance; }
        {{SourceAddresses(ranges)}}
          chain pods-call {
            type filter hook forward priority 0; policy accept;
            ip saddr {{Mask}} @ranges ip daddr . meta l4proto . th dport @nodes drop
            ip saddr {{Mask}} @ranges udp dport {{VxlanTunnel.Port}} drop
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
            udp dport {{VxlanTunnel.Port}} @th,96,24 {{VxlanTunnel.Id}} drop
            ip saddr {{Mask}} @ranges meta l4proto . th dport @nodeports drop
            ip saddr {{Mask}} @ranges udp dport {{VxlanTunnel.Port}} drop
            ct state established,related accept
            ip saddr @offline reject with icmp type admin-prohibited
            {{WakeRules.Match(ranges)}} accept
            ip daddr {{ranges.Resolver}} ip saddr vmap @egress
          }
        {{FirewallMarks(ranges)}}
        }

        """;

    /// <summary>
    /// What this machine itself sends through a tunnel with an address gets that address, so that the response takes the tunnel too.
    /// Traffic between pods is bound to its own source address before an engine's rules run, so that Podman does not masquerade it.
    /// </summary>
    static string SourceAddresses(ClusterRanges ranges) => $$"""
          chain leave {
            type nat hook postrouting priority 99; policy accept;
            meta mark and 0x{{Masqueraded:x}} != 0 masquerade
            ip saddr . ip daddr @loops masquerade
            oifname "{{WireGuard.Device}}" ip saddr {{WireGuard.ProbeAddresses}} accept
            oifname "{{WireGuard.Device}}" ip saddr {{Mask}} != @ranges masquerade
            oifgroup {{VxlanTunnel.AddressedGroup}} ip saddr {{Mask}} != @ranges masquerade
            ip saddr != {{ranges.Pods}} accept
            fib saddr type local accept
            ip daddr {{Mask}} != @ranges ip daddr != {{ranges.Services}} oifname != "gsp*" masquerade
            ip saddr {{Mask}} @ranges ct original ip daddr { {{ranges.Pods}}, {{ranges.Services}} } snat to ip saddr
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
            {{IsProbe}} return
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
          set tunnelports { type inet_service; }
          set apiports { type inet_proto . inet_service; }
          chain allow { meta mark set meta mark or 0x{{Allowed:x}}; }
          chain pods-need {
            type filter hook input priority -1; policy accept;
            ip saddr @machines udp dport { {{VxlanTunnel.Port}}, {{NetworkStatus.DefaultPort}} } goto allow
            udp dport @tunnelports goto allow
            {{IsProbe}} goto allow
            iifname "{{WireGuard.Device}}" udp dport {{ProbeSocket.Port}} goto allow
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
