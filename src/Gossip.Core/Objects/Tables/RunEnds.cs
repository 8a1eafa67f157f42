using System.Globalization;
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
        var row = RowOf(slot, tables, writer, turn);
        if (isFinal) writer.Raise(row, OwnershipBook.RemovedField, least.Value, PodFacts.Yes.ToArray(), turn);
        writer.Raise(row, Fields.LeastEpoch, least.Value, says, turn, then);
    }

    /// <summary>Ends one run, and spares another of the slot that a running node has, such as the other half of a move.</summary>
    public static void End(
        Slot slot, Epoch run, RunEnd why, SlotRuns runs, ITables tables, IRowWriter writer, Turn turn, WriteDone then,
        TimeSpan? grace = null)
    {
        var spared = runs.Active(slot).Select(other => other.Run.Epoch).Where(other => other != run).ToList();
        if (spared.Exists(other => other < run))
        {
            // The minimum epoch would end the earlier run too.
            var failed = string.Create(CultureInfo.InvariantCulture, $"{Fields.FailedPrefix}{run}");
            writer.Edit(RowOf(slot, tables, writer, turn), [(failed, PodFacts.Uncounted.ToArray())], turn, then);
            return;
        }
        var last = spared.Count > 0 ? run : Epoch.Max(slot.GreatestEpoch, run);
        Raise(slot, last.Next, why, tables, writer, turn, then, grace);
    }

    /// <summary>Deletes a released pod, which nobody replaces.</summary>
    public static void Remove(Slot slot, ITables tables, IRowWriter writer, Turn turn, WriteDone then, TimeSpan? grace = null) => Raise(
        slot, Epoch.Max(slot.NextEpoch, slot.Ownership!.Since).Next, RunEnd.Deleted, tables, writer, turn, then, grace, isFinal: true);

    /// <summary>The row for the slot's facts, which is created if there is none.</summary>
    public static Uid RowOf(Slot slot, ITables tables, IRowWriter writer, Turn turn) =>
        slot.FactsRow is { } facts && tables.Find(facts) is not null
            ? facts
            : writer.Create(RowKind.Slot, [(Fields.Birth, PodCodec.SlotBirth(slot.Id))], turn);
}
