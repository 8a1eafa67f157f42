using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;

namespace Gossip.Core.Scheduling;

/// <summary>Keeps a guest from starting pods that may still run elsewhere. When others fall silent, it is likely the one cut off.</summary>
sealed class GuestBids(Catalog objects, IMemberList members)
{
    public Objection ObjectionTo(Slot slot)
    {
        if (members.Find(members.Self) is not { IsGuest: true } self || IsOwn(slot, self)) return default;
        var isReturning = members.Authority.State == AuthorityState.Returning;
        if (members.IsGuestApart() && !isReturning) return new(Rejection.NotReady, $"takes no new pods, as {members.WhyWaiting()}");
        foreach (var placement in slot.Admissions)
        {
            if (placement.Status.HasEnded || placement.Node == self.Id) continue;
            if (isReturning || MayBeBehindPartition(placement.Node))
                return new(Rejection.Behind, "is a guest, and cannot tell yet whether the pod's node is lost");
        }
        return default;
    }

    /// <summary>A guest finds its peers dead one by one, so it takes the word of a regular node that it is not cut off itself.</summary>
    bool MayBeBehindPartition(NodeId node) => members.Find(node) switch
    {
        null => members.RegularHeardAt is null,
        { State: MemberState.Suspect } => true,
        { State: MemberState.Dead } dead => !(members.RegularHeardAt > dead.Since),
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
