using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.State;

/// <summary>From a new or stopping host: is anything of yours not ready for the loss of a host?</summary>
/// <param name="Members">A hash of the live members that the sender knows.</param>
/// <param name="VoterList">The version that the sender knows.</param>
readonly record struct ReadinessQuery(ulong Round, ulong Members, uint VoterList) : IWireMessage<ReadinessQuery>
{
    const int Fields = 3;

    public static MessageKind Kind => MessageKind.ReadinessQuery;

    public static void Write(ref MessagePackWriter writer, in ReadinessQuery message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Round);
        writer.Write(message.Members);
        writer.Write(message.VoterList);
    }

    public static ReadinessQuery Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(ReadinessQuery));
        var query = new ReadinessQuery(reader.ReadUInt64(), reader.ReadUInt64(), reader.ReadUInt32());
        Codec.SkipRest(ref reader, fields - Fields);
        return query;
    }
}

/// <param name="IsServing">It has a readiness check, and is not being held back by it.</param>
/// <param name="Pending">What it is still doing, to follow its name; empty for nothing.</param>
/// <param name="Instances">How many it has the keys of.</param>
readonly record struct ReadinessReport(ulong Round, bool IsServing, string Pending, int Instances) : IWireMessage<ReadinessReport>
{
    const int Fields = 4;

    public static MessageKind Kind => MessageKind.ReadinessReport;

    public static void Write(ref MessagePackWriter writer, in ReadinessReport message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Round);
        writer.Write(message.IsServing);
        Codec.WriteText(ref writer, message.Pending, Limits.Why);
        writer.Write(message.Instances);
    }

    public static ReadinessReport Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(ReadinessReport));
        var report = new ReadinessReport(
            reader.ReadUInt64(), reader.ReadBoolean(), Codec.ReadText(ref reader, Limits.Why, "readiness.pending"),
            (int)Codec.ReadUpTo(ref reader, int.MaxValue, "readiness.instances"));
        Codec.SkipRest(ref reader, fields - Fields);
        return report;
    }
}
