using System.Collections.Immutable;
using System.Globalization;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Networking.Rules;

/// <summary>
/// The kernel sends each packet of a connection where it sent the first. These are the connections that it must forget between two plans:
/// of TCP those to pods that are gone, whose callers then hear of it at once; of UDP, where callers go on for ever, all that would be sent
/// elsewhere now. Others are never cut, however long they are idle.
/// </summary>
sealed class Connections
{
    /// <summary>Pods that get no new connections and may have open ones: most are unready or suspected before they are gone.</summary>
    readonly HashSet<Ipv4> draining = [];

    /// <returns>The words of one call of <c>conntrack</c> each.</returns>
    public IEnumerable<ImmutableArray<string>> Outdated(NetworkPlan before, NetworkPlan now)
    {
        var running = now.Running.ToHashSet();
        (before, now) = WithoutCommonEnds(before, now);
        var balancers = now.Balancers.DistinctBy(balancer => balancer.Name).ToDictionary(balancer => balancer.Name, StringComparer.Ordinal);
        foreach (var old in before.Balancers)
        {
            var present = balancers.GetValueOrDefault(old.Name);
            if (old == present) continue;
            foreach (var backend in old.To)
            {
                if (present?.To.Contains(backend) == true) continue;
                draining.Add(backend.Address);
                if (!HasDatagrams(old) || !running.Contains(backend.Address)) continue;
                string[] which = old.IsForAllPorts ? ["--orig-dst", $"{old.At[0].Address}"]
                    : old.KeepsPort ? ["--dst-nat"]
                    : ["--reply-port-src", Text(backend.Port)];
                yield return ["-D", "-p", "udp", "--reply-src", backend.Address.ToString(), .. which];
            }
        }
        Ipv4[] gone = [.. draining.Where(address => !running.Contains(address)).Order()];
        draining.ExceptWith(gone);
        foreach (var address in gone) yield return ["-D", "--reply-src", address.ToString()];
        // Who called a UDP service before there was anybody behind it is remembered with its own address.
        var known = before.Balancers.DistinctBy(balancer => balancer.Name).ToDictionary(balancer => balancer.Name, StringComparer.Ordinal);
        foreach (var balancer in now.Balancers)
        {
            if (!HasDatagrams(balancer) || balancer.To.IsEmpty) continue;
            if (known.GetValueOrDefault(balancer.Name) is { To.IsEmpty: false }) continue;
            if (balancer.IsForAllPorts) yield return ["-D", "-p", "udp", "--orig-dst", $"{balancer.At[0].Address}"];
            if (balancer.KeepsPort) continue; // a range would take thousands of calls
            foreach (var (address, port) in balancer.At)
                yield return
                [
                    "-D", "-p", "udp", .. address is { } at ? (string[])["--orig-dst", at.ToString()] : [], "--orig-port-dst", Text(port),
                ];
        }
    }

    /// <summary>Only the balancers between those that both plans begin and end with: mostly the few of one service.</summary>
    static (NetworkPlan Before, NetworkPlan Now) WithoutCommonEnds(NetworkPlan before, NetworkPlan now)
    {
        var (was, next) = (before.Balancers, now.Balancers);
        var (head, tail) = (was.AsSpan().CommonPrefixLength(next.AsSpan()), 0);
        while (head + tail < Math.Min(was.Length, next.Length) && was[^(tail + 1)] == next[^(tail + 1)]) tail++;
        return (before with { Balancers = was[head..^tail] }, now with { Balancers = next[head..^tail] });
    }

    static bool HasDatagrams(Balancer balancer) => balancer.Protocol == PortProtocol.Udp || balancer.IsForAllPorts;

    static string Text(ushort port) => port.ToString(CultureInfo.InvariantCulture);
}
