using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Where the replicas of a workload are, including this auctioneer's awards that are not in the tables yet. Counts are built when this node
/// first calls an auction of the workload, and dropped with its last auction, so a cluster at rest keeps none.
/// </summary>
sealed class SiblingIndex(SlotTable slots, IMemberList members)
{
    sealed class Workload
    {
        public int Auctions { get; set; }
        public List<Siblings> Counts { get; } = [];
    }

    readonly Dictionary<Uid, Workload> workloads = [];
    readonly Dictionary<PodId, NodeId> awarded = [];

    public void OnAuctionOpened(PodId pod)
    {
        if (!workloads.TryGetValue(pod.Workload, out var workload)) workloads.Add(pod.Workload, workload = new Workload());
        workload.Auctions++;
    }

    public void OnAuctionDropped(PodId pod)
    {
        if (--workloads[pod.Workload].Auctions == 0) workloads.Remove(pod.Workload);
    }

    /// <summary>The siblings of a pod that has an auction. Null if it is its workload's only pod.</summary>
    public Siblings? Of(Slot slot)
    {
        if (Find(slot.Id) is { } known) return known;
        if (slots.Objects.Find(slot.Id.Workload) is not { Slots.Count: > 1 } owner) return null;
        var siblings = new Siblings(slot);
        workloads[slot.Id.Workload].Counts.Add(siblings);
        foreach (var other in owner.Slots)
            if (siblings.Includes(other.Id)) Recount(siblings, other.Id, other);
        return siblings;
    }

    public void Expect(PodId pod, NodeId node)
    {
        awarded[pod] = node;
        OnSlot(pod);
    }

    public void ExpectNoMore(PodId pod)
    {
        if (awarded.Remove(pod)) OnSlot(pod);
    }

    public void OnSlot(PodId pod)
    {
        if (Find(pod) is { } siblings) Recount(siblings, pod, slots.Find(pod));
    }

    Siblings? Find(PodId pod)
    {
        if (!workloads.TryGetValue(pod.Workload, out var workload)) return null;
        foreach (var siblings in workload.Counts)
            if (siblings.Includes(pod)) return siblings;
        return null;
    }

    void Recount(Siblings siblings, PodId pod, Slot? slot)
    {
        if (slot is { IsDesired: true } && NodeOf(slot) is { } node)
            siblings.Set(pod, node, Siblings.ZoneOf(slots.SettingsOf(node).Labels));
        else siblings.Remove(pod);
    }

    NodeId? NodeOf(Slot slot)
    {
        foreach (var admission in slot.Admissions)
            if (slot.Counts(admission) && !admission.Status.HasEnded && members.Find(admission.Node) is { HasPods: true })
                return admission.Node;
        return awarded.TryGetValue(slot.Id, out var node) ? node : null;
    }
}
