using Gossip.Core.Ports;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>The calls that an owner makes on queues by itself. They go out at the end of the flush, and end when it resigns.</summary>
sealed class OwnerCalls(QueueHost host)
{
    readonly HashSet<CallQueue> open = new(ReferenceEqualityComparer.Instance);

    public CallQueue Start(CallQueue call, Action<Reply, Turn> then)
    {
        open.Add(call);
        host.OwnCalls.Enqueue((call, (reply, turn) =>
        {
            if (!open.Remove(call)) return;
            then(reply, turn);
            host.FlushSoon(turn);
        }
        ));
        return call;
    }

    public void Abandon(CallQueue call)
    {
        if (open.Remove(call)) host.OwnCalls.Enqueue((call, null));
    }

    public void AbandonAll()
    {
        foreach (var call in open) Abandon(call);
    }
}
