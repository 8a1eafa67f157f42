using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Replication;

/// <summary>
/// Repairs a few differences at a cost that does not depend on the size of the table. A <see cref="RowSketch"/> names the rows and the
/// writers that differ, and whichever node has the later state of a row sends it. Nothing is kept between the messages, so a lost
/// one only leaves a difference for the next round.
/// </summary>
/// <remarks>Messages: <see cref="TableSketch"/>, <see cref="TableDiff"/>, and <see cref="Repair"/> outside of a session.</remarks>
sealed class SketchRepair(Replica replica, Outbox outbox)
{
    /// <summary>Marks a <see cref="Repair"/> as part of this exchange.</summary>
    public const ulong NoSession = 0;

    RowTable Table => replica.Table;

    public void SendSketch(NodeAddress to, Turn turn) => outbox.SendFrame(to, new TableSketch(Table.RootHash, Sketch().Encoded), turn);

    /// <summary>False if the tables differ in more than a sketch can tell.</summary>
    public bool TryRepair(in TableSketch theirs, NodeAddress to, Turn turn)
    {
        var difference = Sketch();
        difference.Combine(theirs.Cells.Span);
        if (difference.Decode() is not { } uids) return false;
        if (uids.Count == 0) return theirs.Rows == Table.RootHash; // a write was under way, or two short hashes are equal by chance
        var step = new Step();
        foreach (var uid in uids.Where(uid => uid.Birth.Seq > 0))
        {
            if (Table.Find(uid) is { } row) step.States.Add(new RowProgress(uid, ProgressOf(row)));
            else if (Table.Context.Covers(uid.Birth)) step.Removed.Add(uid);
            else step.States.Add(new RowProgress(uid, 0));
        }
        Send(step, isFirst: true, [.. uids.Where(uid => uid.Birth.Seq == 0).Select(uid => uid.Birth.Writer)], to, turn);
        return true;
    }

    public void OnDiff(in TableDiff diff, NodeAddress to, Turn turn)
    {
        // With the same rows here, every dot that the peer has seen is live in one of them, or overwritten, or removed.
        if (diff.Rows == Table.RootHash) replica.Join(WireContext.Read(diff.Context), turn);
        var step = new Step();
        foreach (var (uid, theirs) in diff.States)
        {
            var own = Table.Find(uid) is { } row ? ProgressOf(row) : 0;
            if (own == 0 && Table.Context.Covers(uid.Birth))
            {
                step.Removed.Add(uid);
                continue;
            }
            // Equal progress means concurrent writes, and both states travel. After keys were forgotten, a later state may have less.
            if (own > 0 && (own >= theirs || ForgottenKeys.AreIn(Table.Find(uid)!))) step.Rows.Add(uid);
            if (theirs > 0 && theirs >= own) step.States.Add(new RowProgress(uid, 0));
        }
        if (diff.IsFirst || step.Rows.Count + step.Removed.Count + step.States.Count > 0)
            Send(step, isFirst: false, diff.Writers, to, turn);
    }

    void Send(Step step, bool isFirst, ImmutableArray<WriterId> writers, NodeAddress to, Turn turn)
    {
        if (step.Rows.Count + step.Removed.Count > 0)
            RepairSender.Send(to, NoSession, default, step.Rows, [], step.Removed, isPartial: true, RepairFlags.None, Table, outbox, turn);
        var context = WireContext.Of(Table.Context.Only(writers));
        outbox.SendFrame(to, new TableDiff(isFirst, [.. step.States], writers, Table.RootHash, context), turn);
    }

    /// <summary>A writer is entered under the sequence number 0, which no row has.</summary>
    RowSketch Sketch()
    {
        var sketch = new RowSketch();
        sketch.Combine(Table.Sketch.Encoded.Span);
        foreach (var (writer, hash) in Table.Context.HashesByWriter()) sketch.Toggle(new Uid(writer.Value, 0), hash);
        return sketch;
    }

    static ulong ProgressOf(Row row)
    {
        var progress = 0UL;
        for (var cells = row.GetEnumerator(); cells.MoveNext();) progress += cells.Generation + 1UL;
        return progress;
    }

    sealed class Step
    {
        public List<Uid> Rows { get; } = [];
        public List<Uid> Removed { get; } = [];
        public List<RowProgress> States { get; } = [];
    }
}
