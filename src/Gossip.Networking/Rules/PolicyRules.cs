using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Networking.Rules;

/// <summary>The rules that a connection of an isolated pod goes through: the first that fits lets it pass, the last refuses it.</summary>
static class PolicyRules
{
    /// <summary>
    /// The caller hears that it is not let through ("No route to host"), which is not what it hears where nobody listens.
    /// </summary>
    const string Refuse = "reject with icmp type admin-prohibited";

    public static IEnumerable<string> Of(IsolatedPods pods)
    {
        var side = pods.Way == Traffic.Ingress ? "saddr" : "daddr";
        foreach (var passage in pods.Passages)
        {
            var peers = passage.Peers is [var all] && all == Interval.All ? "" : $"ip {side} {{ {Join(passage.Peers, Address)} }} ";
            var protocol = passage.Protocol is { } one ? $"meta l4proto {one.ToString().ToLowerInvariant()} " : "";
            var ports = passage.Ports is [var any] && any == Passage.AnyPort ? "" : $"th dport {{ {Join(passage.Ports, Number)} }} ";
            yield return $"{peers}{protocol}{ports}accept";
        }
        yield return Refuse;
    }

    /// <summary>Rejects those who may not call a host port. An IPv6 address is left to <see cref="Ipv6HostPorts"/>.</summary>
    public static IEnumerable<string> Of(GuardedPort port)
    {
        var at = "";
        if (port.HostIp is not null)
        {
            if (!IPAddress.TryParse(port.HostIp, out var address) || address.AddressFamily != AddressFamily.InterNetwork) yield break;
            if (!address.Equals(IPAddress.Any)) at = $"ip daddr {address} ";
        }
        if (!port.Denied.IsEmpty) yield return $"{at}ip saddr {{ {Join(port.Denied, Address)} }} {Refuse}";
        if (port.Callers is { } callers) yield return $"{at}ip saddr != {{ {Join(callers, Address)} }} {Refuse}";
    }

    public static string Of(IngressCalls calls) =>
        $"ip daddr {{ {Join(calls.Pods, Address)} }} tcp dport {Join([calls.Ports], Number)} snat to {calls.Source}";

    static string Join(IEnumerable<Interval> intervals, Func<uint, string> text) =>
        string.Join(", ", intervals.Select(one => one.First == one.Last ? text(one.First) : $"{text(one.First)}-{text(one.Last)}"));

    static string Address(uint value) => new Ipv4(value).ToString();

    static string Number(uint value) => value.ToString(CultureInfo.InvariantCulture);
}
