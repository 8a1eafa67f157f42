using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Where the replicas of a workload are, including this node's awards that are not in the tables yet. The counts of a large workload are
/// kept between its rounds, so that a round looks only at the pods that have changed.
/// </summary>
sealed class SiblingIndex(SlotTable slots, IMemberList members, OpenPods open)
{
    /// <summary>Fewer replicas are counted anew for each round.</summary>
    const int MinKept = 64;

    sealed record Counts(List<Siblings> ByTemplate, HashSet<PodId> Changed);

    readonly Dictionary<Uid, Counts> workloads = [];
    readonly List<Uid> temporary = [];

    /// <summary>The result stays as it is until the workload's next round is planned.</summary>
    public Siblings Of(Slot slot, CatalogObject workload)
    {
        if (!workloads.TryGetValue(workload.Uid, out var counts))
        {
            workloads[workload.Uid] = counts = new Counts([], []);
            if (workload.Slots.Count < MinKept) temporary.Add(workload.Uid);
        }
        foreach (var pod in counts.Changed)
            foreach (var kept in counts.ByTemplate) Count(kept, pod, slots.Find(pod));
        counts.Changed.Clear();
        if (counts.ByTemplate.Find(kept => kept.Includes(slot.Id)) is { } known) return known;

        var siblings = new Siblings(slot);
        foreach (var other in workload.Slots) Count(siblings, other.Id, other);
        counts.ByTemplate.Add(siblings);
        // A rollout has begun. Starting afresh after this round drops the counts of the old templates.
        if (counts.ByTemplate.Count > 1) temporary.Add(workload.Uid);
        return siblings;
    }

    public void OnPlanned()
    {
        foreach (var workload in temporary) workloads.Remove(workload);
        temporary.Clear();
    }

    public void OnChanged(PodId pod)
    {
        if (workloads.Count == 0 || !workloads.TryGetValue(pod.Workload, out var counts)) return;
        counts.Changed.Add(pod);
        var replicas = slots.Objects.Find(pod.Workload)?.Slots.Count ?? 0;
        if (replicas < MinKept || counts.Changed.Count > 2 * replicas) workloads.Remove(pod.Workload);
    }

    /// <summary>A node has come or gone.</summary>
    public void Clear() => workloads.Clear();

    void Count(Siblings siblings, PodId pod, Slot? slot)
    {
        if (!siblings.Includes(pod)) return;
        if (slot is { IsDesired: true } && NodeOf(slot) is { } node)
            siblings.Set(pod, node, Siblings.ZoneOf(slots.SettingsOf(node).Labels));
        else siblings.Remove(pod);
    }

    NodeId? NodeOf(Slot slot)
    {
        var pod = open.Find(slot.Id);
        if (pod is { Stage: not AuctionStage.Waiting }) return pod.Node;
        foreach (var placement in slot.Admissions)
            if (slot.Counts(placement) && !placement.HasEnded && members.Find(placement.Node) is { HasPods: true })
                return placement.Node;
        return null;
    }
}
