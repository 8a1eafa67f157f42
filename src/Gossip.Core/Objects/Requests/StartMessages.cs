using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Requests;

/// <summary>Asks a peer to store some rows, and then to send what could conflict with a start.</summary>
/// <param name="Lock">The key of the run lock; 0 for a CronJob's tick.</param>
readonly record struct StartRequest(ulong Number, PodId Pod, ulong Lock, ObjectDelta Rows) : IWireMessage<StartRequest>
{
    const int Fields = 4;

    public static MessageKind Kind => MessageKind.StartRequest;

    public static void Write(ref MessagePackWriter writer, in StartRequest message)
    {
        PodCodec.WriteHead(ref writer, Fields, message.Number, new PodRun(message.Pod, Epoch.None));
        writer.Write(message.Lock);
        message.Rows.Write(ref writer);
    }

    public static StartRequest Read(ref MessagePackReader reader)
    {
        var fields = PodCodec.ReadHead(ref reader, Fields, "start", out var number, out var run);
        var request = new StartRequest(number, run.Pod, reader.ReadUInt64(), ObjectDelta.Read(ref reader));
        Codec.SkipRest(ref reader, fields - Fields);
        return request;
    }
}

/// <summary>The peer has the request's rows on its disk.</summary>
/// <param name="Rows">The rivals for the lock and the pod's facts, as far as the requester lacks them.</param>
readonly record struct StartResponse(ulong Number, ObjectDelta Rows) : IWireMessage<StartResponse>
{
    const int Fields = 2;

    public static MessageKind Kind => MessageKind.StartResponse;

    public static void Write(ref MessagePackWriter writer, in StartResponse message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Number);
        message.Rows.Write(ref writer);
    }

    public static StartResponse Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "started");
        var response = new StartResponse(reader.ReadUInt64(), ObjectDelta.Read(ref reader));
        Codec.SkipRest(ref reader, fields - Fields);
        return response;
    }
}
