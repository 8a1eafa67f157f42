using System.Buffers.Binary;
using Gossip.Core.Scheduling;
using Gossip.Core.Wire;

namespace Gossip.Simulation.Machines;

/// <summary>
/// What a member of a later version says, as far as there is room: each message has a field more, and there is one of a kind that this
/// version does not know.
/// </summary>
internal sealed class NewerWire
{
    const byte UnknownKind = 251, LeastArray = 0x90, MostArray = 0x9E; // of MessagePack, whose first byte holds the count
    static readonly byte[] Field = [0x92, 0x01, 0xA1, 0x78]; // [1, "x"]
    static readonly byte[] LoadAndField = [0x92, 0x00, 0x00, .. Field]; // for a bid that left out its empty load
    static readonly byte[] FalseAndField = [0xC2, .. Field]; // for a request that left out its flag

    readonly WireBuffer built = new(Limits.DatagramPayload), said = new(Limits.DatagramPayload);

    /// <param name="payload">As this version builds it.</param>
    /// <param name="most">Bytes that the result may have.</param>
    public ReadOnlySpan<byte> Say(ReadOnlySpan<byte> payload, int most)
    {
        built.Clear();
        built.Write(payload);
        said.Clear();
        said.Write(payload[..Limits.EnvelopeHeader]);
        var room = most - payload.Length;
        var rest = built.WrittenMemory[Limits.EnvelopeHeader..];
        while (Envelope.TryNext(ref rest, out var kind, out var body, out _))
        {
            // These leave their last field out where it says nothing, and a new one comes after all that were known before.
            var endsEarly = kind is MessageKind.MemberSync or MessageKind.LockRequest;
            var lacksLoad = kind == MessageKind.BidResponse && Codec.Read<BidResponse>(body).Load == default;
            var lacksFlag = kind == MessageKind.BidRequest && !Codec.Read<BidRequest>(body).AsksAgain;
            var added = lacksLoad ? LoadAndField : lacksFlag ? FalseAndField : Field;
            var grows = !endsEarly && room >= added.Length && !body.IsEmpty && body.Span[0] is >= LeastArray and < MostArray;
            WriteHeader((byte)kind, body.Length + (grows ? added.Length : 0));
            var start = said.Length;
            said.Write(body.Span);
            if (!grows) continue;
            said.At(start, 1)[0] += (byte)(lacksLoad || lacksFlag ? 2 : 1);
            said.Write(added);
            room -= added.Length;
        }
        if (room >= Limits.MessageHeader + Field.Length)
        {
            WriteHeader(UnknownKind, Field.Length);
            said.Write(Field);
        }
        return said.Written;
    }

    void WriteHeader(byte kind, int length)
    {
        var header = said.GetSpan(Limits.MessageHeader);
        header[0] = kind;
        BinaryPrimitives.WriteInt32LittleEndian(header[1..], length);
        said.Advance(Limits.MessageHeader);
    }
}
