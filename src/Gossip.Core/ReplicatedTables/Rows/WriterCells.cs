using System.Globalization;
using System.Text;
using Gossip.Core.Primitives;

namespace Gossip.Core.Replication;

/// <summary>Two writes of one cell, neither of which saw the other. Each row is the state that had that write before the merge.</summary>
readonly record struct CellConflict(Cell Lost, Row LostIn, Cell Kept, Row KeptIn);

/// <summary>
/// A version vector inside an object's row: each edit also rewrites one cell of its writer, which holds the node's name. Rows travel whole,
/// so that cell's dot is the last write of that writer which a state of the row includes.
/// </summary>
static class WriterCells
{
    /// <summary>A cell is never dropped from its row, and this bounds them to some 4 kB. Further writers go without.</summary>
    public const int MaxWriters = 64;

    const string Prefix = "gossip.writer.";

    public static bool IsCell(string field) => field.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>The cell that an edit adds. Null for an edit of internal cells only, or if the row has too many writers.</summary>
    public static (string Field, ReadOnlyMemory<byte> Value)? For(
        Row row, ReadOnlySpan<(string Field, ReadOnlyMemory<byte> Value)> edit, WriterId writer, string node)
    {
        if (row.Kind != RowKind.Object) return null;
        var isInternal = true;
        foreach (var (field, _) in edit) isInternal &= Fields.IsInternal(field);
        if (isInternal) return null;
        var own = NameOf(writer);
        return row[own] is not null || row.Cells.Count(cell => IsCell(cell.Field)) < MaxWriters
            ? (own, Encoding.UTF8.GetBytes(node))
            : null;
    }

    /// <summary>The name of the node that wrote a cell. Null if it is not recorded, as for writes of release 0.1.0.</summary>
    public static string? NodeOf(Row row, Cell cell) =>
        row[NameOf(cell.Dot.Writer)] is { } writer ? Encoding.UTF8.GetString(writer.Value.Span) : null;

    /// <summary>Adds the values that a merge of two states of a row discards although nobody had seen and overwritten them.</summary>
    public static void FindConflicts(Row stored, Row incoming, List<CellConflict> found)
    {
        // A row that outgrew a frame arrives in parts, and a part need not have the writers' cells.
        var isWhole = RowCodec.Measure(stored) <= RowCodec.PartMost && stored.Count <= Wire.Limits.Cells;
        var theirs = incoming.Cells;
        var at = 0;
        foreach (var own in stored)
        {
            while (at < theirs.Length && string.CompareOrdinal(theirs[at].Field, own.Field) < 0) at++;
            if (at == theirs.Length || theirs[at] is var other && other.Field != own.Field) continue;
            if (other.Dot == own.Dot || other.Value.Span.SequenceEqual(own.Value.Span)) continue;
            var conflict = other.Overrides(own) ? new CellConflict(own, stored, other, incoming) : new(other, incoming, own, stored);
            if (IsConcurrent(conflict, isWhole)) found.Add(conflict);
        }
    }

    static bool IsConcurrent(in CellConflict conflict, bool isWhole)
    {
        var (lost, lostIn, kept, keptIn) = conflict;
        if (lost.Dot == lostIn.Uid.Birth) return false;
        // Without the vector only one case is certain: an overwrite has a greater generation, except in a minority.
        return isWhole && Includes(lostIn, lost.Dot) ? !Includes(keptIn, lost.Dot) : lost.Generation == kept.Generation;
    }

    static bool Includes(Row row, Dot write) => row[NameOf(write.Writer)]?.Dot.Seq >= write.Seq;

    static string NameOf(WriterId writer) => string.Create(CultureInfo.InvariantCulture, $"{Prefix}{writer.Value:x16}");
}
