using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Rollouts;
using Gossip.Core.Turns;

namespace Gossip.Core.Workloads;

/// <summary>Moves an <see cref="OrderedScaleDown"/> on when a pod of its StatefulSet changes. It runs on every node.</summary>
sealed class ScaleDownWatch(SlotTable slots) : INodePart, ISlotObserver
{
    public void OnSlots(List<PodId> pods, Turn turn)
    {
        var last = Uid.None;
        foreach (var pod in pods)
            if (pod.Workload != last && slots.Objects.Find(last = pod.Workload) is { } set && OrderedScaleDown.HasSurplus(set))
                slots.Derive(set, gone: false, turn.Now);
    }
}
