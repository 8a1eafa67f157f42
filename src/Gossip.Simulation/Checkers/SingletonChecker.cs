using Gossip.Core.Primitives;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>
/// S1: at no instant does anything of two copies of a singleton run, on whatever machines, whatever is cut, paused, killed or
/// adrift. What counts is what the runtimes really run, not what anybody believes.
/// </summary>
internal sealed class SingletonChecker(World world) : Checker(world, "S1")
{
    readonly Dictionary<Uid, ObjectName> names = []; // of workloads, also of removed ones; looked up only

    public override void ContainerRan(SimNode node, PodRun run)
    {
        if (!node.Runtime.Pods.TryGetValue(run, out var started) || !started.Launch.Template.IsSingleton) return;
        World.Sometimes.Count("a singleton runs");
        if (node.Machine?.Slots.Find(run.Pod) is { } slot) names[run.Pod.Workload] = slot.Workload;
        foreach (var other in World.Nodes)
            foreach (var (elsewhere, pod) in other.Runtime.Pods)
                if (IsSame(elsewhere.Pod, run.Pod) && (other != node || elsewhere != run) && pod.IsAnythingUp)
                    Violated(
                        node,
                        $"starts {started.Launch.Name}, run {run.Epoch}, "
                        + $"while run {elsewhere.Epoch} of it runs on {other.Config.Card.Name}");
    }

    /// <summary>To its user it is the same singleton with another template, and when its workload is made anew.</summary>
    bool IsSame(PodId one, PodId other) => one.Key == other.Key && (one.Workload == other.Workload
        || names.TryGetValue(one.Workload, out var name) && name == names.GetValueOrDefault(other.Workload));
}
