using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;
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

    sealed record Alike(Uid Workload, ulong Template, NodeId? Home, bool HasFailed);

    /// <summary>The pods that may have a diagnosis.</summary>
    public static readonly DerivedIndex<PodView, PodView> Waiting = PodIndex.Subset(IsWaiting);

    /// <summary>Those of them with a required pod affinity.</summary>
    public static readonly DerivedIndex<PodView, PodView> NeedNeighbours =
        PodIndex.Subset(pod => IsWaiting(pod) && !pod.Template.PodAffinity.Required.IsEmpty);

    /// <summary>The pods that can keep away one without rules of its own. What the others take is in their nodes' free capacity.</summary>
    static readonly DerivedIndex<PodView, PodView> Obstacles = PodIndex.Subset(pod => PodIndex.IsPlaced(pod)
        && (RuleBook.HasRules(pod.Template) || !pod.Template.HostPorts.IsDefaultOrEmpty || pod.Template.Device is not null));

    Board? obstacles, placed, waiting;

    /// <summary>Later views may take over its results, and add their own.</summary>
    public bool IsReusable { get; init; }

    /// <summary>It has taken over results that its own view might not give.</summary>
    public bool IsStale { get; private init; }

    /// <summary>About how many results it has.</summary>
    public int Count => Known.Count;

    /// <summary>Also the lock for the boards. Looked up only.</summary>
    Dictionary<Alike, Found> Known { get; init; } = [];

    /// <summary>For another view, in which only templates without a result are diagnosed.</summary>
    public Diagnoses ReusedFor(ClusterView next) => new(next)
    {
        Known = Known,
        IsReusable = true,
        IsStale = IsStale || !HaveSameInputs(view, next) || view.PodIndex != next.PodIndex && next.PodIndex.Get(NeedNeighbours).Count > 0,
    };

    public bool SharesResultsWith(Diagnoses other) => Known == other.Known;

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
        && HaveSameObjects(one, other);

    /// <summary>Whether they differ at most in their pods, and in what nodes report about their capacity.</summary>
    public static bool DifferOnlyInLoad(ClusterView one, ClusterView other) =>
        one.Nodes.Length == other.Nodes.Length && HaveSameObjects(one, other) && !one.Nodes.Where((node, at) =>
            node.Member.Card != other.Nodes[at].Member.Card || node.Member.State != other.Nodes[at].Member.State).Any();

    static bool HaveSameObjects(ClusterView one, ClusterView other) => !one.ObjectIndex.All.ChangedSince(other.ObjectIndex.All).Any(held =>
        ObjectKinds.RoleOf(held.Name) is KindRole.NamespaceLabels or KindRole.Claim or KindRole.Priority or KindRole.NodeSettings);

    static bool IsWaiting(PodView pod) => pod is { Standing: null, Phase: PodPhase.Pending };

    /// <summary>Whether the nodes look the same to a pod, and so to all of its template and home, in another view.</summary>
    public bool Agrees(Diagnoses other, PodView pod) => (Find(pod), other.Find(pod)) switch
    {
        (null, null) => true,
        (var (one, _), var (two, _)) => one.Diagnosis.Line == two.Diagnosis.Line && one.Fitting.SetEquals(two.Fitting),
        _ => false,
    };

    (Found Found, Board Board)? Find(PodView pod)
    {
        if (!IsWaiting(pod) || !pod.Template.SchedulingGates.IsEmpty || LacksClass(pod.Template) || pod.IsForbidden) return null;
        lock (Known)
        {
            var board = BoardFor(pod.Template);
            var slot = board.Find(pod.Id) ?? board.Outside(pod);
            // A pod that has failed does not take over a result from when others like it still fitted.
            var alike = new Alike(slot.Id.Workload, slot.Id.Template, slot.Home, pod.HasFailedScheduling);
            if (Known.TryGetValue(alike, out var found)) return (found, board);
            if (board.Find(pod.Id) is null) board.Add(slot);
            return (Known[alike] = Look(slot, board), board);
        }
    }

    /// <summary>Other Pending pods matter only to a pod that needs a neighbour, and then one of each template will do.</summary>
    Board BoardFor(PodTemplate pod)
    {
        if (!RuleBook.HasRules(pod)) return obstacles ??= BoardOf(view.PodIndex.Get(Obstacles));
        if (pod.PodAffinity.Required.IsEmpty) return placed ??= BoardOf(view.PodIndex.Placed);
        return waiting ??= BoardOf(view.PodIndex.Placed.Concat(
            view.PodIndex.Get(Waiting).Where(one => one.Admissions.IsEmpty).DistinctBy(one => (one.OwnerUid, one.Id.Template))));
    }

    Board BoardOf(IEnumerable<PodView> pods) => new(view, pods, countsBudgets: false);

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
