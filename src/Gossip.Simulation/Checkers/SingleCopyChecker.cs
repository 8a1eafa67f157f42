using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>
/// A14: without a fault, a replica runs on one node only. For a StatefulSet or a host app's workload, a replica is the workload's name and
/// an ordinal, whatever its template, and whichever host created the object. Only for runs without faults or evictions.
/// </summary>
internal sealed class SingleCopyChecker(World world) : Checker(world, "A14")
{
    readonly Dictionary<Uid, ObjectName> names = []; // includes deleted workloads

    public override void ContainerRan(SimNode node, PodRun run)
    {
        if (node.Machine?.Slots.Find(run.Pod) is not { } slot) return;
        names[run.Pod.Workload] = slot.Workload;
        var isByOrdinal = slot.Template.StopsFirst || slot.Workload.Kind == StatefulSetKind.Kind;
        bool IsSame(PodId other) =>
            other == run.Pod || isByOrdinal && other.Key == run.Pod.Key && names.GetValueOrDefault(other.Workload) == slot.Workload;
        foreach (var other in World.Nodes)
            foreach (var (elsewhere, pod) in other.Runtime.Pods)
                if (other != node && IsSame(elsewhere.Pod) && pod.IsAnythingUp)
                    Violated(node, $"starts {slot.Name} as {run} while {elsewhere} runs on {other.Config.Card.Name}");
    }
}
