using Gossip.Core.Explain;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Kubernetes.Plans;

/// <summary>A workload whose replicas all share one node, although another node could take one.</summary>
sealed record ColocatedReplicas(ObjectName Workload, string Node, int Count)
{
    public const string Remedy = "Run 'gossip rebalance'. If that may not move them, delete one of the pods.";

    static readonly string[] WorkloadKinds =
        [DeploymentKind.Kind, StatefulSetKind.Kind, ReplicaSetKind.Kind, ReplicationControllerKind.Kind];

    public string Message => $"all {Count} replicas run on {Node}, and would fail together";

    public static IEnumerable<ColocatedReplicas> In(ClusterView view)
    {
        if (view.Nodes.Length < 2 || view.PacksPods) yield break;
        Board? board = null;
        foreach (var workload in WorkloadKinds.SelectMany(kind => view.ObjectIndex.OfKind(kind)))
        {
            if (PodsOnOneNode(workload, view) is not [var first, _, ..] pods) continue;
            if (first.IsPinned || first.Template.Volumes.Any(volume => volume is HostPathVolume)) continue;
            board ??= new Board(view, view.PodIndex.Placed);
            if (FitsElsewhere(first, board)) yield return new(workload.Name, first.NodeName, pods.Count);
        }
    }

    /// <summary>Empty also while a pod is unready or moving, which is reported as such.</summary>
    static List<PodView> PodsOnOneNode(ObjectView workload, ClusterView view)
    {
        List<PodView> pods = [];
        foreach (var pod in view.PodsOf(workload.Uid).Where(pod => !pod.Deleting))
        {
            pods.Add(pod);
            if (!pod.Ready || pod.NodeName != pods[0].NodeName || Why.MoveOf(pod, view) is { State: MoveState.Moving }) return [];
        }
        return pods;
    }

    /// <summary>Not if its preferences keep it where it is.</summary>
    static bool FitsElsewhere(PodView pod, Board board)
    {
        var holder = Array.Find(board.Nodes, node => node.Member.Id == pod.Standing!.Node);
        if (holder is null || board.Find(pod.Id) is not { Home: null } slot) return false;
        var rules = SchedulingRules.Default;
        var affinity = rules.Affinity(slot.Template, board.Facts(holder, slot));
        return board.Nodes.Where(node => node != holder).Select(node => board.Facts(node, slot))
            .Any(facts => Filtering.Passes(slot.Template, facts) && rules.Affinity(slot.Template, facts) >= affinity);
    }
}
