using System.Buffers;
using System.Buffers.Text;
using System.Collections.Immutable;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Replication;
using Gossip.Core.Wire;
using Cells = System.Collections.Generic.List<(string Field, System.ReadOnlyMemory<byte> Value)>;

namespace Gossip.Core.Tables;

/// <summary>
/// Lets a Secret or ConfigMap hold 1 MiB of data, as in Kubernetes. As JSON that is more than a row may have. So the long values of an
/// oversized object are stored as plain bytes, each in a second cell, and the field's own cell is <c>null</c>.
/// </summary>
static class PackedData
{
    /// <summary>The data, and 120 KiB for metadata and keys. It still fits one frame (<see cref="RowCodec.PartMost"/>).</summary>
    public const int MaxObjectBytes = Limits.ObjectBytes + (120 << 10);

    /// <summary>A shorter value saves less than its second cell takes.</summary>
    const int MinLength = 512;

    static readonly JsonWriterOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static bool IsOversized(ImmutableArray<ObjectField> fields) => fields.Sum(field => field.Weight) > Limits.ObjectBytes;

    /// <summary>The bytes that an object takes in its row, and how many it may take.</summary>
    public static (long Bytes, int Max) SizeOf(ObjectKind kind, ImmutableArray<ObjectField> fields) => kind.HasData && IsOversized(fields)
        ? (fields.SelectMany(field => StoredAs(kind, field)).Sum(field => field.Weight), MaxObjectBytes)
        : (fields.Sum(field => field.Weight), Limits.ObjectBytes);

    /// <summary>Rewrites the cells of a write, so that the row holds the object's fields packed if they are oversized.</summary>
    /// <param name="before">Null for a new object.</param>
    public static void Pack(ObjectKind kind, ImmutableArray<ObjectField> fields, Row? before, Cells cells)
    {
        if (!kind.HasData) return;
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
    public static IEnumerable<ObjectField> Unpack(ObjectKind kind, Row row) => !kind.HasData ? [] :
        from cell in row.Cells
        let path = Fields.FieldOfPacked(cell.Field)
        where path is not null && !cell.IsNull && row[path]?.Value.Span.SequenceEqual("null"u8) == true
        select new ObjectField(path, ToJson(cell.Value.Span, kind.IsBase64(path)));

    /// <summary>Its two cells, or the field itself if it cannot be packed.</summary>
    static ObjectField[] StoredAs(ObjectKind kind, ObjectField field)
    {
        var isData = field.Path.Split('.', 2) is ["data" or "binaryData", _];
        if (!isData || field.Json.Length < MinLength) return [field];
        if (ToBytes(field.Json.Span, kind.IsBase64(field.Path)) is not { Length: > 0 and <= Limits.ObjectBytes } bytes) return [field];
        return [field with { Json = "null"u8.ToArray() }, new ObjectField(Fields.PackedPrefix + field.Path, bytes)];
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
