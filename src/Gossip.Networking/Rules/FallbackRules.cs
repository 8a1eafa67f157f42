using System.Collections.Immutable;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using static System.FormattableString;

namespace Gossip.Networking.Rules;

/// <summary>
/// The table <c>gossip-fallback</c>, which sends pods' API calls and DNS queries to other nodes while this machine's node is not
/// running. A crashed process can change no rules, so the kernel decides alone, from the packets that it sees.
/// </summary>
/// <remarks>
/// A closed port marks the node as down. The TCP reset is dropped after it has ended the connection's tracking entry, so the caller
/// repeats its SYN, and that is routed anew. A fallback counts as failed from each call until its response. A running node replaces the
/// table at its start and every 30 s, which clears all marks.
/// </remarks>
static class FallbackRules
{
    public const string RemoveScript = "add table ip gossip-fallback\ndelete table ip gossip-fallback\n";

    /// <summary>Every set is a flag, so its key is the same for all packets.</summary>
    const string Key = "meta protocol";

    /// <summary>What the kernel responds to a SYN for a closed port.</summary>
    const string Refusal = "tcp flags and (rst | ack) == (rst | ack) tcp sequence 0";

    /// <summary>Replaces the table, or removes it if there is no other machine or node.</summary>
    public static string Script(NetworkPlan plan)
    {
        var (ownApi, apis, nameServers) = plan.Fallbacks;
        if (plan.Home is not { } home || plan.Fallbacks.IsEmpty) return RemoveScript;
        var (service, resolver) = (plan.Ranges.Api, plan.Ranges.Resolver);
        var ownPods = Ipv4Range.Around(home, AddressPlan.PodRangeBits);
        List<(string Call, string Chain)> calls = [];
        if (!nameServers.IsEmpty) calls.Add((Call(resolver, "{ tcp, udp }", 53), "dns"));
        if (ownApi is { } own && !apis.IsEmpty)
        {
            // Administrators and other nodes that call this node's address must learn that it is down.
            var callers = own.Address == resolver ? "" : $"ct original ip saddr {ownPods} ";
            calls.Add((Call(service, "tcp", 443), "api"));
            calls.Add((callers + Call(own.Address, "tcp", own.Port), "api"));
        }
        var watchOwnApi = ownApi is { } api ? $"{From(api)} {Refusal} update @down {{ {Key} }} drop" : "";
        return RemoveScript + $$"""
            table ip gossip-fallback {
              set down { type ether_type; flags dynamic,timeout; timeout 10m; }
            {{Choice("api", apis)}}
            {{Choice("dns", nameServers)}}
              chain redirect-calls {
                {{Key}} != @down return
                {{Lines(calls.Select(one => $"{one.Call} goto {one.Chain}"))}}
              }
              chain from-pods { type nat hook prerouting priority -101; policy accept; jump redirect-calls; }
              chain from-machine { type nat hook output priority -101; policy accept; jump redirect-calls; }
              chain queries {
                type nat hook postrouting priority 97; policy accept;
                {{MasqueradeQueries(plan, ownPods)}}
              }
              chain response {
                {{watchOwnApi}}
                {{From(new Backend(resolver, 53))}} {{Refusal}} update @down { {{Key}} } drop
                ip saddr {{resolver}} icmp type destination-unreachable icmp code port-unreachable update @down { {{Key}} }
                {{Lines(Watch("api", apis).Concat(Watch("dns", nameServers)))}}
              }
              chain responses {
                {{Lines(calls.Select(one => $"{one.Call} goto response"))}}
              }
              chain incoming { type filter hook prerouting priority -150; policy accept; ct direction reply jump responses; }
              chain outgoing { type filter hook output priority -150; policy accept; ct direction reply jump responses; }
            }

            """;
    }

    /// <summary>
    /// The part of the table <c>gossip</c>. It takes the DNS queries that other machines send to the first address of a range. The route
    /// to the API's Service gives this machine's calls a source that other machines do not know, so those that leave are masqueraded.
    /// </summary>
    public static string Fixed(ClusterRanges ranges) => $$"""
          set fallbacks { type ipv4_addr . ipv4_addr . inet_service; }
          chain relayed-queries {
            type nat hook prerouting priority -99; policy accept;
            ip daddr @ranges meta l4proto { tcp, udp } th dport 53 ip saddr @machines dnat to {{ranges.Resolver}}
            ip daddr @ranges meta l4proto { tcp, udp } th dport 53 ip saddr {{RuleSet.Mask}} @ranges dnat to {{ranges.Resolver}}
          }
          chain api-calls {
            type nat hook postrouting priority 96; policy accept;
            ip saddr {{ranges.Resolver}} ct original ip daddr {{ranges.Api}} oifname != "lo" masquerade
          }
        """;

    /// <summary>
    /// The calls that egress policies let pass because the pod may make them to its own node, as original address, new address and port.
    /// A policy does judge calls to an API at the DNS server's address, so those are left out.
    /// </summary>
    public static IEnumerable<string> Admitted(NetworkPlan plan)
    {
        var (ownApi, apis, nameServers) = plan.Fallbacks;
        Ipv4[] called = ownApi is { } own && own.Address != plan.Ranges.Resolver ? [plan.Ranges.Api, own.Address] : [];
        return called.SelectMany(address => apis.Select(api => Invariant($"{address} . {api.Address} . {api.Port}")))
            .Concat(nameServers.Select(server => Invariant($"{plan.Ranges.Resolver} . {server.Address} . {server.Port}")));
    }

    /// <summary>
    /// Other machines drop their routes to the pods of a node that they take for dead, so queries get the machine's address. Not those
    /// of pods that resolve names as in Docker: their responses depend on who asks.
    /// </summary>
    static string MasqueradeQueries(NetworkPlan plan, Ipv4Range ownPods)
    {
        var kept = string.Join(", ", plan.DockerPeers.Select(peer => peer.Address).Where(ownPods.Contains).Distinct());
        var callers = kept.Length == 0 ? "" : $"ip saddr != {{ {kept} }} ";
        return $"{Call(plan.Ranges.Resolver, "{ tcp, udp }", 53)} ip daddr {plan.Ranges.Pods} {callers}masquerade";
    }

    /// <summary>One that has just responded, else the first that has not failed, else any, or the node itself, which may be back.</summary>
    static string Choice(string chain, ImmutableArray<Backend> servers)
    {
        var names = servers.Select((_, index) => Invariant($"{chain}-{index}")).ToArray();
        var targets = names.Zip(servers, (name, server) => Invariant($$"""
            set responding-{{name}} { type ether_type; flags dynamic,timeout; timeout 1s; }
            set failed-{{name}} { type ether_type; flags dynamic,timeout; timeout 10m; }
            chain to-{{name}} {
              update @failed-{{name}} { {{Key}} }
              meta l4proto { tcp, udp } dnat to {{server.Address}}:{{server.Port}}
            }
            """));
        return $$"""
            {{Lines(targets)}}
            chain {{chain}} {
              {{Lines(names.Select(name => $"{Key} @responding-{name} goto to-{name}"))}}
              {{Lines(names.Select(name => $"{Key} != @failed-{name} goto to-{name}"))}}
              {{Lines(names.Select((name, index) => Invariant($"numgen random mod {names.Length + 1 - index} 0 goto to-{name}")))}}
            }
            """;
    }

    static IEnumerable<string> Watch(string chain, ImmutableArray<Backend> servers) => servers.SelectMany((server, index) =>
    {
        var name = Invariant($"{chain}-{index}");
        var recovered = $"delete @failed-{name} {{ {Key} }} update @responding-{name} {{ {Key} }}";
        return (string[])
        [
            $"{From(server)} {Refusal} delete @responding-{name} {{ {Key} }} update @failed-{name} {{ {Key} }} drop",
            $"{From(server)} tcp flags and syn != 0 {recovered}",
            Invariant($"ip saddr {server.Address} udp sport {server.Port} {recovered}"),
        ];
    });

    /// <summary>Matches the packets of such a connection in both directions, and ICMP errors about it.</summary>
    static string Call(Ipv4 address, string protocols, int port) =>
        Invariant($"ct original ip daddr {address} ct protocol {protocols} ct original proto-dst {port}");

    static string From(Backend server) => Invariant($"ip saddr {server.Address} tcp sport {server.Port}");

    static string Lines(IEnumerable<string> rules) => string.Join('\n', rules);
}
