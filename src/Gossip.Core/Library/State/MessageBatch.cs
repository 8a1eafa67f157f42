using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.State;

/// <summary>Collects one turn's messages to each peer, so that thousands of small ones do not take a frame each.</summary>
sealed class MessageBatch<TMessage>(IMemberList members, Outbox outbox) where TMessage : IWireMessage<TMessage>
{
    readonly SortedDictionary<NodeId, List<TMessage>> unsent = [];

    public void Add(NodeId peer, in TMessage message, Turn turn)
    {
        if (peer == members.Self) members.SendInOrder(outbox, peer, message, turn);
        else if (unsent.TryGetValue(peer, out var messages)) messages.Add(message);
        else unsent[peer] = [message];
    }

    public void Flush(Turn turn)
    {
        if (unsent.Count == 0) return;
        foreach (var (peer, messages) in unsent)
            if (members.Find(peer) is { } member) outbox.SendFrames(member.Address, messages, turn);
        unsent.Clear();
    }
}
