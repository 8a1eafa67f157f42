using Gossip.Core.Kinds;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;

namespace Gossip.Simulation.Checkers;

/// <summary>
/// A13: at rest, on equal nodes with free capacity, the numbers of a workload's replicas differ by at most one between nodes, and between
/// zones as far as that allows. It counts what the runtimes run. Only for runs without faults: replicas do not move back to a node
/// that returns.
/// </summary>
internal sealed class EvenSpreadChecker(World world) : Checker(world, "A13")
{
    public const string ZoneLabel = "topology.kubernetes.io/zone";

    public override void AtRest()
    {
        if (Uneven(World) is { } found) Violated(found.Node, found.What);
        else CheckZones();
    }

    /// <summary>Null if every workload is even over the nodes.</summary>
    public static Shortcoming? Uneven(World world)
    {
        foreach (var (name, _, counts) in Counts(world))
            if (counts.Max() - counts.Min() > 1)
                return new Shortcoming("A13", null, $"the nodes run {string.Join(", ", counts)} replicas of {name}");
        return null;
    }

    /// <summary>Uneven zones are wrong if moving one replica would help them and keep the nodes even.</summary>
    void CheckZones()
    {
        foreach (var (name, kind, counts) in Counts(World))
        {
            // Replicas that moved to a late host were placed before all zones existed. A StatefulSet cannot choose which pods to remove.
            if (name == HostApps.Workload || kind == StatefulSetKind.Kind && counts.Sum() < World.Nodes.Length) continue;
            int InZoneOf(SimNode node) => World.Nodes.Where(other => ZoneOf(other) == ZoneOf(node)).Sum(other => counts[other.Index]);
            foreach (var from in World.Nodes)
                if (World.Nodes.FirstOrDefault(to => counts[to.Index] < counts[from.Index] && InZoneOf(to) + 1 < InZoneOf(from)) is { } to)
                {
                    Violated(from, $"zone {ZoneOf(from)} runs {InZoneOf(from)} replicas of {name}, and zone {ZoneOf(to)} {InZoneOf(to)}");
                    return;
                }
        }
    }

    static string? ZoneOf(SimNode node) => node.Config.Card.Labels[ZoneLabel];

    static IEnumerable<(string Name, string Kind, int[] Counts)> Counts(World world) =>
        from workload in world.Nodes[0].Machine!.Slots.Objects.All
        where workload.Spec is { Keys.Count: > 1 }
        select (workload.Name.Name, workload.Name.Kind, world.Nodes
            .Select(node => node.Runtime.Pods.Count(pod => pod.Key.Pod.Workload == workload.Uid && pod.Value.IsAnythingUp)).ToArray());
}
