using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Gossip.Node.Backup;

/// <summary>A backup is JSON Lines: a header, items, schedules, states and instances, and an end that counts the lines before it.</summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "type")]
[JsonDerivedType(typeof(HeaderLine), "gossip-backup")]
[JsonDerivedType(typeof(ItemLine), "item")]
[JsonDerivedType(typeof(ScheduleLine), "schedule")]
[JsonDerivedType(typeof(JobScheduleLine), "job-schedule")]
[JsonDerivedType(typeof(PausedQueueLine), "paused-queue")]
[JsonDerivedType(typeof(StateLine), "state")]
[JsonDerivedType(typeof(EntryLine), "entry")]
[JsonDerivedType(typeof(InstanceLine), "instance")]
[JsonDerivedType(typeof(EndLine), "end")]
record BackupLine
{
    /// <summary>A payload of 256 KiB in Base64, with room for escapes in the other fields.</summary>
    const int MaxBytes = 2 << 20;

    public void WriteTo(Stream buffer)
    {
        JsonSerializer.Serialize(buffer, this, BackupJson.Default.BackupLine);
        buffer.WriteByte((byte)'\n');
    }

    /// <exception cref="InvalidDataException">A line is too long or cannot be read.</exception>
    public static async IAsyncEnumerable<BackupLine> ReadAllAsync(Stream source, [EnumeratorCancellation] CancellationToken cancel)
    {
        var reader = System.IO.Pipelines.PipeReader.Create(source, new(bufferSize: 64 << 10, leaveOpen: true));
        for (var number = 1L; ;)
        {
            var read = await reader.ReadAsync(cancel).ConfigureAwait(false);
            var rest = read.Buffer;
            while ((rest.PositionOf((byte)'\n') ?? (read.IsCompleted && !rest.IsEmpty ? rest.End : null)) is { } end)
            {
                if (Parse(rest.Slice(0, end), number++) is { } line) yield return line;
                rest = end.Equals(rest.End) ? default : rest.Slice(end).Slice(1);
            }
            if (read.IsCompleted) yield break;
            if (rest.Length > MaxBytes) throw new InvalidDataException($"line {number} is longer than any line of a backup");
            reader.AdvanceTo(rest.Start, read.Buffer.End);
        }
    }

    /// <returns>Null for a blank line.</returns>
    static BackupLine? Parse(ReadOnlySequence<byte> text, long number)
    {
        ReadOnlySpan<byte> json = text.IsSingleSegment ? text.FirstSpan : text.ToArray();
        if (json.StartsWith("\uFEFF"u8)) json = json[3..];
        try
        {
            return json.Trim(" \t\r"u8).IsEmpty ? null : JsonSerializer.Deserialize(json, BackupJson.Default.BackupLine);
        }
        catch (JsonException unreadable)
        {
            throw new InvalidDataException($"line {number} is not a line of a backup: {unreadable.Message}", unreadable);
        }
    }
}

sealed record HeaderLine(int Format) : BackupLine
{
    public const int Current = 1;
}

/// <param name="Progress">As the voters store it.</param>
sealed record ScheduleLine(string Name, string Progress) : BackupLine;

/// <summary>Followed by its entries.</summary>
sealed record StateLine(string Group, int Entries) : BackupLine
{
    /// <summary>For the state of a shard, the count that it was written under, if that is known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Shards { get; init; }

    /// <summary>Null unless its instance is stopped, and other spellings could not find the state without this.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public StoppedKey? Stopped { get; init; }
}

sealed record StoppedKey(string Name, string Key);

sealed record EntryLine(string Key, byte[] Value) : BackupLine;

sealed record InstanceLine(string Name, string Key, byte[] Argument) : BackupLine
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Alias { get; init; }
}

sealed record EndLine(long Lines) : BackupLine;

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(BackupLine))]
sealed partial class BackupJson : JsonSerializerContext;
