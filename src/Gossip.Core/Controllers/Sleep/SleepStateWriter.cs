using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Workloads;

namespace Gossip.Core.Sleep;

/// <summary>Writes a workload's <see cref="SleepState"/>. It does nothing while an earlier write for that workload is pending.</summary>
sealed class SleepStateWriter(Replicator tables, WorkloadFacts facts, PlacementRecorder placements, Action<ObjectName> written)
{
    readonly HashSet<Uid> writing = []; // looked up only

    public void Forget(Uid workload) => writing.Remove(workload);

    /// <summary>Older nodes read a minimum epoch only from a pod's own facts, and would start runs that others take for ended.</summary>
    public void PublishMinEpoch(CatalogObject workload, Turn turn)
    {
        var min = workload.Sleep.MinEpoch;
        if (writing.Contains(workload.Uid)) return;
        foreach (var slot in workload.Slots.Where(slot => (slot.Facts?.Greatest(Fields.LeastEpoch)?.Generation ?? 0) < min.Value))
        {
            writing.Add(workload.Uid);
            RunEnds.Raise(slot, min, RunEnd.Deleted, tables, tables, turn, (_, _) => writing.Remove(workload.Uid));
        }
    }

    public void Write(CatalogObject workload, SleepState next, Turn turn)
    {
        if (!writing.Add(workload.Uid)) return;
        if (next.Phase == SleepPhase.Asleep) placements.Record(workload, next.MinEpoch, tables.Tick(turn.Now), turn);
        facts.Raise(workload.Uid, SleepState.Field, next.Generation, next.ToBytes(), turn, (_, _) =>
        {
            writing.Remove(workload.Uid);
            written(workload.Name); // the tables do not change if a later state has arrived meanwhile
        });
    }
}
