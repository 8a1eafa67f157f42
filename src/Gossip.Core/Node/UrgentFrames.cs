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

    /// <summary>Judges by the first message. None of these protocols relies on the order of its messages.</summary>
    public static bool IsUrgent(ReadOnlyMemory<byte> frame)
    {
        if (frame.Length < Limits.EnvelopeHeader) return false;
        var messages = frame[Limits.EnvelopeHeader..];
        if (!Envelope.TryNext(ref messages, out var kind, out var body, out _)) return false;
        return kind switch
        {
            MessageKind.StateRequest or MessageKind.StateResponse => body.Length <= MaxStateBytes,

            // No lock is granted and no record is written until a new list of voters has exchanged these.
            MessageKind.RegisterPage or MessageKind.GrantPage => true,
            MessageKind.RegisterAsk or MessageKind.RegisterReply or MessageKind.ShardReport => true,
            _ => false,
        };
    }
}
