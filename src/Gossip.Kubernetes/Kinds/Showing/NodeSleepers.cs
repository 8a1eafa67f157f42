using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Node.Draining;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>The workloads that sleep on a node. They have no pods, so a drain that lists pods would not mention them.</summary>
static class NodeSleepers
{
    /// <summary>For a cordon, the most serious first.</summary>
    public static IEnumerable<string> Warnings(string node, ClusterView view)
    {
        var tied = VolumeTies.SleepersOn(node, view).Select(sleeper => sleeper.Name).ToArray();
        foreach (var name in tied)
            yield return $"{name.Namespace}/{name.Name} is asleep with a volume on node {node}, and cannot wake while that is off: "
                + "see 'gossip drain --help' for how to move it";
        var placed = view.Sleepers.All.Where(sleeper => sleeper.State.Phase == SleepPhase.Asleep && sleeper.HasPlacementOn(node));
        foreach (var name in placed.Select(sleeper => sleeper.Name).Except(tied))
            yield return $"{name.Namespace}/{name.Name} is asleep on node {node}, and may wake there until it is evicted. "
                + "Gossip's own drain and leave do that, and a cordon or kubectl's drain does not. "
                + "No replacement is tried: call it afterwards, to see that another node can start it";
    }
}
