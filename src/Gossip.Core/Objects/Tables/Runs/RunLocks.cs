using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;

namespace Gossip.Core.Tables;

/// <summary>
/// Keeps runs apart that must not overlap. A run lock is a cell of a placement, which its node writes before the pod starts. It has no
/// timeout: it holds until the run is known to have ended, also if its object is deleted. (protocols/run-once.md)
/// </summary>
sealed class RunLocks(SlotTable slots, IMemberList members, NodeTimings timings)
{
    readonly Dictionary<ulong, List<Admission>> byKey = []; // looked up only

    /// <summary>A placement came, changed or went.</summary>
    public void Apply(Admission? before, Admission? after)
    {
        if (before?.RunLock is { } released && byKey.TryGetValue(released, out var holders))
        {
            holders.RemoveAll(holder => holder.Uid == before.Uid);
            if (holders.Count == 0) byKey.Remove(released);
        }
        if (after?.RunLock is not { } key || HasEnded(after)) return;
        if (!byKey.TryGetValue(key, out holders)) byKey.Add(key, holders = []);
        holders.Add(after);
    }

    /// <summary>The placements with that lock which may be running. The pods of one Job share a lock.</summary>
    public IEnumerable<Admission> RivalsOf(PodId pod, ulong key, Instant now) =>
        from holder in byKey.GetValueOrDefault(key) ?? []
        let isSibling = holder.Run.Pod.Workload == pod.Workload && holder.Run.Pod.Key != pod.Key
        where !isSibling && IsHeld(holder, now) && !IsFenced(holder, pod)
        select holder;

    /// <summary>It has a lock, and nobody knows that its run has ended.</summary>
    public bool IsHeld(Admission placement, Instant now) =>
        placement.RunLock is not null && !HasEnded(placement) && !IsNodeGone(placement, now) && !IsFenced(placement, placement.Run.Pod);

    /// <summary>Other runs may wait for the node, so it must stay listed until it returns or an operator deletes it.</summary>
    public bool AreHeldBy(NodeId node, Instant now) =>
        slots.AdmissionsOf(node).Any(placement => IsHeld(placement, now) && slots.Find(placement.Run.Pod)?.Home != node);

    /// <summary>Its node cannot say whether it still runs.</summary>
    public bool IsInDoubt(Admission placement) =>
        members.Find(placement.Node) is not { IsLive: true } || placement.Status.Reason == PodReasons.RuntimeLost;

    /// <summary>The runs in doubt that keep a pod from starting. None on a side that may be the one that is cut off.</summary>
    public Admission[] InDoubtFor(Slot slot, Instant now) =>
        PodWork.LockOf(slot, slots.Objects) is { } key && members.MayStart(WorkClass.NeverTwice)
            ? [.. RivalsOf(slot.Id, key, now).Where(IsInDoubt)]
            : [];

    /// <summary>A node says that it leaves before it stops its pods, and withdraws each placement when that has ended.</summary>
    public bool MayBeStopping(Admission placement, Member left, Instant now) => !placement.HasEnded
        && now < left.Since + timings.Comeback + (slots.Find(placement.Run.Pod)?.Template.TerminationGrace ?? timings.AwayGrace);

    public bool HasReplicatedVolume(Slot slot) =>
        slot.IsPinned && MountedVolumes.Of(slot, slots.Objects).Any(volume => volume.IsReplicated);

    /// <summary>A pod that has failed can still be in its grace period.</summary>
    static bool HasEnded(Admission placement) =>
        placement.HasEnded && placement.Status.Containers.All(container => container.Stage != ContainerStage.Running);

    bool IsNodeGone(Admission placement, Instant now) => members.IsDeleted(placement.Node)
        ? members.Find(placement.Node) is not { IsLive: true }
        : members.Find(placement.Node) is { State: MemberState.Left } left && !MayBeStopping(placement, left, now)
            && !IsOfLaterBoot(placement, left);

    /// <summary>The node has joined again, and its rows have arrived here before its member record.</summary>
    static bool IsOfLaterBoot(Admission placement, Member left) => placement.Status.ToldAs.Boot > left.Incarnation.Boot;

    /// <summary>The pod's replicated volume has a new owner, so a run on the silent node can write nothing that lasts.</summary>
    bool IsFenced(Admission placement, PodId pod) =>
        IsInDoubt(placement) && slots.Find(pod) is { } slot && slot.Home != placement.Node && HasReplicatedVolume(slot);
}
