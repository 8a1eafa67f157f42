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
