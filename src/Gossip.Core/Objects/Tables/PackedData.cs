using System.Buffers;
using System.Buffers.Binary;
using System.Buffers.Text;
using System.Collections.Immutable;
using System.IO.Compression;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Replication;
using Gossip.Core.Wire;
using Cells = System.Collections.Generic.List<(string Field, System.ReadOnlyMemory<byte> Value)>;

namespace Gossip.Core.Tables;

/// <summary>
/// Lets an object be as large as in Kubernetes, although a write must fit one frame. The long values of an oversized object are each
/// stored in a second cell, and the field's own cell is <c>null</c>. The data of a Secret or ConfigMap is stored as plain bytes. The values
/// of definitions, custom objects and other kinds that the core only stores are compressed.
/// </summary>
static class PackedData
{
    /// <summary>The data, and 120 KiB for metadata and keys. It still fits one frame (<see cref="RowCodec.PartMost"/>).</summary>
    public const int MaxObjectBytes = Limits.ObjectBytes + (120 << 10);

    /// <summary>The JSON of a compressed object: etcd's 1.5 MiB, and room for managed fields. It still fits a request's 3 MiB.</summary>
    public const int MaxJsonBytes = 2 * Limits.ObjectBytes;

    /// <summary>A shorter value saves less than its second cell takes.</summary>
    const int MinLength = 512;

    static readonly JsonWriterOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static bool IsOversized(ImmutableArray<ObjectField> fields) => fields.Sum(field => field.Weight) > Limits.ObjectBytes;

    public static bool IsCompressed(ObjectKind kind, ImmutableArray<ObjectField> fields) => Compresses(kind) && IsOversized(fields);

    /// <summary>Ends a sentence about the object. Null if it fits its row.</summary>
    public static string? WhyTooLarge(ObjectKind kind, ImmutableArray<ObjectField> fields)
    {
        if (!IsOversized(fields)) return null;
        var bytes = fields.Sum(field => field.Weight);
        var max = Compresses(kind) ? MaxJsonBytes : Limits.ObjectBytes;
        if (!kind.HasData && bytes > max) return $"is {bytes} bytes, more than {max}";
        ObjectField[] stored = [.. fields.SelectMany(field => StoredAs(kind, field))];
        bytes = stored.Sum(field => field.Weight);
        if (kind.HasData) return bytes > MaxObjectBytes ? $"is {bytes} bytes, more than {MaxObjectBytes}" : null;
        // RowCodec.Measure counts three bytes for each character of a name.
        bytes += stored.Sum(field => 2L * field.Path.Length);
        var fits = bytes <= MaxObjectBytes && Array.TrueForAll(stored, field => field.Json.Length <= Limits.ObjectBytes);
        return fits ? null : $"is more than {Limits.ObjectBytes} bytes even when compressed";
    }

    /// <summary>Rewrites the cells of a write, so that the row holds the object's fields packed if they are oversized.</summary>
    /// <param name="before">Null for a new object.</param>
    public static void Pack(ObjectKind kind, ImmutableArray<ObjectField> fields, Row? before, Cells cells)
    {
        if (!kind.HasData && !Compresses(kind)) return;
        var written = cells.Select(cell => cell.Field).ToHashSet(StringComparer.Ordinal);
        var wasPacked = (before?.Cells ?? []).Where(cell => !cell.IsNull).Select(cell => Fields.FieldOfPacked(cell.Field))
            .OfType<string>().ToHashSet(StringComparer.Ordinal);
        var packed = new SortedDictionary<string, ObjectField[]>(StringComparer.Ordinal);
        var isOversized = IsOversized(fields);
        foreach (var field in fields)
        {
            var isPacked = wasPacked.Contains(field.Path) && !written.Contains(field.Path);
            if (isPacked && !isOversized) cells.Add((field.Path, field.Json));
            else if (!isPacked && isOversized && StoredAs(kind, field) is [_, _] pair) packed[field.Path] = pair;
        }
        var unpacked = cells.Select(cell => cell.Field).Where(path => wasPacked.Contains(path) && !packed.ContainsKey(path)).ToArray();
        cells.RemoveAll(cell => packed.ContainsKey(cell.Field));
        cells.AddRange(packed.Values.SelectMany(pair => pair).Select(field => (field.Path, field.Json)));
        cells.AddRange(unpacked.Select(path => (Fields.PackedPrefix + path, ReadOnlyMemory<byte>.Empty)));
    }

    /// <summary>The JSON of each field that is packed in a row.</summary>
    public static IEnumerable<ObjectField> Unpack(ObjectKind kind, Row row) => !HasPackedCell(row) ? [] :
        from cell in row.Cells
        let path = Fields.FieldOfPacked(cell.Field)
        where path is not null && !cell.IsNull && row[path] is { } own && StandsForPacked(kind, own)
        select new ObjectField(path, kind.HasData ? ToJson(cell.Value.Span, kind.IsBase64(path)) : Decompress(cell.Value));

    /// <summary>
    /// A node of 0.6.0 shows a compressed field as null, and so removes that cell at its next write. A write that means to remove the field
    /// removes both cells.
    /// </summary>
    static bool StandsForPacked(ObjectKind kind, in Cell own) => own.Value.Span.SequenceEqual("null"u8) || own.IsNull && Compresses(kind);

    /// <summary>The core copies the fields of other kinds into further cells, as it does a workload's template.</summary>
    static bool Compresses(ObjectKind kind) => kind is { Role: KindRole.Kept, HasData: false };

    static bool HasPackedCell(Row row)
    {
        for (var cells = row.GetEnumerator(); cells.MoveNext();)
            if (cells.Name.StartsWith("gossip.packed."u8)) return true;
        return false;
    }

    /// <summary>Its two cells, or the field itself if it cannot be packed.</summary>
    static ObjectField[] StoredAs(ObjectKind kind, ObjectField field)
    {
        if (field.Json.Length < MinLength || Fields.PackedPrefix.Length + field.Path.Length > RowCodec.FieldMost) return [field];
        var bytes = field.Path.Split('.', 2) switch
        {
            ["data" or "binaryData", _] when kind.HasData => ToBytes(field.Json.Span, kind.IsBase64(field.Path)),
            _ when kind.HasData || ElementMerge.MayMerge(field.Path) => null,
            _ => Compress(field.Json.Span),
        };
        if (bytes is not { Length: > 0 and <= Limits.ObjectBytes }) return [field];
        return [field with { Json = "null"u8.ToArray() }, new ObjectField(Fields.PackedPrefix + field.Path, bytes)];
    }

    static byte[] Compress(ReadOnlySpan<byte> json)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Optimal)) gzip.Write(json);
        return packed.ToArray();
    }

    /// <summary>Empty, like a removed field, for a value that is damaged or expands to more than any node would write.</summary>
    static byte[] Decompress(ReadOnlyMemory<byte> packed)
    {
        // A gzip stream ends with the length of its content.
        if (packed.Length < sizeof(uint)) return [];
        var length = BinaryPrimitives.ReadUInt32LittleEndian(packed.Span[^sizeof(uint)..]);
        if (length > MaxJsonBytes) return [];
        try
        {
            using var gzip = new GZipStream(new MemoryStream(packed.ToArray()), CompressionMode.Decompress);
            var json = new byte[length];
            gzip.ReadExactly(json);
            return gzip.ReadByte() < 0 ? json : [];
        }
        catch (Exception damaged) when (damaged is InvalidDataException or EndOfStreamException)
        {
            return [];
        }
    }

    /// <summary>Null for a value that would not come back the same.</summary>
    static byte[]? ToBytes(ReadOnlySpan<byte> json, bool isBase64)
    {
        try
        {
            var reader = new Utf8JsonReader(json);
            if (!reader.Read() || reader.TokenType != JsonTokenType.String) return null;
            var text = reader.GetString()!;
            if (!isBase64) return Encoding.UTF8.GetBytes(text);
            var bytes = Base64.IsValid(text) ? Convert.FromBase64String(text) : [];
            return Convert.ToBase64String(bytes) == text ? bytes : null;
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    static byte[] ToJson(ReadOnlySpan<byte> bytes, bool isBase64)
    {
        var json = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(json, Plain))
        {
            if (isBase64) writer.WriteBase64StringValue(bytes);
            else writer.WriteStringValue(bytes);
        }
        return json.WrittenSpan.ToArray();
    }
}
