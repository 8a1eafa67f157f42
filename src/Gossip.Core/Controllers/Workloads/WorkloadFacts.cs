using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Workloads;

/// <summary>Writes what a keeper decides for an object as a whole: a cell of its own facts, of which the greatest number counts.</summary>
sealed class WorkloadFacts(SlotTable slots, ITables tables, IRowWriter writer)
{
    /// <summary>The number of a fact so far; 0 when there is none.</summary>
    public uint NumberOf(Uid uid, string fact) => slots.FactsOf(uid)?.Greatest(fact)?.Generation ?? 0;

    /// <summary>A warning that repeats the last event is left out, so that a lasting problem causes no more writes.</summary>
    public void Report(Uid uid, ControllerEvent happened, Turn turn)
    {
        var bytes = happened.ToBytes();
        if (happened.IsWarning && slots.FactsOf(uid)?.Greatest(Fields.Event) is { } last && last.Value.Span.SequenceEqual(bytes)) return;
        Raise(uid, Fields.Event, NumberOf(uid, Fields.Event) + 1, bytes, turn);
    }

    public void Raise(Uid uid, string fact, uint to, ReadOnlyMemory<byte> value, Turn turn, WriteDone? then = null)
    {
        var row = slots.FactsOf(uid)?.FactsRow is { } known && tables.Find(known) is not null
            ? known
            : writer.Create(RowKind.Slot, [(Fields.Birth, PodCodec.SlotBirth(PodId.WholeOf(uid)))], turn);
        writer.Raise(row, fact, to, value, turn, then);
    }
}
