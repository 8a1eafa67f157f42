using Gossip.Core.Primitives;
using Gossip.Core.Wire;

namespace Gossip.Core.Membership;

/// <summary>What a driver does with datagrams before their turn, so that a busy node does not look dead. Any thread may call it.</summary>
static class ProbeDatagrams
{
    /// <summary>Half of the shortest probe timeout. After a shorter turn, the node's own ack is in time.</summary>
    static readonly TimeSpan LongTurn = TimeSpan.FromMilliseconds(50);

    /// <summary>A loop that has been in one turn for this long hangs, and its node must be declared dead.</summary>
    public static readonly TimeSpan HungTurn = TimeSpan.FromSeconds(30);

    /// <summary>Whether it belongs to failure detection, and is handled before other inputs. Later messages are mostly rumours.</summary>
    public static bool IsUrgent(ReadOnlySpan<byte> payload) => payload.Length > Limits.EnvelopeHeader
        && (MessageKind)payload[Limits.EnvelopeHeader]
            is MessageKind.Ping or MessageKind.Ack or MessageKind.PingRequest or MessageKind.Nack
            or MessageKind.Member or MessageKind.Accusation;

    /// <summary>The ack to send at once, if the datagram pings a node that is in a long turn. The datagram still gets its turn.</summary>
    /// <param name="busyFor">How long the node's current turn has taken so far.</param>
    public static byte[]? EarlyAck(ReadOnlySpan<byte> payload, NodeId self, ulong boot, TimeSpan busyFor)
    {
        if (busyFor < LongTurn || busyFor >= HungTurn || payload.Length < Limits.EnvelopeHeader) return null;
        if (Find<Ping>(payload[Limits.EnvelopeHeader..].ToArray()) is not { } ping || ping.Target != self) return null;
        var ack = new WireBuffer(128);
        Envelope.WriteHeader(ack, self, boot);

        // The sender's own digest starts no exchange of lists, and a wall time of zero is no clock sample.
        Envelope.Append(ack, new Ack(ping.Seq, self, ping.Digest, ping.Origin, new WallTime(0)));
        return ack.Written.ToArray();
    }

    public static TMessage? Find<TMessage>(ReadOnlyMemory<byte> messages) where TMessage : struct, IWireMessage<TMessage>
    {
        try
        {
            while (Envelope.TryNext(ref messages, out var kind, out var body, out _))
                if (kind == TMessage.Kind) return Codec.Read<TMessage>(body);
        }
        catch (Exception malformed) when (Codec.IsMalformed(malformed))
        {
            // The node reports it when the datagram gets its turn.
        }
        return null;
    }
}
