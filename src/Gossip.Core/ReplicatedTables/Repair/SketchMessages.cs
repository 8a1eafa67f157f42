using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Replication;

/// <summary>All that idle anti-entropy sends: one hash of the rows, and one of the context.</summary>
readonly record struct TableHash(ulong Rows, ulong Context) : IWireMessage<TableHash>
{
    const int Fields = 2;

    public static MessageKind Kind => MessageKind.TableHash;

    public static void Write(ref MessagePackWriter writer, in TableHash message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Rows);
        writer.Write(message.Context);
    }

    public static TableHash Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "table hash");
        var message = new TableHash(reader.ReadUInt64(), reader.ReadUInt64());
        Codec.SkipRest(ref reader, fields - Fields);
        return message;
    }
}

/// <summary>The response to a <see cref="TableHash"/> that differs.</summary>
/// <param name="Rows">The hash of the sender's rows.</param>
/// <param name="Cells">A <see cref="RowSketch"/> of its rows and of the writers in its context.</param>
readonly record struct TableSketch(ulong Rows, ReadOnlyMemory<byte> Cells) : IWireMessage<TableSketch>
{
    const int Fields = 2;

    public static MessageKind Kind => MessageKind.TableSketch;

    public static void Write(ref MessagePackWriter writer, in TableSketch message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Rows);
        writer.Write(message.Cells.Span);
    }

    public static TableSketch Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "table sketch");
        var message = new TableSketch(reader.ReadUInt64(), WireBytes.Read(ref reader, RowSketch.Bytes));
        if (message.Cells.Length != RowSketch.Bytes) throw Codec.Bad("table sketch", "wrong number of cells");
        Codec.SkipRest(ref reader, fields - Fields);
        return message;
    }
}

/// <summary>A row that differs between two nodes.</summary>
/// <param name="Progress">Grows with every write to the sender's state of the row. With 0 it only asks for the receiver's.</param>
readonly record struct RowProgress(Uid Uid, ulong Progress);

/// <summary>One step in repairing what a sketch has shown. The rows and removals of the step go before it on the stream.</summary>
/// <param name="IsFirst">The receiver responds even if it has no rows to send, so that both contexts travel.</param>
/// <param name="Writers">Those whose entries in the two contexts differ.</param>
/// <param name="Rows">The hash of the sender's rows. A receiver that has the same may join <paramref name="Context"/>.</param>
/// <param name="Context">The sender's entries for <paramref name="Writers"/>.</param>
readonly record struct TableDiff(
    bool IsFirst, ImmutableArray<RowProgress> States, ImmutableArray<WriterId> Writers, ulong Rows, ReadOnlyMemory<byte> Context)
    : IWireMessage<TableDiff>
{
    /// <summary>A sketch never tells more.</summary>
    const int MaxEntries = 64;

    const int Fields = 5, StateFields = 3;

    public static MessageKind Kind => MessageKind.TableDiff;

    public static void Write(ref MessagePackWriter writer, in TableDiff message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.IsFirst);
        writer.WriteArrayHeader(StateFields * message.States.Length);
        foreach (var state in message.States)
        {
            writer.Write(state.Uid.Birth.Writer.Value);
            writer.Write(state.Uid.Birth.Seq);
            writer.Write(state.Progress);
        }
        writer.WriteArrayHeader(message.Writers.Length);
        foreach (var id in message.Writers) writer.Write(id.Value);
        writer.Write(message.Rows);
        writer.Write(message.Context.Span);
    }

    public static TableDiff Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "table diff");
        var isFirst = reader.ReadBoolean();
        var numbers = Codec.ReadCount(ref reader, StateFields * MaxEntries, "tableDiff.states");
        if (numbers % StateFields != 0) throw Codec.Bad("tableDiff.states", "incomplete entry");
        var states = new RowProgress[numbers / StateFields];
        for (var i = 0; i < states.Length; i++)
        {
            states[i] = new RowProgress(new Uid(reader.ReadUInt64(), reader.ReadUInt64()), reader.ReadUInt64());
            if (states[i].Uid.Birth.Seq is 0 or > CausalContext.SeqMost) throw Codec.Bad("tableDiff.states", "seq out of range");
        }
        var writers = new WriterId[Codec.ReadCount(ref reader, MaxEntries, "tableDiff.writers")];
        for (var i = 0; i < writers.Length; i++) writers[i] = new WriterId(reader.ReadUInt64());
        var message = new TableDiff(
            isFirst, [.. states], [.. writers], reader.ReadUInt64(), WireBytes.Read(ref reader, Limits.FramePayload));
        Codec.SkipRest(ref reader, fields - Fields);
        return message;
    }
}
