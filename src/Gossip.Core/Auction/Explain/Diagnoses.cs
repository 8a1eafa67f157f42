using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Core.Explain;

/// <summary>
/// Says of pending pods what keeps them from every node, by the same filters with which an auctioneer looks for
/// candidates, and where those pass by what the nodes themselves answered in the last round. Pods of one template share
/// the work, so a view with ten thousand alike pending pods costs one look at every node. Thread-safe; made on demand,
/// away from the node's loop.
/// </summary>
sealed class Diagnoses(ClusterView view)
{
    sealed record Found(Diagnosis Diagnosis, HashSet<NodeId> Fitting);

    readonly Lock gate = new();
    Survey? placed, waiting;

    /// <summary>A board, and what was found on it for each template.</summary>
    sealed record Survey(Board Board, Dictionary<(Uid Workload, ulong Template, NodeId? Home), Found> Known);

    /// <summary>Null for a pod that runs, has run, or waits for its gates, its PriorityClass, or the node that has its volumes.</summary>
    public Diagnosis? Of(PodView pod)
    {
        if (Find(pod) is not var (found, board) || IsBound(pod.Summary, board)) return null;
        // of a gang, what refused may have been held for its other pods
        return pod.HasFailedScheduling && pod.Gang.Length == 0 ? Correct(found, pod.Summary!) : found.Diagnosis;
    }

    /// <summary>Whether two views have the same nodes, placed pods and objects that a diagnosis reads.</summary>
    public static bool HaveSameInputs(ClusterView one, ClusterView other) =>
        one.PodIndex.Placed == other.PodIndex.Placed
        && one.Nodes.Select(node => (node.Member, node.Version)).SequenceEqual(other.Nodes.Select(node => (node.Member, node.Version)))
        && !one.ObjectIndex.Since(other.ObjectIndex).Any(pair =>
            ObjectKinds.RoleOf((pair.Before ?? pair.After)!.Name) is KindRole.NamespaceLabels or KindRole.Claim or KindRole.Priority);

    /// <summary>Whether the nodes look the same to a pod, and so to all of its template and home, in another view.</summary>
    public bool Agrees(Diagnoses other, PodView pod) => (Find(pod), other.Find(pod)) switch
    {
        (null, null) => true,
        (var (one, _), var (two, _)) => one.Diagnosis.Line == two.Diagnosis.Line && one.Fitting.SetEquals(two.Fitting),
        _ => false,
    };

    (Found Found, Board Board)? Find(PodView pod)
    {
        if (pod.Standing is not null || pod.Phase != PodPhase.Pending || !pod.Template.SchedulingGates.IsEmpty || LacksClass(pod.Template)
            || pod.IsForbidden)
            return null;
        lock (gate)
        {
            // Other Pending pods matter only to a pod that needs a neighbour, and then one of each template will do.
            var (board, known) = pod.Template.PodAffinity.Required.IsEmpty
                ? placed ??= SurveyOf(view.PodIndex.Placed)
                : waiting ??= SurveyOf(view.PodIndex.Placed.Concat(view.PodIndex.All
                    .Where(one => one is { Admissions.IsEmpty: true, Standing: null, Phase: PodPhase.Pending })
                    .DistinctBy(one => (one.OwnerUid, one.Id.Template))));
            var slot = board.Find(pod.Id) ?? board.Outside(pod);
            var alike = (slot.Id.Workload, slot.Id.Template, slot.Home);
            if (known.TryGetValue(alike, out var found)) return (found, board);
            if (board.Find(pod.Id) is null) board.Add(slot);
            return (known[alike] = Look(slot, board), board);
        }
    }

    Survey SurveyOf(IEnumerable<PodView> pods) => new(new Board(view, pods), []);

    /// <summary>Only a node that is gone may have it, with its volumes: what others say of it does not matter.</summary>
    static bool IsBound(RoundSummary? round, Board board) => round is { Asked: 0, Answers.Length: > 0 }
        && !round.Answers.Any(answer => board.Nodes.Any(node => node.Member.Id == answer.Node));

    bool LacksClass(PodTemplate pod) => pod.PriorityClassName.Length > 0 && PriorityClass.BuiltIn(pod.PriorityClassName) is null
        && !view.ObjectIndex.Named(new ObjectName(PriorityClassKind.Kind, "", pod.PriorityClassName)).Any(held => !held.Deleting);

    /// <summary>The nodes that refuse a pod as the board stands.</summary>
    internal static Diagnosis Of(Slot slot, Board board) => Look(slot, board).Diagnosis;

    static Found Look(Slot slot, Board board)
    {
        var fitting = new HashSet<NodeId>();
        var causes = new Dictionary<(int Filter, string Cause), SharedCause>();
        var possible = Array.FindAll(board.Nodes, node => !slot.HasHomeOtherThan(node.Member.Id));
        foreach (var node in possible)
        {
            if (Filtering.Object(slot.Template, board.Facts(node, slot)) is not { } objection)
            {
                fitting.Add(node.Member.Id);
                continue;
            }
            var key = (objection.Filter, objection.Verdict.Cause!);
            if (!causes.TryGetValue(key, out var shared)) causes.Add(key, shared = new SharedCause());
            shared.Count(node.Member.Name, objection);
        }
        ImmutableArray<RefusalGroup> groups =
        [
            .. causes.OrderByDescending(told => told.Key.Filter).ThenByDescending(told => told.Value.Nodes)
                .ThenBy(told => told.Key.Cause, StringComparer.Ordinal)
                .Select(told => told.Value.ToGroup(told.Key.Cause)),
        ];
        if (board.Nodes.Length - possible.Length is > 0 and var others)
        {
            var isDaemon = ObjectKinds.WorkloadOf(slot.Workload) is { IsOnEveryNode: true };
            groups = groups.Add(
                new RefusalGroup(isDaemon ? "are not this DaemonSet pod's node" : "do not have its volumes", others, "", ""));
        }
        var hopeless = Contradiction.Of(slot.Template) ?? AffinityCircle.Of(slot, board.Slots) ?? "";
        return new Found(new Diagnosis(board.Nodes.Length, fitting.Count, groups, hopeless), fitting);
    }

    /// <summary>Nodes that look feasible from here and refused by their own books: those know.</summary>
    static Diagnosis Correct(Found found, RoundSummary round)
    {
        var refused = round.Answers.Where(answer => !answer.IsBid && found.Fitting.Contains(answer.Node))
            .GroupBy(answer => PendingReason.Short(answer.Why), StringComparer.Ordinal)
            .OrderByDescending(group => group.Count()).ThenBy(group => group.Key, StringComparer.Ordinal)
            .Select(group => new RefusalGroup($"rejected it in the auction: {group.Key}", group.Count(), "", "")).ToArray();
        return refused.Length == 0 ? found.Diagnosis : found.Diagnosis with
        {
            Fit = found.Diagnosis.Fit - refused.Sum(group => group.Nodes),
            Refusals = [.. refused, .. found.Diagnosis.Refusals],
        };
    }

    /// <summary>Counts the nodes of one cause and keeps the nearest: with the fewest other objections, then by the least.</summary>
    sealed class SharedCause
    {
        (int Others, long Miss) least = (int.MaxValue, long.MaxValue);
        string nearest = "", near = "";

        public int Nodes { get; private set; }

        public void Count(string node, in FirstObjection objection)
        {
            Nodes++;
            if (objection.Verdict.Near is not { } words || (objection.Others, objection.Verdict.Miss).CompareTo(least) >= 0) return;
            (least, nearest, near) = ((objection.Others, objection.Verdict.Miss), node, words);
        }

        public RefusalGroup ToGroup(string cause) => new(cause, Nodes, nearest, near);
    }
}
