using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Keeps this node from taking pods that its side of a partition may not start (<see cref="WorkRule"/>). A guest also holds back when
/// others fall silent, because it is likely the one cut off.
/// </summary>
sealed class PartitionBids(Catalog objects, IMemberList members)
{
    readonly HashSet<WorkClass> heldBack = []; // looked up only

    public Objection ObjectionTo(Slot slot)
    {
        var work = PodWork.ClassOf(slot, objects);
        if (members.Find(members.Self) is not { } self) return default;

        // Until it has synced, a node does not know which of the pods that waited have run on the other side.
        var isReturning = members.Authority.State == AuthorityState.Returning;
        var mustWait = isReturning ? heldBack.Contains(work) && work != WorkClass.Replicated : !members.MayStart(work);
        if (mustWait) heldBack.Add(work);
        else heldBack.Remove(work);
        if (!mustWait && !self.IsGuest) return default;

        var isUnshared = PodWork.IsUnshared(slot, objects, members) || (work == WorkClass.Replicated && IsOwn(slot, self));
        if (isUnshared) return default;
        return mustWait ? new(Rejection.NotReady, WhyHeldBack(work)) : ObjectionAsGuest(slot, self, isReturning);
    }

    string WhyHeldBack(WorkClass work) => work == WorkClass.Replicated
        ? $"takes no new pods because {members.WhyWaiting()}"
        : $"it may run on another side because {members.WhyWaiting()}";

    Objection ObjectionAsGuest(Slot slot, Member self, bool isReturning)
    {
        foreach (var placement in slot.Admissions)
        {
            if (placement.HasEnded || placement.Node == self.Id) continue;
            if (isReturning || MayBeBehindPartition(placement.Node))
                return new(Rejection.Behind, "is a guest, and cannot tell yet whether the pod's node is lost");
        }
        return default;
    }

    /// <summary>A guest finds its peers dead one by one, so it takes the word of a regular node that it is not cut off itself.</summary>
    bool MayBeBehindPartition(NodeId node) => members.Find(node) switch
    {
        null => members.AuthorityWatch?.RegularHeardAt is null,
        { State: MemberState.Suspect } => true,
        { State: MemberState.Dead } dead => !(members.AuthorityWatch?.RegularHeardAt > dead.Since),
        _ => false,
    };

    bool IsOwn(Slot slot, Member self)
    {
        if (slot.Home == self.Id || slot.Template.NodeName == self.Name || IsWrittenHere(slot)) return true;
        if (ObjectKinds.WorkloadOf(slot.Workload) is DaemonSetKind) return slot.Id.Key == SlotKey.Of(self.Id);
        if (slot.Wake is { } wake) return wake.Node == self.Name;
        if (slot.Admissions.Any(placement => placement.Node == self.Id && IsLatest(placement))) return true;
        // A node that is out of reach cannot withdraw its placement. So a last run that left none was on this side.
        var hasRun = slot.NextEpoch > Epoch.First;
        return hasRun && !slot.Admissions.Any(placement => placement.Node != self.Id && (IsLatest(placement) || slot.Counts(placement)));

        bool IsLatest(Admission placement) => placement.Run.Epoch.Next >= slot.NextEpoch;
    }

    /// <summary>Somebody applied it on this side of the partition.</summary>
    bool IsWrittenHere(Slot slot) => objects.Find(slot.Id.Workload) is { } workload
        && members.Authority.IsUnshared(workload.Row[Fields.Template]?.Stamp ?? workload.CreatedAt);
}
