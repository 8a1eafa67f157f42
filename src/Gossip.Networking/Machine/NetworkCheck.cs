using System.Collections.Immutable;
using System.Diagnostics;
using System.Net;
using System.Net.NetworkInformation;
using ARSoft.Tools.Net;
using ARSoft.Tools.Net.Dns;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Networking.Machine;

/// <summary>
/// Tries from this machine what its pods rely on: every other machine, a pod on each, and every name of the cluster. What is found is what
/// a person reads, so of names only those that are wrong are told one by one.
/// </summary>
static class NetworkCheck
{
    const int NamesTold = 100;
    const int PatienceMilliseconds = 2_000;

    public static async Task<ImmutableArray<NetworkFinding>> RunAsync(
        NetworkPlan plan, Predicate<PodPeer> isAcrossNat, CancellationToken cancel)
    {
        var addressable = plan.Routes.Where(route => HasUsableAddress(route, plan.Paths, isAcrossNat));

        // Ping cannot tell a policy's rejection from a routing loop. The probe from a pod can, and takes the same route.
        var pings = addressable.Select(route => PingAsync("machine", route.Via, cancel)).Concat(
            from route in plan.HasPolicies ? [] : plan.Routes
            let pod = plan.Running.Where(route.To.Contains).Cast<Ipv4?>().FirstOrDefault()
            where pod is not null
            select PingAsync("pod", pod.Value, cancel));
        return [.. await Task.WhenAll(pings).ConfigureAwait(false), .. await ResolveAsync(plan, cancel).ConfigureAwait(false)];
    }

    /// <summary>The address of a machine behind NAT leads nowhere, or to a stranger on this machine's own network.</summary>
    static bool HasUsableAddress(PodRoute route, PathPlan paths, Predicate<PodPeer> isAcrossNat)
    {
        if (paths.Peers.FirstOrDefault(peer => peer.Ranges.Contains(route.To)) is not { } peer) return true;
        return peer.Address.IsV4 && !isAcrossNat(peer)
            && paths.Stored?.PathTo(peer.Name) is not ({ CrossesNat: true } or { IsDown: true });
    }

    static async Task<NetworkFinding> PingAsync(string what, Ipv4 address, CancellationToken cancel)
    {
        using var ping = new Ping();
        var began = Stopwatch.GetTimestamp();
        string problem;
        try
        {
            var reply = await ping.SendPingAsync(
                IPAddress.Parse(address.ToString()), TimeSpan.FromMilliseconds(PatienceMilliseconds), cancellationToken: cancel)
                .ConfigureAwait(false);
            problem = reply.Status is IPStatus.Success ? "" : $"does not respond: {reply.Status}";
        }
        catch (PingException unsent)
        {
            problem = $"cannot be pinged: {unsent.InnerException?.Message ?? unsent.Message}";
        }
        return new NetworkFinding($"{what} {address}", Stopwatch.GetElapsedTime(began), problem);
    }

    static async Task<IEnumerable<NetworkFinding>> ResolveAsync(NetworkPlan plan, CancellationToken cancel)
    {
        var client = new DnsClient([IPAddress.Parse(plan.Ranges.Resolver.ToString())], PatienceMilliseconds);
        var wrong = new List<NetworkFinding>();
        var began = Stopwatch.GetTimestamp();
        var tried = 0;
        foreach (var name in plan.Names)
        {
            if (name.Alias.Length > 0 || wrong.Count == NamesTold) continue;
            tried++;
            var wanted = (name.Address ?? name.StableAddress) is { } own
                ? [own.ToString()]
                : name.Hosts.Select(host => host.Address.ToString()).Order().ToArray();
            var asked = Stopwatch.GetTimestamp();
            var full = DomainName.Parse($"{name.Name}.{name.Namespace}.svc.{AddressPlan.Domain}");
            var answer = await client.ResolveAsync(full, RecordType.A, token: cancel).ConfigureAwait(false);
            var found = answer?.AnswerRecords.OfType<ARecord>().Select(record => record.Address.ToString()).Order().ToArray();
            if (found is not null && found.SequenceEqual(wanted)) continue;
            wrong.Add(new NetworkFinding(
                $"name {name.Name}.{name.Namespace}", Stopwatch.GetElapsedTime(asked),
                found is null ? "does not resolve" : $"resolves to [{string.Join(' ', found)}] instead of [{string.Join(' ', wanted)}]"));
        }
        return [new NetworkFinding($"{tried - wrong.Count} of {tried} names", Stopwatch.GetElapsedTime(began), ""), .. wrong];
    }
}
