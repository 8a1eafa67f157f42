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

    /// <summary>To the owner of a partition: execute the <see cref="StateRequest.Call"/>.</summary>
    Call,

    /// <summary>To the host of a run, whose token is in place of the epoch: a restore has replaced its state. It has no response.</summary>
    Revoke,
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

    public KeyRequest? Call { get; init; }

    /// <summary>Of its entries or operations.</summary>
    public int Size => Call?.Operations.Sum(operation => operation.Size) ?? Entries.Sum(entry => entry.Size);

    public bool IsLarge => Size > PeerRequests.SmallBytes;

    public static MessageKind Kind => MessageKind.StateRequest;

    public static void Write(ref MessagePackWriter writer, in StateRequest message)
    {
        writer.WriteArrayHeader(message.Call is null ? Fields : Fields + 1);
        writer.Write((byte)message.Step);
        writer.Write(message.Group);
        writer.Write(message.Epoch);
        writer.Write(message.Number);
        message.After.Write(ref writer);
        message.To.Write(ref writer);
        writer.Write(message.Offset);
        writer.Write(message.Total);
        StateEntry.WriteList(ref writer, message.Entries);
        message.Call?.Write(ref writer);
    }

    public static StateRequest Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(StateRequest));
        var request = new StateRequest(
            (StateStep)Codec.ReadUpTo(ref reader, (ulong)StateStep.Revoke, "state.step"),
            Codec.ReadText(ref reader, GroupBytes, "state.group"), LogPoint.ReadNumber(ref reader), reader.ReadUInt64())
        {
            After = LogPoint.Read(ref reader),
            To = LogPoint.Read(ref reader),
            Offset = ReadCount(ref reader),
            Total = ReadCount(ref reader),
            Entries = StateEntry.ReadList(ref reader),
        };
        var hasCall = request.Step == StateStep.Call;
        if (hasCall) request = request with { Call = KeyRequest.Read(ref reader) };
        if (hasCall && Partitions.Of(request.Call!.Group) != request.Group) throw Codec.Bad("state.group", "is another partition");
        Codec.SkipRest(ref reader, fields - Fields - (hasCall ? 1 : 0));
        return request;
    }

    public static int ReadCount(ref MessagePackReader reader) =>
        (int)Codec.ReadUpTo(ref reader, int.MaxValue, "state.count");
}

/// <summary>The numbers are on the wire.</summary>
enum StateVerdict : byte
{
    Done,

    /// <summary>The copy or the transfer is not where the request expects it.</summary>
    Mismatch,

    /// <summary>The copy is sealed at a later epoch, which is that of the response's point.</summary>
    Superseded,

    /// <summary>The owner of a partition is still working on the call, and will respond again.</summary>
    Pending,

    /// <summary>The last response to a call.</summary>
    Finished,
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

    /// <summary>Of a <see cref="StateStep.Call"/>.</summary>
    public KeyResponse? Outcome { get; init; }

    /// <summary>Of its entries, or those of its results.</summary>
    public int Size => Outcome?.Results.Sum(result => (result as StateResult)?.Entries.Sum(entry => entry.Size) ?? 0)
        ?? Entries.Sum(entry => entry.Size);

    public bool IsLarge => Size > PeerRequests.SmallBytes;

    public static MessageKind Kind => MessageKind.StateResponse;

    public static void Write(ref MessagePackWriter writer, in StateResponse message)
    {
        var extra = message.Outcome is not null ? 2 : message.Sources is not [] ? 1 : 0;
        writer.WriteArrayHeader(Fields + extra);
        writer.Write(message.Number);
        writer.Write(message.Start);
        writer.Write((byte)message.Verdict);
        message.Point.Write(ref writer);
        writer.Write(message.Total);
        StateEntry.WriteList(ref writer, message.Entries);
        if (extra > 0) StatePage.WriteSources(ref writer, message.Sources);
        message.Outcome?.Write(ref writer);
    }

    public static StateResponse Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(StateResponse));
        var response = new StateResponse(
            reader.ReadUInt64(), reader.ReadUInt64(),
            (StateVerdict)Codec.ReadUpTo(ref reader, (ulong)StateVerdict.Finished, "state.verdict"), LogPoint.Read(ref reader))
        {
            Total = StateRequest.ReadCount(ref reader),
            Entries = StateEntry.ReadList(ref reader),
            Sources = fields > Fields ? StatePage.ReadSources(ref reader) : [],
        };
        var hasOutcome = response.Verdict >= StateVerdict.Pending;
        if (hasOutcome) response = response with { Outcome = KeyResponse.Read(ref reader) };
        if (fields > Fields) Codec.SkipRest(ref reader, fields - Fields - (hasOutcome ? 2 : 1));
        return response;
    }
}
