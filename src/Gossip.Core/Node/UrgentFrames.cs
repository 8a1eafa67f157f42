using Gossip.Core.State;
using Gossip.Core.Wire;

namespace Gossip.Core;

/// <summary>
/// Tells which frames a driver may handle before earlier ones. While data moves, seconds of pages and queue items can wait for a node,
/// and calls must not wait behind them at every step.
/// </summary>
static class UrgentFrames
{
    /// <summary>Twice the largest small message of state, which leaves room for its fields. Those have frames of their own.</summary>
    const int MaxStateBytes = 2 * PeerRequests.SmallBytes;

    /// <summary>Judges by the first message. Except for deletions, none of these protocols relies on the order of its messages.</summary>
    public static bool IsUrgent(ReadOnlyMemory<byte> frame)
    {
        if (frame.Length < Limits.EnvelopeHeader) return false;
        var messages = frame[Limits.EnvelopeHeader..];
        if (!Envelope.TryNext(ref messages, out var kind, out var body, out _)) return false;
        return kind switch
        {
            MessageKind.StateRequest or MessageKind.StateResponse =>
                body.Length <= MaxStateBytes && !HasDeletion(frame[Limits.EnvelopeHeader..]),

            // No lock is granted and no record is written until a new list of voters has exchanged these.
            MessageKind.RegisterPage or MessageKind.GrantPage => true,
            MessageKind.RegisterAsk or MessageKind.RegisterReply or MessageKind.ShardReport => true,
            _ => IsOfWrite(frame.Span),
        };
    }

    /// <summary>Whether a frame or a datagram begins with a message that a user's write waits for.</summary>
    public static bool IsOfWrite(ReadOnlySpan<byte> payload) => payload.Length > Limits.EnvelopeHeader
        && (MessageKind)payload[Limits.EnvelopeHeader] is MessageKind.HomeRequest or MessageKind.HomeResponse;

    /// <summary>If a deletion passed the repeat of a run's first write, that write would create the state again.</summary>
    static bool HasDeletion(ReadOnlyMemory<byte> messages)
    {
        try
        {
            while (Envelope.TryNext(ref messages, out var kind, out var body, out _))
            {
                var call = kind == MessageKind.StateRequest ? Codec.Read<StateRequest>(body).Call : null;
                if (call is not null && call.Operations.Any(operation => operation.Action == KeyAction.Delete)) return true;
            }
        }
        catch (Exception malformed) when (Codec.IsMalformed(malformed))
        {
            // The inbox reports it.
        }
        return false;
    }
}
