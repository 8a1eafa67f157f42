using System.Buffers;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Tables.Instances;

/// <summary>A process that has recently sent requests to an instance.</summary>
readonly record struct InstanceCaller(NodeId Node, ulong Boot);

/// <summary>
/// The row of one instance. What the app asked for and who uses it are separate cells, so a wake cannot undo a concurrent new argument.
/// </summary>
/// <param name="FirstSlot">The pod that the argument was stored with.</param>
sealed record Instance(InstanceId Id, string Key, ReadOnlyMemory<byte> Argument, SlotKey FirstSlot)
{
    /// <summary>In a cluster. Every node holds all of them in memory, with their keys and arguments.</summary>
    public const int MaxCount = 100_000;

    public const int MaxKeyBytes = 1024, MaxArgumentBytes = 4096;

    const string SpecField = "gossip.instance", UseField = "gossip.use";

    /// <summary>Each wake gets a new pod, so no caller can take the run that is ending for the one that it woke.</summary>
    public SlotKey Slot { get; init; } = FirstSlot;

    /// <summary>It has no pod, as long as its set has an idle timeout.</summary>
    public bool IsIdle { get; init; }

    public InstanceCaller[] Callers { get; init; } = [];

    /// <summary>Where a request waits for the first run of <see cref="Slot"/>; none if any host will do.</summary>
    public NodeId PreferredHost { get; init; }

    public KeyAlias? Alias { get; init; }

    /// <summary>An empty array, which every release reads as no instance.</summary>
    public static (string, ReadOnlyMemory<byte>) StoppedCell => (SpecField, new[] { MessagePackCode.MinFixArray });

    /// <summary>The same, followed by the key of the state that remains. An array of fewer than three fields is no instance.</summary>
    public static (string, ReadOnlyMemory<byte>) StoppedCellWith(string key)
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(buffer);
        writer.WriteArrayHeader(1);
        writer.Write(key);
        writer.Flush();
        return (SpecField, buffer.WrittenMemory);
    }

    /// <summary>That of an instance, or of the state that a stopped one has left. Null if the row has none that can be read.</summary>
    public static string? ReadKey(Row row)
    {
        try
        {
            var reader = new MessagePackReader(row[SpecField]?.Value ?? default);
            return reader.ReadArrayHeader() == 0 ? null : Codec.ReadText(ref reader, MaxKeyBytes, "instance.key");
        }
        catch (Exception malformed) when (Codec.IsMalformed(malformed))
        {
            return null;
        }
    }

    public string PodName => field ??= Id.PodNameFor(Key);

    public (string, ReadOnlyMemory<byte>) SpecCell()
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(buffer);
        writer.WriteArrayHeader(4);
        writer.Write(Key);
        writer.Write(Argument.Span);
        writer.Write(FirstSlot.Value);
        writer.Write(PreferredHost.Value);
        writer.Flush();
        return (SpecField, buffer.WrittenMemory);
    }

    public (string, ReadOnlyMemory<byte>) UseCell()
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(buffer);
        writer.WriteArrayHeader(5);
        writer.Write(FirstSlot.Value);
        writer.Write(Slot.Value);
        writer.Write(IsIdle);
        writer.WriteMapHeader(Callers.Length);
        foreach (var caller in Callers)
        {
            writer.Write(caller.Node.Value);
            writer.Write(caller.Boot);
        }
        writer.Write(PreferredHost.Value);
        writer.Flush();
        return (UseField, buffer.WrittenMemory);
    }

    public static bool IsOf(Row row) => row[SpecField] is not null;

    /// <summary>Null if the row cannot be read, or only keeps the alias or key of a stopped instance.</summary>
    public static Instance? Read(InstanceId id, Row row, KeyAlias? alias)
    {
        try
        {
            var reader = new MessagePackReader(row[SpecField]?.Value ?? default);
            var fields = reader.ReadArrayHeader();
            if (fields < 3) return null;
            var key = Codec.ReadText(ref reader, MaxKeyBytes, "instance.key");
            var instance = new Instance(id, key, WireBytes.Read(ref reader, Limits.ObjectBytes), new SlotKey(reader.ReadUInt64()))
            {
                PreferredHost = fields > 3 ? new NodeId(reader.ReadUInt64()) : NodeId.None,
                Alias = alias,
            };
            return row[UseField] is { IsNull: false } use ? instance.WithUse(use.Value) : instance;
        }
        catch (Exception malformed) when (Codec.IsMalformed(malformed))
        {
            return null;
        }
    }

    Instance WithUse(ReadOnlyMemory<byte> cell)
    {
        var reader = new MessagePackReader(cell);
        var fields = Codec.ReadArray(ref reader, 4, "instance.use");
        var isOfThisArgument = reader.ReadUInt64() == FirstSlot.Value;
        var slot = new SlotKey(reader.ReadUInt64());
        var isIdle = reader.ReadBoolean();
        var callers = new InstanceCaller[reader.ReadMapHeader()];
        for (var i = 0; i < callers.Length; i++) callers[i] = new InstanceCaller(new NodeId(reader.ReadUInt64()), reader.ReadUInt64());
        if (!isOfThisArgument) return this with { Callers = callers };
        var preferred = fields > 4 ? new NodeId(reader.ReadUInt64()) : NodeId.None;
        return this with { Slot = slot, IsIdle = isIdle, Callers = callers, PreferredHost = preferred };
    }
}
