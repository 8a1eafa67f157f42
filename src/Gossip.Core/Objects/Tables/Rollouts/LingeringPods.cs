using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Tables.Rollouts;

/// <summary>
/// Some pods are desired only because they run: a StatefulSet's surplus (<see cref="OrderedScaleDown"/>), and a daemon's pod on a node
/// that was tainted later. So every node derives such a workload again when one of its pods changes, and an adopter when
/// a pod that it counts does.
/// </summary>
sealed class LingeringPods(SlotTable slots, IMemberList members) : INodePart, ISlotObserver
{
    public void OnSlots(List<PodId> pods, Turn turn)
    {
        CatalogObject? workload = null;
        foreach (var pod in pods)
        {
            var isNext = pod.Workload != workload?.Uid;
            if (isNext) workload = slots.Objects.Find(pod.Workload);
            if (workload is not null && (isNext && OrderedScaleDown.HasSurplus(workload) || IsOnTaintedNode(workload, pod)))
                slots.Derive(workload, gone: false, turn.Now);
            if (!isNext || slots.Ownership.IsEmpty) continue;
            foreach (var adopter in slots.Ownership.AdoptersFrom(pod.Workload)) slots.Derive(adopter, gone: false, turn.Now);
        }
    }

    bool IsOnTaintedNode(CatalogObject workload, PodId pod) => ObjectKinds.WorkloadOf(workload.Name) is { IsOnEveryNode: true }
        && members.Find(pod.Key.Node) is not null && !slots.SettingsOf(pod.Key.Node).Taints.IsEmpty;
}
