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
        var change = BalancerChange.Between(before.Balancers, now.Balancers);
        var balancers = change.Added.DistinctBy(balancer => balancer.Name).ToDictionary(balancer => balancer.Name, StringComparer.Ordinal);
        foreach (var old in change.Removed)
        {
            var present = balancers.GetValueOrDefault(old.Name);
            if (old == present) continue;
            foreach (var backend in old.To)
            {
                if (present?.To.Contains(backend) == true) continue;
                draining.Add(backend.Address);
                if (!HasDatagrams(old) || now.Running.BinarySearch(backend.Address) < 0) continue;
                string[] which = old.IsForAllPorts ? ["--orig-dst", $"{old.At[0].Address}"]
                    : old.KeepsPort ? ["--dst-nat"]
                    : ["--reply-port-src", Text(backend.Port)];
                yield return ["-D", "-p", "udp", "--reply-src", backend.Address.ToString(), .. which];
            }
        }
        Ipv4[] gone = [.. draining.Where(address => now.Running.BinarySearch(address) < 0).Order()];
        draining.ExceptWith(gone);
        foreach (var address in gone) yield return ["-D", "--reply-src", address.ToString()];
        // Who called a UDP service before there was anybody behind it is remembered with its own address.
        var known = change.Removed.DistinctBy(balancer => balancer.Name).ToDictionary(balancer => balancer.Name, StringComparer.Ordinal);
        foreach (var balancer in change.Added)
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

    static bool HasDatagrams(Balancer balancer) => balancer.Protocol == PortProtocol.Udp || balancer.IsForAllPorts;

    static string Text(ushort port) => port.ToString(CultureInfo.InvariantCulture);
}
