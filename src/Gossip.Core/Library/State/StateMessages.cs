using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.State;

/// <summary>The numbers are on the wire.</summary>
enum StateStep : byte
{
    /// <summary>Reject earlier epochs from now on. With epoch 0 it only asks how far the copy is.</summary>
    Seal,

    /// <summary>Send a page of a snapshot. The one at offset 0 takes it.</summary>
    Read,

    /// <summary>Take a page of a snapshot, which replaces the copy once it is complete.</summary>
    Install,
    Append,
}

/// <summary>To a host that keeps, or is to keep, a copy of a state. The response follows once its disk has the outcome.</summary>
/// <param name="Group">The name of its owner's lock.</param>
readonly record struct StateRequest(StateStep Step, string Group, long Epoch, ulong Number = 0) : IWireMessage<StateRequest>
{
    /// <summary>A prefix, a DNS label and a shard's number.</summary>
    public const int GroupBytes = 80;

    const int Fields = 11;

    /// <summary>Where the copy must be for an append.</summary>
    public LogPoint After { get; init; }

    /// <summary>Where it is afterwards.</summary>
    public LogPoint To { get; init; }

    /// <summary>Of a page, among the snapshot's <see cref="Total"/> entries.</summary>
    public int Offset { get; init; }

    public int Total { get; init; }

    public StateEntry[] Entries { get; init; } = [];

    public static MessageKind Kind => MessageKind.StateRequest;

    public static void Write(ref MessagePackWriter writer, in StateRequest message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write((byte)message.Step);
        writer.Write(message.Group);
        writer.Write(message.Epoch);
        writer.Write(message.Number);
        message.After.Write(ref writer);
        message.To.Write(ref writer);
        writer.Write(message.Offset);
        writer.Write(message.Total);
        StateEntry.WriteList(ref writer, message.Entries);
    }

    public static StateRequest Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(StateRequest));
        var request = new StateRequest(
            (StateStep)Codec.ReadUpTo(ref reader, (ulong)StateStep.Append, "state.step"),
            Codec.ReadText(ref reader, GroupBytes, "state.group"), LogPoint.ReadNumber(ref reader), reader.ReadUInt64())
        {
            After = LogPoint.Read(ref reader),
            To = LogPoint.Read(ref reader),
            Offset = ReadCount(ref reader),
            Total = ReadCount(ref reader),
            Entries = StateEntry.ReadList(ref reader),
        };
        Codec.SkipRest(ref reader, fields - Fields);
        return request;
    }

    public static int ReadCount(ref MessagePackReader reader) =>
        (int)Codec.ReadUpTo(ref reader, StateLimits.GroupBytes / StateLimits.EntryBytes, "state.count");
}

/// <summary>The numbers are on the wire.</summary>
enum StateVerdict : byte
{
    Done,

    /// <summary>The copy or the transfer is not where the request expects it.</summary>
    Mismatch,

    /// <summary>The copy is sealed at a later epoch, which is that of the response's point.</summary>
    Superseded,
}

/// <param name="Start">Names the sender's process. A restarted host may have another disk, or an older one.</param>
/// <param name="Point">Of the copy, or of the snapshot that a page is from.</param>
readonly record struct StateResponse(ulong Number, ulong Start, StateVerdict Verdict, LogPoint Point) : IWireMessage<StateResponse>
{
    const int Fields = 7;

    /// <inheritdoc cref="StateRequest.Total"/>
    public int Total { get; init; }

    public StateEntry[] Entries { get; init; } = [];

    /// <inheritdoc cref="StateCopy.Sources"/>
    public ulong[] Sources { get; init; } = [];

    public static MessageKind Kind => MessageKind.StateResponse;

    public static void Write(ref MessagePackWriter writer, in StateResponse message)
    {
        writer.WriteArrayHeader(message.Sources is [] ? Fields : Fields + 1);
        writer.Write(message.Number);
        writer.Write(message.Start);
        writer.Write((byte)message.Verdict);
        message.Point.Write(ref writer);
        writer.Write(message.Total);
        StateEntry.WriteList(ref writer, message.Entries);
        if (message.Sources is not []) StatePage.WriteSources(ref writer, message.Sources);
    }

    public static StateResponse Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(StateResponse));
        var response = new StateResponse(
            reader.ReadUInt64(), reader.ReadUInt64(),
            (StateVerdict)Codec.ReadUpTo(ref reader, (ulong)StateVerdict.Superseded, "state.verdict"), LogPoint.Read(ref reader))
        {
            Total = StateRequest.ReadCount(ref reader),
            Entries = StateEntry.ReadList(ref reader),
            Sources = fields > Fields ? StatePage.ReadSources(ref reader) : [],
        };
        if (fields > Fields) Codec.SkipRest(ref reader, fields - Fields - 1);
        return response;
    }
}
