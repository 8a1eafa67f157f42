using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Replication;

/// <summary>
/// This node's own writes: minted, handed to the log, applied when the log confirms them. Every write is one dot;
/// its cells share it.
/// </summary>
sealed class LocalWrites(Replica replica) : IRowWriter
{
    public PendingWrites Pending { get; } = new();

    public Stamp Tick(Now now) => replica.Clock.Tick(now.Wall);

    public Uid Create(RowKind kind, ReadOnlySpan<(string Field, ReadOnlyMemory<byte> Value)> cells, Turn turn, WriteDone? then = null)
    {
        var dot = replica.Writer.Mint();
        var minted = Mint(null, dot, cells, step: 1, turn.Now);
        Check.That(minted.Length > 0 && minted[0].Field == Fields.Birth);
        var row = new Row(new Uid(dot), kind, minted);
        Write(row, row, turn, then);
        return row.Uid;
    }

    public void Edit(Uid uid, ReadOnlySpan<(string Field, ReadOnlyMemory<byte> Value)> cells, Turn turn, WriteDone? then = null) =>
        Edit(uid, cells, step: 1, turn, then);

    public void Edit(Uid uid, ReadOnlySpan<(string Field, ReadOnlyMemory<byte> Value)> cells, uint step, Turn turn, WriteDone? then = null)
    {
        var before = Latest(uid);
        Check.That(cells.Length > 0);
        var dot = replica.Writer.Mint();
        var minted = WriterCells.For(before, cells, dot.Writer, replica.NodeName) is { } own
            ? Mint(before, dot, [.. cells, own], step, turn.Now)
            : Mint(before, dot, cells, step, turn.Now);
        WriteDelta(before, minted, turn, then);
    }

    public void Raise(Uid uid, string field, uint to, ReadOnlyMemory<byte> value, Turn turn, WriteDone? then = null)
    {
        var cell = new Cell(field, replica.Writer.Mint(), to, Tick(turn.Now), value);
        WriteDelta(Latest(uid), [cell], turn, then);
    }

    public void Remove(Uid uid, Turn turn, WriteDone? then = null)
    {
        var row = Pending.Find(uid) ?? replica.Table.Find(uid);
        var dots = row is null ? [] : RowRemoval.Of(row).Dots;
        var at = replica.Journal.Removal(uid, dots, turn);
        Pending.Add(new PendingWrite(at, uid, null, replica.Journal.Last.ToArray(), then), null);
    }

    public void OnPersisted(LogPosition confirmed, Turn turn)
    {
        while (Pending.TryTake(confirmed, out var write))
        {
            replica.Apply(write);
            write.Then?.Invoke(write.Uid, turn);
        }
    }

    Row Latest(Uid uid)
    {
        var row = Pending.Find(uid) ?? replica.Table.Find(uid);
        Check.That(row is not null);
        return row;
    }

    ImmutableArray<Cell> Mint(Row? before, Dot dot, ReadOnlySpan<(string Field, ReadOnlyMemory<byte> Value)> cells, uint step, Now now)
    {
        var stamp = Tick(now);
        if (step == 0) stamp = StampAfter(before!, cells, stamp);
        var minted = new Cell[cells.Length];
        for (var i = 0; i < cells.Length; i++)
        {
            var (field, value) = cells[i];
            var added = CountsWrites(field) ? 1 : step;
            // An element has the generation of its map or set, so that all cells of the winning write win.
            var generation = (before?[Fields.FieldOfElement(field) ?? field]?.Generation ?? 0) + added;
            // So has a packed value, unless its field was forgotten and counts anew.
            if (Fields.FieldOfPacked(field) is { } packed) generation = Math.Max(generation, (before?[packed]?.Generation ?? 0) + added);
            if (ForgottenKeys.IsCell(field)) generation = ForgottenKeys.Read(value)!.Generation;
            minted[i] = new Cell(field, dot, generation, stamp, value);
        }
        Array.Sort(minted, static (a, b) => string.CompareOrdinal(a.Field, b.Field));
        for (var i = 1; i < minted.Length; i++) Check.That(minted[i].Field != minted[i - 1].Field);
        return ImmutableCollectionsMarshal.AsImmutableArray(minted);
    }

    /// <summary>Their generations are read as numbers of writes, so every write adds one.</summary>
    static bool CountsWrites(string field) => field is Fields.Raised or Fields.Deleting || WriterCells.IsCell(field);

    /// <summary>A cell that keeps its generation overwrites only by its stamp, and another node's clock may have been ahead.</summary>
    static Stamp StampAfter(Row before, ReadOnlySpan<(string Field, ReadOnlyMemory<byte> Value)> cells, Stamp now)
    {
        var stamp = now.Value;
        foreach (var (field, _) in cells) stamp = Math.Max(stamp, (before[field]?.Stamp.Value ?? 0) + 1);
        return new Stamp(stamp);
    }

    void WriteDelta(Row before, ImmutableArray<Cell> cells, Turn turn, WriteDone? then)
    {
        Check.That(cells[0].Field != Fields.Birth);
        var delta = before with { Cells = cells.Insert(0, before[Fields.Birth]!.Value) };
        Write(delta, RowJoin.Join(before, delta), turn, then);
    }

    void Write(Row delta, Row after, Turn turn, WriteDone? then)
    {
        var at = replica.Journal.Rows([delta], own: true, turn);
        Pending.Add(new PendingWrite(at, delta.Uid, delta, replica.Journal.Last.ToArray(), then), after);
    }
}
