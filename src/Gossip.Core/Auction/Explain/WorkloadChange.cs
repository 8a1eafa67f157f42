using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.View;

namespace Gossip.Core.Explain;

/// <summary>
/// What writing a workload does to its pods: which stay, which go, which come. Chosen as the slot table would.
/// </summary>
sealed class WorkloadChange
{
    readonly List<(PodView Pod, string Because)> leave = [];

    WorkloadChange(ObjectName name, PodTemplate template, int before, int after) =>
        (Name, Template, Before, After) = (name, template, before, after);

    public ObjectName Name { get; }
    public PodTemplate Template { get; }
    public int Before { get; }
    public int After { get; }

    /// <summary>Those that have a place, and keep it.</summary>
    public List<PodView> Stay { get; } = [];

    public IReadOnlyList<(PodView Pod, string Because)> Leave => leave;

    /// <summary>Those without a place, by ordinal: new ones, and those that are there already and pending.</summary>
    public List<Slot> Come { get; } = [];

    /// <returns>Null for what is no workload, or derives no pod.</returns>
    /// <param name="pods">Of every object that is there, by its uid.</param>
    /// <param name="problem">Of a workload that derives no pod: why, with the field; else empty.</param>
    public static WorkloadChange? Of(Intent intent, ClusterView view, ILookup<Uid, PodView> pods, Board board, out string problem)
    {
        problem = "";
        if (ObjectKinds.WorkloadOf(intent.Name) is not { } kind) return null;
        ReadOnlyMemory<byte> Json(string path) => ObjectRules.Json(intent.Fields, path);
        var spec = kind.Derive(Json, intent.Fields.Select(field => field.Path), null, null);
        if (spec.Template is not { } template)
        {
            problem = $"{spec.Field}: {spec.Problem}";
            return null;
        }
        var held = view.Objects.FirstOrDefault(held => held.Name == intent.Name && !held.Deleting && !held.NameConflict);
        if (held is { IsAsleep: true } && held.TemplateHash == template.Hash && IdleTimeout.In(Json(Fields.Annotations)) is not null)
            return new WorkloadChange(intent.Name, template, before: 0, after: 0); // it stays asleep
        var present = held is null ? [] : pods[held.Uid].Where(pod => !pod.Deleting).ToArray();
        var keys = (kind switch
        {
            { IsOnEveryNode: true } => NodesOf(template, view),
            { RunsToEnd: true } => AtATime(spec.Keys, present, JobTerms.Read(Json), held?.Job),
            { IsScaled: true } =>
                ScaleChoice.KeptFirst(present.Select(pod => (pod.Id.Key, pod.Standing)), template, board.LabelsOf)
                    .Union(spec.Keys).Take(spec.Keys.Count),
            _ => spec.Keys,
        }).ToHashSet();
        var change = new WorkloadChange(intent.Name, template, present.Length, keys.Count);
        foreach (var pod in present.OrderBy(pod => pod.Id.Key))
            if (pod.Id.Template != template.Hash) change.leave.Add((pod, "its template changes"));
            else if (!keys.Remove(pod.Id.Key)) change.leave.Add((pod, "scaled down"));
            else if (pod.Standing is null && pod.Phase == PodPhase.Pending && board.Find(pod.Id) is { } waiting) change.Come.Add(waiting);
            else change.Stay.Add(pod);
        var uid = held?.Uid ?? new Uid(StableHash.Of(intent.Name.ToString()), 1); // nobody has it yet; only ties of scores depend on it
        foreach (var key in keys.OrderBy(key => key.Value))
            change.Come.Add(NewSlot(intent.Name, new PodId(uid, key, template.Hash), template));
        return change;
    }

    static IEnumerable<SlotKey> NodesOf(PodTemplate daemon, ClusterView view) => view.Nodes
        .Where(node => NodeBook.Admits(node.Member, new NodeSettings(node.Labels, node.Taints, node.Unschedulable), daemon))
        .Select(node => SlotKey.Of(node.Member.Id));

    /// <summary>The pods of a Job that have ended, and as many others as may run at a time.</summary>
    static IEnumerable<SlotKey> AtATime(IEnumerable<SlotKey> completions, PodView[] present, JobTerms terms, JobView? job)
    {
        var ended = present.Where(pod => pod.HasEnded).Select(pod => pod.Id.Key).ToArray();
        return ended.Concat(completions.Except(ended).Take(terms.IsSuspended || job?.EndedAt is not null ? 0 : terms.Parallelism));
    }

    static Slot NewSlot(ObjectName workload, PodId id, PodTemplate template) =>
        new(id, workload, template) { IsDesired = true };
}
