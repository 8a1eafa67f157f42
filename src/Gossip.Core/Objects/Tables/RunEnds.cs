using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables.Owners;
using Gossip.Core.Turns;

namespace Gossip.Core.Tables;

/// <summary>Why somebody other than its own node ended a run. Numbers are in the tables.</summary>
enum RunEnd : byte
{
    /// <summary>Deleted by name: any node may have the next run, the same one too.</summary>
    Deleted = 1,
    /// <summary>Evicted: the node that had it holds back, for somebody wants it elsewhere.</summary>
    Evicted = 2,
}

/// <summary>Ends the runs of a pod before an epoch: a fact in the tables, which the node that has it obeys.</summary>
static class RunEnds
{
    /// <param name="grace">How long those runs have; null for the pod's own.</param>
    /// <param name="isFinal">The pod was released, and gets no further run.</param>
    public static void Raise(
        Slot slot, Epoch least, RunEnd why, ITables tables, IRowWriter writer, Turn turn, WriteDone then, TimeSpan? grace = null,
        bool isFinal = false)
    {
        byte[] says = [(byte)why, .. grace is { } asked ? Deletion.WriteGrace(asked) : []];
        var row = slot.FactsRow is { } facts && tables.Find(facts) is not null
            ? facts
            : writer.Create(RowKind.Slot, [(Fields.Birth, PodCodec.SlotBirth(slot.Id))], turn);
        if (isFinal) writer.Raise(row, OwnershipBook.RemovedField, least.Value, PodFacts.Yes.ToArray(), turn);
        writer.Raise(row, Fields.LeastEpoch, least.Value, says, turn, then);
    }

    /// <summary>Deletes a released pod, which nobody replaces.</summary>
    public static void Remove(Slot slot, ITables tables, IRowWriter writer, Turn turn, WriteDone then, TimeSpan? grace = null) => Raise(
        slot, Epoch.Max(slot.NextEpoch, slot.Ownership!.Since).Next, RunEnd.Deleted, tables, writer, turn, then, grace, isFinal: true);
}
