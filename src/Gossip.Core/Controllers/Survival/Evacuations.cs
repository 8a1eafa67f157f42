using Gossip.Core.Explain;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.View;

namespace Gossip.Core.Survival;

/// <summary>
/// Places the pods of a lost node on the others, by the auction's filters. They are placed together, because they compete for the same
/// capacity and ports. It does not count on preemption.
/// </summary>
sealed class Evacuations(ClusterView view)
{
    readonly Dictionary<string, Dictionary<PodId, string>> objections = new(StringComparer.Ordinal); // by lost node; looked up only
    readonly NodeStates nodes = new(view);

    /// <param name="Replica">The only node that it can go to; null for any.</param>
    sealed record Mover(Slot Slot, string? Replica);

    /// <summary>A pod that is falling asleep counts again when it has ended.</summary>
    IEnumerable<PodView> Pods => view.PodIndex.All.Concat(SleepingPods.All(view).Where(pod => view.PodIndex.Find(pod.Id) is null));

    ILookup<string?, PodView> ByNode => field ??= Pods.ToLookup(NodeOf);

    ILookup<ObjectName, PodView> ByClaim => field ??= Pods.Where(IsWanted)
        .SelectMany(pod => PodStorage.ClaimsOf(pod, view), (pod, use) => (pod, use.Claim.Name)).ToLookup(use => use.Name, use => use.pod);

    public IEnumerable<PodView> PodsOf(ObjectName claim) => ByClaim[claim];

    /// <summary>The node that runs it, or that has the volume it waits for. Null for neither, and for a pod that has ended.</summary>
    public string? NodeOf(PodView pod) => !IsWanted(pod) ? null
        : pod.NodeName.Length > 0 ? pod.NodeName
        : PodStorage.ClaimsOf(pod, view).Select(use => PodStorage.NodeOf(use.Claim)).FirstOrDefault(node => node is not null);

    /// <summary>Null if another node can run it.</summary>
    public string? WhyNotReplaced(PodView pod, string lost)
    {
        if (IsDaemon(pod)) return "a DaemonSet's pod belongs to its node, and no other node runs one";
        if (pod.MustNotRepeat) return "it must not run a second time";
        if (!objections.TryGetValue(lost, out var found)) objections[lost] = found = Evacuate(lost);
        return found.GetValueOrDefault(pod.Id);
    }

    /// <summary>Says why no other node could wake a sleeping pod. Sleepers share capacity, so each is tried alone.</summary>
    public Func<PodView, string?> ObjectionsToWaking(string lost, List<PodView> sleeping)
    {
        var board = BoardWithout(lost, sleeping);
        return pod =>
        {
            var mover = new Mover(board.Outside(pod), ReplicaOf(pod));
            board.Add(mover.Slot);
            return TargetOf(mover, board) is null ? Explain(mover, board) : null;
        };
    }

    static bool IsWanted(PodView pod) => pod is { Deleting: false, HasEnded: false };

    static bool IsDaemon(PodView pod) => ObjectKinds.WorkloadOf(pod.Owner) is { IsOnEveryNode: true };

    Dictionary<PodId, string> Evacuate(string lost)
    {
        var leaving = ByNode[lost].Where(pod => !IsDaemon(pod) && !PodStorage.ClaimsOf(pod, view).Any(use => Stays(use.Claim))).ToList();
        var board = BoardWithout(lost, leaving);
        List<Mover> waiting =
        [
            .. from pod in leaving
               let replica = ReplicaOf(pod)
               orderby pod.Priority descending, replica is null
               select new Mover(board.Outside(pod with { Admissions = [], Standing = null }), replica),
        ];
        foreach (var mover in waiting) board.Add(mover.Slot);

        // A pod may need another as its neighbour, so those that failed get another try.
        while (waiting.RemoveAll(mover => TryPlace(mover, board)) > 0) { }
        return waiting.ToDictionary(mover => mover.Slot.Id, mover => Explain(mover, board));
    }

    bool Stays(ObjectView claim) =>
        PodStorage.NodeOf(claim) is not null && (claim.LocalVolume is not { } volume || nodes.CurrentReplicaOf(volume) is null);

    /// <summary>Volumes whose replicas are apart follow the one with the lowest uid.</summary>
    string? ReplicaOf(PodView pod) => PodStorage.ClaimsOf(pod, view).Select(use => use.Claim.LocalVolume).OfType<LocalVolume>()
        .OrderBy(volume => volume.Uid).Select(nodes.CurrentReplicaOf).FirstOrDefault();

    /// <summary>Free capacity comes from the nodes, so most of the pods that stay need not be on the board.</summary>
    Board BoardWithout(string lost, List<PodView> leaving)
    {
        var needsAll = leaving.Exists(pod => !pod.Template.PodAffinity.Required.IsEmpty || !pod.Template.PodAffinity.RequiredAnti.IsEmpty
            || !pod.Template.TopologySpread.IsEmpty);
        var staying = view.PodIndex.Placed.Where(pod => needsAll || !pod.Template.HostPorts.IsDefaultOrEmpty
            || pod.Template.Device is not null || !pod.Template.PodAffinity.RequiredAnti.IsEmpty);
        return new Board(
            view with { Nodes = view.Nodes.RemoveAll(node => node.Member.Name == lost) },
            staying.Where(pod => pod.NodeName != lost && NodeOf(pod) != lost));
    }

    static IEnumerable<BoardNode> Targets(Mover mover, Board board) =>
        board.Nodes.Where(node => mover.Replica is null || node.Member.Name == mover.Replica);

    static BoardNode? TargetOf(Mover mover, Board board) =>
        Targets(mover, board).FirstOrDefault(node => Filtering.Passes(mover.Slot.Template, board.Facts(node, mover.Slot)));

    static bool TryPlace(Mover mover, Board board)
    {
        var target = TargetOf(mover, board);
        if (target is not null) board.Put(mover.Slot, target);
        return target is not null;
    }

    static string Explain(Mover mover, Board board)
    {
        var template = mover.Slot.Template;
        var nearest = Targets(mover, board).MinBy(node => Filtering.Object(template, board.Facts(node, mover.Slot))?.Others);
        if (nearest is null) return mover.Replica is null ? "no other node runs pods" : $"the replica's node {mover.Replica} is stopped";
        var reason = Filtering.Check(template, board.Facts(nearest, mover.Slot)).Reason;
        return mover.Replica is null
            ? $"no other node could run it; on {nearest.Member.Name}: {reason}"
            : $"{mover.Slot.Workload.Name} could not run on the replica's node {mover.Replica}: {reason}";
    }
}
