using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tables.Rollouts;

/// <summary>
/// A StatefulSet with the policy OrderedReady loses one pod at a time, from the highest ordinal down, and only while the pods that stay
/// are ready. Until its turn, a surplus pod is still desired and stays in its Services. Pods on dead nodes are not waited for.
/// </summary>
static class OrderedScaleDown
{
    public static bool HasSurplus(CatalogObject workload) => workload.Spec is { Template: not null } spec
        && ObjectKinds.WorkloadOf(workload.Name)!.StartsInOrder(workload.Json) && workload.Slots.Any(slot => IsSurplus(slot, spec));

    /// <summary>The surplus pods whose turn has not come.</summary>
    public static HashSet<PodId>? Waiting(CatalogObject workload, IMemberList members)
    {
        if (workload.IsDeleting || workload.NameConflict || workload.IsAsleep || !HasSurplus(workload)) return null;
        var spec = workload.Spec!;
        var ready = workload.Slots.Count(slot => !IsSurplus(slot, spec) && PodJudge.First(slot, members) is { IsReady: true });
        var isBlocked = ready < spec.Keys.Count;
        var firstUnready = workload.Slots.FirstOrDefault(slot => slot.IsDesired && IsUnready(slot, members));
        HashSet<PodId> waiting = [];
        foreach (var slot in workload.Slots.Where(slot => IsSurplus(slot, spec)).OrderByDescending(slot => slot.Id.Key))
        {
            // An unready pod goes only if no lower one is unready too.
            isBlocked |= slot != firstUnready && IsUnready(slot, members);
            if (isBlocked && PodJudge.First(slot, members) is not null) waiting.Add(slot.Id);
            isBlocked |= slot.Admissions.Any(run => !run.HasEnded && members.Find(run.Node) is { IsLive: true });
        }
        return waiting;
    }

    static bool IsUnready(Slot slot, IMemberList members) =>
        PodJudge.First(slot, members) is { IsReady: false, Phase: PodPhase.Running };

    static bool IsSurplus(Slot slot, WorkloadSpec spec) =>
        slot.Ownership is not { IsReleased: true } && spec.Keys.BinarySearch(slot.Id.Key) < 0;
}
