using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Requests;

/// <summary>The numbers are part of the wire format.</summary>
enum HomeOperation : byte { Read = 0, Lock = 1, Unlock = 2 }

/// <summary>The numbers are part of the wire format.</summary>
enum HomeResult : byte
{
    /// <summary>The response to a read.</summary>
    Current = 0,

    /// <summary>The requester holds the lock until it sends <see cref="HomeOperation.Unlock"/>.</summary>
    Granted = 1,

    /// <summary>Another node holds the lock. A second response follows.</summary>
    Queued = 2,
}

/// <summary>Identifies one state of a row: see <see cref="Row.Mark"/>.</summary>
readonly record struct RowState(Uid Uid, ulong Mark);

/// <summary>What one node has under an object's name, and what of that the receiver lacks.</summary>
/// <param name="IsComplete">False if a row was left out because the message would have been too large.</param>
sealed record ObjectDelta(ImmutableArray<RowState> States, ImmutableArray<Row> Rows, ImmutableArray<Uid> Removed, bool IsComplete = true)
{
    /// <summary>A name has more than one row only while one is being deleted, or after creates in several partitions.</summary>
    public const int MaxRows = 16;

    const int Fields = 4;

    public static readonly ObjectDelta Empty = new([], [], []);

    public void Write(ref MessagePackWriter writer)
    {
        writer.WriteArrayHeader(Fields);
        writer.WriteArrayHeader(3 * States.Length);
        foreach (var (uid, mark) in States)
        {
            WriteUid(ref writer, uid);
            writer.Write(mark);
        }
        writer.WriteArrayHeader(Rows.Length);
        foreach (var row in Rows) RowCodec.Write(ref writer, row);
        writer.WriteArrayHeader(2 * Removed.Length);
        foreach (var uid in Removed) WriteUid(ref writer, uid);
        writer.Write(IsComplete);
    }

    public static ObjectDelta Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "delta");
        var states = new RowState[ReadCount(ref reader, 3, "delta.states")];
        for (var i = 0; i < states.Length; i++) states[i] = new RowState(ReadUid(ref reader), reader.ReadUInt64());
        var rows = new Row[ReadCount(ref reader, 1, "delta.rows")];
        for (var i = 0; i < rows.Length; i++) rows[i] = RowCodec.Read(ref reader);
        var removed = new Uid[ReadCount(ref reader, 2, "delta.removed")];
        for (var i = 0; i < removed.Length; i++) removed[i] = ReadUid(ref reader);
        var delta = new ObjectDelta([.. states], [.. rows], [.. removed], reader.ReadBoolean());
        Codec.SkipRest(ref reader, fields - Fields);
        return delta;
    }

    static int ReadCount(ref MessagePackReader reader, int width, string field)
    {
        var count = Codec.ReadCount(ref reader, width * MaxRows, field);
        return count % width == 0 ? count / width : throw Codec.Bad(field, "has a partial entry");
    }

    public static void WriteUid(ref MessagePackWriter writer, Uid uid)
    {
        writer.Write(uid.Birth.Writer.Value);
        writer.Write(uid.Birth.Seq);
    }

    public static Uid ReadUid(ref MessagePackReader reader)
    {
        var uid = new Uid(reader.ReadUInt64(), Codec.ReadUpTo(ref reader, CausalContext.SeqMost, "delta.uid"));
        return uid.Birth.Seq > 0 ? uid : throw Codec.Bad("delta.uid", "out of range");
    }
}

/// <summary>To a home node of an object's name.</summary>
/// <param name="Number">Chosen by the requester. An unlock repeats the number of its lock.</param>
readonly record struct HomeRequest(ulong Number, HomeOperation Operation, ObjectName Name, ObjectDelta Delta) : IWireMessage<HomeRequest>
{
    public static MessageKind Kind => MessageKind.HomeRequest;

    public static void Write(ref MessagePackWriter writer, in HomeRequest message) =>
        HomeCodec.Write(ref writer, message.Number, (byte)message.Operation, message.Name, message.Delta);

    public static HomeRequest Read(ref MessagePackReader reader)
    {
        var (number, operation, name, delta) = HomeCodec.Read(ref reader, (byte)HomeOperation.Unlock);
        return new HomeRequest(number, (HomeOperation)operation, name, delta);
    }
}

/// <summary>From a home node.</summary>
readonly record struct HomeResponse(ulong Number, HomeResult Result, ObjectName Name, ObjectDelta Delta) : IWireMessage<HomeResponse>
{
    public static MessageKind Kind => MessageKind.HomeResponse;

    public static void Write(ref MessagePackWriter writer, in HomeResponse message) =>
        HomeCodec.Write(ref writer, message.Number, (byte)message.Result, message.Name, message.Delta);

    public static HomeResponse Read(ref MessagePackReader reader)
    {
        var (number, result, name, delta) = HomeCodec.Read(ref reader, (byte)HomeResult.Queued);
        return new HomeResponse(number, (HomeResult)result, name, delta);
    }
}

/// <summary>Requests and responses have the same layout: [number, code, kind, namespace, name, delta].</summary>
static class HomeCodec
{
    const int Fields = 6;

    /// <summary>No object can have a longer name, and a peer would reject the message.</summary>
    public static bool Fits(ObjectName name) => Fits(name.Kind) && Fits(name.Namespace) && Fits(name.Name);

    public static void Write(ref MessagePackWriter writer, ulong number, byte code, ObjectName name, ObjectDelta delta)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(number);
        writer.Write(code);
        writer.Write(name.Kind);
        writer.Write(name.Namespace);
        writer.Write(name.Name);
        delta.Write(ref writer);
    }

    public static (ulong Number, byte Code, ObjectName Name, ObjectDelta Delta) Read(ref MessagePackReader reader, byte maxCode)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "home");
        var (number, code) = (reader.ReadUInt64(), (byte)Codec.ReadUpTo(ref reader, maxCode, "home.code"));
        var name = new ObjectName(ReadText(ref reader), ReadText(ref reader), ReadText(ref reader));
        var delta = ObjectDelta.Read(ref reader);
        Codec.SkipRest(ref reader, fields - Fields);
        return (number, code, name, delta);
    }

    static string ReadText(ref MessagePackReader reader) => Codec.ReadText(ref reader, Limits.Name, "home.name");

    static bool Fits(string text) => System.Text.Encoding.UTF8.GetByteCount(text) <= Limits.Name;
}
