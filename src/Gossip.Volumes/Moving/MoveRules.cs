using Gossip.Core.Explain;
using Gossip.Core.Kinds;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.View;

namespace Gossip.Volumes.Moving;

/// <summary>Whether, where and when a group of claims may move. Each reason names its remedy.</summary>
sealed class MoveRules(ClaimGroup group, ClusterView view)
{
    /// <summary>Null if it may move at all.</summary>
    public string? WhyNotMovable(string target)
    {
        foreach (var claim in group.Claims.Where(claim => ClaimGroup.NodeOf(claim) is { } node && node != target))
        {
            var (name, node) = (claim.Name.Name, ClaimGroup.NodeOf(claim));
            if (claim.LocalVolume is null) return $"claim {name} has PersistentVolume {claim.Volume} on node {node}, which cannot be moved";
            if (claim.Deleting) return $"claim {name} is being deleted";
            if (claim.WhyLost is { } lost) return $"claim {name} is lost: {lost}";
            if (Find(node!) is not { Member.IsLive: true }) return $"the volume of {name} is on node {node}, which is down: start it first";
        }
        return group.Pods.FirstOrDefault(pod => ObjectKinds.WorkloadOf(pod.Owner) is { IsOnEveryNode: true }) is { } daemon
            ? $"pod {daemon.Name} belongs to a DaemonSet, so it cannot follow the volume"
            : null;
    }

    /// <summary>Null if the node can take the claims and run their pods.</summary>
    public string? WhyNot(string target)
    {
        if (Find(target) is not { } node) return $"there is no node {target}: see 'gossip members'";
        if (!node.Member.IsLive) return $"node {target} is down: start it, or choose another";
        if (node.Allocatable.Pods == 0) return $"node {target} runs no pods: choose another";
        if (node.Unschedulable) return $"node {target} is cordoned: run 'gossip uncordon {target}', or choose another";
        var bytes = group.Volumes.Where(volume => volume.Node != target).Sum(volume => volume.Size);
        return bytes > 0 && bytes > Unclaimed(node)
            ? $"node {target} has too little disk left beside its other claims: choose another"
            : WhyPodsCannotRun(node);
    }

    /// <summary>The other nodes, the best first: those with a part of the group, then by the disk left, and guests last.</summary>
    public IEnumerable<string> Targets(string? source) => view.Nodes.Where(node => node.Member.IsLive && node.Member.Name != source)
        .OrderByDescending(node => group.Volumes.Any(volume => volume.Node == node.Member.Name))
        .ThenBy(node => node.Member.IsGuest).ThenByDescending(Unclaimed)
        .Select(node => node.Member.Name);

    public bool CanReplicate(string node) => Find(node) is { } found && ReplicaNodes.IsAble(found.Member);

    /// <summary>The name of a disruption budget that does not allow stopping the pods now; null if there is none.</summary>
    public string? BlockingBudget()
    {
        foreach (var status in view.Budgets)
        {
            if (view.ObjectIndex.Find(status.Uid) is not { } held) continue;
            var budget = new Budget(held.Uid, held.Name, DisruptionBudget.Read(path => held[path] ?? default));
            if (group.Pods.Count(pod => pod.Ready && budget.Selects(pod.Namespace, pod.Labels)) > status.Status.DisruptionsAllowed)
                return held.Name.Name;
        }
        return null;
    }

    NodeView? Find(string name) => view.Nodes.FirstOrDefault(node => node.Member.Name == name);

    long Unclaimed(NodeView node) => node.Allocatable.Disk.Value - view.ObjectIndex.OfKind(PersistentVolumeClaimKind.Kind)
        .Select(claim => claim.LocalVolume).OfType<LocalVolume>().Where(its => its.Node == node.Member.Name).Sum(its => its.Size);

    string? WhyPodsCannotRun(NodeView target)
    {
        if (group.Pods.Count == 0) return null;
        var board = new Board(view, view.PodIndex.Placed);
        var node = board.Nodes.Single(one => one.Member.Id == target.Member.Id);
        foreach (var pod in group.Pods) board.Remove(pod.Id);
        var waiting = group.Pods.Select(pod => board.Outside(pod with { Admissions = [], Standing = null })).ToList();
        waiting.ForEach(board.Add);
        // In any order that works, because one may need another as its neighbour.
        while (waiting.Find(slot => Filtering.Passes(slot.Template, board.Facts(node, slot))) is { } next)
        {
            board.Put(next, node);
            waiting.Remove(next);
        }
        return waiting is not [var left, ..] ? null
            : $"pod {left.Name} cannot run on node {target.Member.Name}: {Filtering.Check(left.Template, board.Facts(node, left)).Reason}";
    }
}
