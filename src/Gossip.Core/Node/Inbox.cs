using Gossip.Core.Links;
using Gossip.Core.Membership;
using Gossip.Core.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Upgrades;
using Gossip.Core.Wire;

namespace Gossip.Core;

/// <summary>Checks the sender of each datagram or frame, and delivers its messages to the parts that read them.</summary>
sealed class Inbox(
    LinkRouter router, ClusterIdentity identity, Swim swim, NodeParts parts, NewerDataWatch newer, INodeTrace? trace, Action<Turn> settle)
{
    public void Receive(in NodeInput input, Turn turn)
    {
        if (input.Kind == NodeInputKind.FrameArrived && !router.AcceptFrame(input.Peer, input.Bytes.Span)) return;
        Read(input.Peer, input.Bytes, turn);
        while (router.Arrived.TryDequeue(out var inner))
        {
            settle(turn);
            Read(inner.From, inner.Payload, turn);
        }
    }

    void Read(NodeAddress from, ReadOnlyMemory<byte> payload, Turn turn)
    {
        if (!Envelope.TryReadHeader(payload.Span, out var sender, out var boot))
        {
            turn.Rejected(from, Reject.Truncated);
            return;
        }
        if (!identity.Screen(payload[Limits.EnvelopeHeader..], sender, boot, from, turn)) return;
        var verdict = swim.Admit(sender, boot, from, turn);
        var isOwn = sender == swim.Self && from == swim.Find(sender)?.Address; // A seed that is a load balancer may send it back.
        if (verdict != Reject.None && !isOwn) turn.Rejected(from, verdict);
        if (verdict is not (Reject.None or Reject.StaleBoot)) return;
        swim.AuthorityWatch?.OnHeard(sender, turn.Monotonic);
        ReadMessages(payload[Limits.EnvelopeHeader..], sender, from, verdict == Reject.StaleBoot, turn);
    }

    /// <param name="isStale">From an earlier life of its sender, which may speak of membership only: so it learns of its later one.</param>
    public void ReadMessages(ReadOnlyMemory<byte> rest, NodeId sender, NodeAddress from, bool isStale, Turn turn)
    {
        Reject verdict;
        while (Envelope.TryNext(ref rest, out var kind, out var body, out verdict))
        {
            var message = new Message(kind, body, sender, from);
            if (!isStale) trace?.OnMessage(message);
            // The reply to a name query is read before the node starts; a late one is no news.
            if (!parts.Reads(kind) && kind != MessageKind.NameAnswer) newer.OnSkipped(message, NewerData.Messages, turn);
            try
            {
                var skipped = Unknown.SkippedFields;
                parts.Deliver(message, turn, only: isStale ? swim : null);
                if (Unknown.SkippedFields != skipped) newer.OnSkipped(message, NewerData.Fields, turn);
            }
            catch (Exception malformed) when (Codec.IsMalformed(malformed))
            {
                turn.Rejected(from, Reject.Malformed); // this message is lost; those beside it are not
                newer.OnMalformed(message, turn);
            }
        }
        if (verdict != Reject.None) turn.Rejected(from, verdict);
    }
}
