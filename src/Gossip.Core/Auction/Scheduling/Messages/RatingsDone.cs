using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Scheduling;

/// <summary>Node to auctioneer: ask again for the lots that this round got <see cref="Rejection.Rating"/> for.</summary>
readonly record struct RatingsDone(ulong Round) : IWireMessage<RatingsDone>
{
    const int Fields = 1;

    public static MessageKind Kind => MessageKind.RatingsDone;

    public static void Write(ref MessagePackWriter writer, in RatingsDone message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Round);
    }

    public static RatingsDone Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "ratingsDone");
        var message = new RatingsDone(reader.ReadUInt64());
        Codec.SkipRest(ref reader, fields - Fields);
        return message;
    }
}
