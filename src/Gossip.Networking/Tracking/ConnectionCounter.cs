using Gossip.Core.Kinds;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Networking.Tracking;

/// <summary>
/// Counts the connections of Services in the kernel's table, so that packets pass no further rule for it. Probes go from the machine
/// straight to a pod, and count for none.
/// </summary>
/// <param name="list">See <see cref="Conntrack.List"/>.</param>
sealed class ConnectionCounter(Action<Action<TrackedConnection>> list, VanishedCallers vanished)
{
    /// <summary>The seconds left of each closed connection at the last count, by its id.</summary>
    Dictionary<uint, uint> closed = [];

    /// <inheritdoc cref="IPodNetwork.CountConnections"/>
    public Dictionary<ObjectName, int> Count(NetworkPlan plan, Predicate<ObjectName> maySleep, Action<ObjectName, Ipv4>? onCaller = null)
    {
        var frontends = new FrontendIndex(plan);
        var headless = HeadlessServicesByPod(plan, maySleep);
        var pods = plan.Running.Where(plan.Ranges.Pods.Contains).ToHashSet();
        var claimed = plan.Claimed.ToHashSet();
        Dictionary<ObjectName, int> counts = [];
        Dictionary<uint, uint> closedNow = [];
        List<TrackedConnection> watched = [];
        HashSet<(ObjectName Service, Ipv4 Address)> callers = [];
        list(connection =>
        {
            var (caller, _, address, port) = connection.Original;

            // The node's listener counts its own connections.
            if (connection.Reply.Source == plan.Ranges.Resolver || IsDeletedPod(caller)) return;
            if (connection.IsRedirected && frontends.Find(connection.Protocol, address, port)?.Service is { } service)
            {
                if (maySleep(service))
                {
                    if (!IsRecent(connection)) return;
                    callers.Add((service, caller));
                }
                if (connection.IsOpen) counts[service] = counts.GetValueOrDefault(service) + 1;
            }
            else if (pods.Contains(caller) && headless.Contains(address) && IsRecent(connection))
                foreach (var called in headless[address].Except(headless[caller])) callers.Add((called, caller));
        });
        closed = closedNow;
        vanished.Watch(watched);
        foreach (var (service, address) in callers)
        {
            counts.TryAdd(service, 0);
            onCaller?.Invoke(service, address);
        }
        return counts;

        // The kernel keeps a connection for five days if its pod vanished without closing it.
        bool IsDeletedPod(Ipv4 caller) =>
            !pods.Contains(caller) && caller != plan.Home && claimed.Contains(Ipv4Range.Around(caller, AddressPlan.PodRangeBits));

        bool IsRecent(TrackedConnection connection)
        {
            if (connection.Protocol == PortProtocol.Udp) return true;
            if (connection.IsOpen)
            {
                watched.Add(connection);
                return !vanished.Contains(connection);
            }
            closedNow[connection.Id] = connection.SecondsLeft;

            // A new connection between the same ports can get the same id.
            return !closed.TryGetValue(connection.Id, out var before) || connection.SecondsLeft > before;
        }
    }

    /// <summary>Callers of a headless Service connect straight to its pods. Connections among those pods do not count.</summary>
    static ILookup<Ipv4, ObjectName> HeadlessServicesByPod(NetworkPlan plan, Predicate<ObjectName> maySleep) =>
        (from name in plan.Names
         let service = new ObjectName(ServiceKind.Kind, name.Namespace, name.Name)
         where name.Address is null && maySleep(service)
         from host in name.Hosts
         select (host.Address, Service: service)).ToLookup(one => one.Address, one => one.Service);
}
