using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Disruption;

/// <summary>From a pod's node to the surge controller: may a second run start? The response is an <see cref="EvictionReply"/>.</summary>
readonly record struct SurgeRequest(ulong Number, PodRun Run, bool IsDrain) : IWireMessage<SurgeRequest>
{
    const int Fields = 3;

    public static MessageKind Kind => MessageKind.SurgeRequest;

    public static void Write(ref MessagePackWriter writer, in SurgeRequest message)
    {
        PodCodec.WriteHead(ref writer, Fields, message.Number, message.Run);
        writer.Write(message.IsDrain);
    }

    public static SurgeRequest Read(ref MessagePackReader reader)
    {
        var fields = PodCodec.ReadHead(ref reader, Fields, "surgeRequest", out var number, out var run);
        var request = new SurgeRequest(number, run, reader.ReadBoolean());
        Codec.SkipRest(ref reader, fields - Fields);
        return request;
    }
}

/// <summary>
/// To a pod's node, in a drain: start its replacement elsewhere. The response is an <see cref="EvictionReply"/>, which is
/// <see cref="EvictionVerdict.Forbidden"/> if the pod has to stop first.
/// </summary>
readonly record struct ReplaceRequest(ulong Number, PodRun Run) : IWireMessage<ReplaceRequest>
{
    const int Fields = 2;

    public static MessageKind Kind => MessageKind.ReplaceRequest;

    public static void Write(ref MessagePackWriter writer, in ReplaceRequest message) =>
        PodCodec.WriteHead(ref writer, Fields, message.Number, message.Run);

    public static ReplaceRequest Read(ref MessagePackReader reader)
    {
        var fields = PodCodec.ReadHead(ref reader, Fields, "replaceRequest", out var number, out var run);
        Codec.SkipRest(ref reader, fields - Fields);
        return new ReplaceRequest(number, run);
    }
}
