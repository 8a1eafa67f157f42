using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.Scheduling;

/// <summary>The order of waiting pods: by priority, and then by age. The lesser comes first.</summary>
/// <param name="Since">When the pod began to wait.</param>
/// <param name="Created">When its workload was created, which orders the pods that a starting node finds all at once.</param>
readonly record struct QueuePosition(int Priority, Stamp Since, Stamp Created, PodId Pod) : IComparable<QueuePosition>
{
    /// <summary>
    /// A bare Pod is as old as its object, and a pod that has run before as old as its workload. Other pods count from when this node
    /// first saw them, or all future pods of an old Job would come first.
    /// </summary>
    public static QueuePosition Of(Slot slot, SlotTable slots, WallTime now)
    {
        var created = slots.Objects.Find(slot.Id.Workload)?.CreatedAt ?? Stamp.At(now);
        var isAsOld = PodKind.IsOf(slot.Workload) || slot.NextEpoch != Epoch.First;
        return new QueuePosition(slots.PriorityOf(slot), isAsOld ? created : Stamp.At(now), created, slot.Id);
    }

    public bool IsAheadOf(in QueuePosition other) => CompareTo(other) < 0;

    public int CompareTo(QueuePosition other) =>
        Priority != other.Priority ? other.Priority.CompareTo(Priority)
        : Since != other.Since ? Since.CompareTo(other.Since)
        : Created != other.Created ? Created.CompareTo(other.Created)
        : Pod.CompareTo(other.Pod);
}
