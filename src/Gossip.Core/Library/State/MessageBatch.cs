using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.State;

/// <summary>Collects one turn's messages to each peer, so that thousands of small ones do not take a frame each.</summary>
/// <param name="isLarge">Such messages follow in other frames, because the small ones are <see cref="UrgentFrames"/>.</param>
sealed class MessageBatch<TMessage>(IMemberList members, Outbox outbox, Predicate<TMessage> isLarge) where TMessage : IWireMessage<TMessage>
{
    readonly SortedDictionary<(bool IsLarge, NodeId Peer), List<TMessage>> unsent = [];

    public void Add(NodeId peer, in TMessage message, Turn turn)
    {
        if (peer == members.Self)
        {
            members.SendInOrder(outbox, peer, message, turn);
            return;
        }

        var lane = (isLarge(message), peer);
        if (unsent.TryGetValue(lane, out var messages)) messages.Add(message);
        else unsent[lane] = [message];
    }

    public void Flush(Turn turn)
    {
        if (unsent.Count == 0) return;
        foreach (var ((_, peer), messages) in unsent)
            if (members.Find(peer) is { } member) outbox.SendFrames(member.Address, messages, turn);
        unsent.Clear();
    }
}
