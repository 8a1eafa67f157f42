using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Replication;

/// <summary>
/// One cell that replaces the empty cells of many removed keys. It holds the dots that its writer had seen, and a hash of each cell that
/// stays. Any other cell with such a dot was overwritten or removed, so every merge drops it, however old the state that brings it.
/// A concurrent write has another dot, and survives. Source: the observed-remove map of Almeida, Shoker and Baquero, 2018.
/// </summary>
/// <param name="Generation">Makes up for the dropped cells, because versions are computed from the sum of a row's generations.</param>
sealed record ForgottenKeys(uint Generation, CausalContext Seen, HashSet<ulong> Kept)
{
    /// <summary>About 3 kB of empty cells.</summary>
    public const int MinRemoved = 64;

    /// <summary>A gap in the context may hide an old value of a removed key. Anti-entropy closes it, unless the write was lost.</summary>
    const int MinRemovedWithGaps = 4 * MinRemoved;

    const string Prefix = "gossip.forgotten.";

    public static bool IsCell(string field) => field.StartsWith(Prefix, StringComparison.Ordinal);

    public static bool AreIn(Row row)
    {
        if (row.Kind != RowKind.Object) return false;
        for (var cells = row.GetEnumerator(); cells.MoveNext();)
            if (cells.Name.StartsWith("gossip.forgotten."u8)) return true;
        return false;
    }

    /// <summary>The cell to add to an edit; null while the row has few removed keys. It also replaces earlier cells of its kind.</summary>
    /// <param name="context">Of the table that holds the row.</param>
    /// <param name="elements">The cell names of the elements that the row's maps and sets have now, with a cell or without.</param>
    public static (string Field, ReadOnlyMemory<byte> Value)? For(
        Row row, CausalContext context, Predicate<string> mayForget, IEnumerable<string> elements)
    {
        if (row.Count < MinRemoved) return null;
        var cells = row.Cells;

        // The element cells of a field's last write show that it was written by element.
        var dots = cells.ToDictionary(cell => cell.Field, cell => cell.Dot, StringComparer.Ordinal);
        var byRemoval = cells.Where(cell => IsUsers(cell.Field)).ToLookup(cell => cell.IsNull
            && (Fields.FieldOfElement(cell.Field) is { } whole ? dots.GetValueOrDefault(whole) != cell.Dot : mayForget(cell.Field)));
        var removed = byRemoval[true].Count();
        if (removed < Math.Max(MinRemoved, cells.Length / 4)) return null;

        // Writer cells name everybody who has edited the row, until there are too many.
        var writers = cells.Select(cell => cell.Dot.Writer).Distinct().ToList();
        var seen = new CausalContext();
        seen.Join(writers.Count < WriterCells.MaxWriters ? context.Only(writers) : context);
        var earlier = In(row).ToList();
        foreach (var one in earlier) seen.Join(one.Seen);
        if (removed < MinRemovedWithGaps && writers.Exists(writer => HasGap(seen.IslandsOf(writer)))) return null;

        // From the first such cell on, versions leave out element cells: their generations would add up too fast.
        var generation = (earlier.Count > 0 ? earlier.Max(one => one.Generation) : cells.Where(IsElement).Sum(cell => cell.Generation))
            + byRemoval[true].Where(cell => !IsElement(cell)).Sum(cell => cell.Generation + 1L);
        HashSet<ulong> kept = [.. byRemoval[false].Select(HashOf), .. elements.Select(name => StableHash.Of(name))];
        var value = new ForgottenKeys((uint)Math.Min(generation, uint.MaxValue), seen, kept).ToBytes();
        return (string.Create(CultureInfo.InvariantCulture, $"{Prefix}{StableHash.Of(value):x16}"), value);
    }

    /// <summary>The row without the cells that another state of it has forgotten; the same object if there are none.</summary>
    public static Row Drop(Row row, Row forgottenIn)
    {
        if (!AreIn(forgottenIn)) return row;
        var forgotten = In(forgottenIn).ToList();
        var cells = row.Cells;
        var left = cells.RemoveAll(cell => forgotten.Exists(one => one.Covers(cell)));
        return left.Length == cells.Length ? row : row with { Cells = left };
    }

    /// <summary>Null for a value that cannot be read, which then drops nothing.</summary>
    public static ForgottenKeys? Read(ReadOnlyMemory<byte> value)
    {
        try
        {
            var reader = new MessagePackReader(value);
            Codec.ReadArray(ref reader, 3, "forgotten");
            var forgotten = new ForgottenKeys(reader.ReadUInt32(), CausalContext.Read(ref reader), []);
            for (var left = reader.ReadArrayHeader(); left > 0; left--) forgotten.Kept.Add(reader.ReadUInt64());
            return forgotten;
        }
        catch (Exception malformed) when (Codec.IsMalformed(malformed))
        {
            return null;
        }
    }

    public bool ListsElement(string cellName) => Kept.Contains(StableHash.Of(cellName));

    bool Covers(Cell cell) => (IsUsers(cell.Field) || IsCell(cell.Field)) && Seen.Covers(cell.Dot) && !Kept.Contains(HashOf(cell));

    byte[] ToBytes()
    {
        var bytes = new WireBuffer();
        var writer = new MessagePackWriter(bytes);
        writer.WriteArrayHeader(3);
        writer.Write(Generation);
        Seen.Write(ref writer);
        writer.WriteArrayHeader(Kept.Count);
        foreach (var hash in Kept.Order(Comparer<ulong>.Default)) writer.Write(hash);
        writer.Flush();
        return bytes.Written.ToArray();
    }

    public static IEnumerable<ForgottenKeys> In(Row row) =>
        row.Cells.Where(cell => IsCell(cell.Field)).Select(cell => Read(cell.Value)).OfType<ForgottenKeys>();

    /// <summary>The ranges of a writer's starts are billions apart, and no writes lie between them.</summary>
    static bool HasGap(IReadOnlyList<CausalContext.Run> runs) =>
        runs.Where((run, at) => run.First - (at == 0 ? 0 : runs[at - 1].Last) < 1 << 24).Any();

    static bool IsUsers(string field) =>
        Fields.FieldOfElement(field) is not null || (field is not (Fields.Birth or Fields.Deleting) && !Fields.IsInternal(field));

    static bool IsElement(Cell cell) => Fields.FieldOfElement(cell.Field) is not null;

    /// <summary>With the dot, because a key that is added again starts at generation 1, and would lose to its own old value.</summary>
    static ulong HashOf(Cell cell) => StableHash.Mix(StableHash.Of(cell.Field), StableHash.Mix(cell.Dot.Writer.Value, cell.Dot.Seq));
}
