using System.Net;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Networking.Proxies;

/// <summary>Picks a caller's backend, and remembers it for a Service with client-IP affinity. Thread-safe.</summary>
sealed class BackendPicker
{
    /// <summary>As many as a set of nftables holds. Further clients have no affinity.</summary>
    const int MaxClients = 65_535;

    readonly Dictionary<IPAddress, (Backend Pod, long Until)> clients = [];

    /// <summary>The backends in the order to try them; none for a caller outside the source ranges.</summary>
    public IEnumerable<Backend> For(Balancer balancer, IPAddress caller)
    {
        if (balancer.To.IsEmpty || !IsAllowed(balancer, caller)) yield break;
        var first = balancer.KeepsClients ? Recall(balancer, caller) : Random.Shared.Next(balancer.To.Length);
        for (var attempt = 0; attempt < balancer.To.Length; attempt++)
        {
            var pod = balancer.To[(first + attempt) % balancer.To.Length];
            if (balancer.KeepsClients && attempt > 0) Remember(balancer, caller, pod);
            yield return pod;
        }
    }

    public static bool IsAllowed(Balancer balancer, IPAddress caller) => balancer.Sources is not { } ranges
        || Ipv4.TryParse(caller.ToString()) is { } address && ranges.Any(range => range.Contains(address));

    int Recall(Balancer balancer, IPAddress caller)
    {
        lock (clients)
        {
            var isKnown = clients.TryGetValue(caller, out var known) && known.Until > Environment.TickCount64;
            var place = isKnown && balancer.To.IndexOf(known.Pod) is >= 0 and var kept ? kept : Random.Shared.Next(balancer.To.Length);
            Remember(balancer, caller, balancer.To[place]);
            return place;
        }
    }

    void Remember(Balancer balancer, IPAddress caller, Backend pod)
    {
        var now = Environment.TickCount64;
        lock (clients)
        {
            if (clients.Count == MaxClients && !clients.ContainsKey(caller))
                foreach (var (client, known) in clients)
                    if (known.Until <= now) clients.Remove(client);
            if (clients.Count < MaxClients || clients.ContainsKey(caller)) clients[caller] = (pod, now + balancer.AffinitySeconds * 1000L);
        }
    }
}
