using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Tables.Instances;

/// <summary>The sender is about to end its run of an instance.</summary>
readonly record struct DrainRequest(InstanceId Id, ulong Number) : IWireMessage<DrainRequest>
{
    const int Fields = 3;

    public static MessageKind Kind => MessageKind.DrainRequest;

    public static void Write(ref MessagePackWriter writer, in DrainRequest message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Id.Set);
        writer.Write(message.Id.Hash);
        writer.Write(message.Number);
    }

    public static DrainRequest Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(DrainRequest));
        var message = new DrainRequest(InstanceId.Read(ref reader), reader.ReadUInt64());
        Codec.SkipRest(ref reader, fields - Fields);
        return message;
    }
}

/// <summary>The sender's requests to that run have ended, and it sends no more.</summary>
readonly record struct DrainResponse(ulong Number) : IWireMessage<DrainResponse>
{
    const int Fields = 1;

    public static MessageKind Kind => MessageKind.DrainResponse;

    public static void Write(ref MessagePackWriter writer, in DrainResponse message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Number);
    }

    public static DrainResponse Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(DrainResponse));
        var message = new DrainResponse(reader.ReadUInt64());
        Codec.SkipRest(ref reader, fields - Fields);
        return message;
    }
}

/// <summary>To the host of an instance that backs off: a request waits for it.</summary>
readonly record struct InstanceAwaited(InstanceId Id) : IWireMessage<InstanceAwaited>
{
    const int Fields = 2;

    public static MessageKind Kind => MessageKind.InstanceAwaited;

    public static void Write(ref MessagePackWriter writer, in InstanceAwaited message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Id.Set);
        writer.Write(message.Id.Hash);
    }

    public static InstanceAwaited Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(InstanceAwaited));
        var message = new InstanceAwaited(InstanceId.Read(ref reader));
        Codec.SkipRest(ref reader, fields - Fields);
        return message;
    }
}
