using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Scheduling;

/// <summary>Auctioneer to node: all the pods that it won in a round.</summary>
readonly record struct AwardRequest(ulong Round, ImmutableArray<AwardedPod> Pods) : IWireMessage<AwardRequest>
{
    const int Fields = 2;

    public static MessageKind Kind => MessageKind.AwardRequest;

    public static void Write(ref MessagePackWriter writer, in AwardRequest message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Round);
        AuctionCodec.WriteList(ref writer, message.Pods, AwardedPod.Write);
    }

    public static AwardRequest Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "awardRequest");
        var request = new AwardRequest(reader.ReadUInt64(), AuctionCodec.ReadList(ref reader, "awardRequest.pods", AwardedPod.Read));
        Codec.SkipRest(ref reader, fields - Fields);
        return request;
    }
}

readonly record struct AwardedPod(PodRun Run, Victory Won)
{
    const int Fields = 1 + Victory.Fields;
    const int NoLimit = int.MaxValue;

    /// <summary>The node declines the pod if other rounds have filled more thousandths of it since its bid. Null for no limit.</summary>
    public int? Lead { get; init; }

    /// <summary>See <see cref="Tables.RunTags"/>.</summary>
    public uint Tag { get; init; }

    public static void Write(ref MessagePackWriter writer, in AwardedPod pod)
    {
        writer.WriteArrayHeader(Fields + (pod.Tag != 0 ? 2 : pod.Lead is null ? 0 : 1));
        PodCodec.Write(ref writer, pod.Run);
        pod.Won.Write(ref writer);
        if (pod.Tag != 0 || pod.Lead is not null) writer.Write(pod.Lead ?? NoLimit);
        if (pod.Tag != 0) writer.Write(pod.Tag);
    }

    public static AwardedPod Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "awardedPod");
        var pod = new AwardedPod(PodCodec.ReadRun(ref reader), Victory.Read(ref reader))
        {
            Lead = fields > Fields && reader.ReadInt32() is not NoLimit and var lead ? lead : null,
            Tag = fields > Fields + 1 ? reader.ReadUInt32() : 0,
        };
        Codec.SkipRest(ref reader, fields - Fields - 2);
        return pod;
    }
}

/// <summary>Node to auctioneer: the pods that it did not decline are placed, and that is on disk.</summary>
/// <param name="Pods">One for each pod of the award; <see cref="Rejection.None"/> for an accepted one.</param>
/// <param name="Why">For people: why it declined the first.</param>
readonly record struct AwardResponse(ulong Round, ImmutableArray<Rejection> Pods, string Why = "") : IWireMessage<AwardResponse>
{
    const int Fields = 3;

    public static MessageKind Kind => MessageKind.AwardResponse;

    public static void Write(ref MessagePackWriter writer, in AwardResponse message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Round);
        AuctionCodec.WriteList(ref writer, message.Pods, static (ref writer, in pod) => writer.Write((byte)pod));
        Codec.WriteText(ref writer, message.Why, Limits.Why);
    }

    public static AwardResponse Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "awardResponse");
        var response = new AwardResponse(
            reader.ReadUInt64(),
            AuctionCodec.ReadList(ref reader, "awardResponse.pods", static (ref reader) => (Rejection)reader.ReadByte()),
            Codec.ReadText(ref reader, Limits.Why, "awardResponse.why"));
        Codec.SkipRest(ref reader, fields - Fields);
        return response;
    }
}
