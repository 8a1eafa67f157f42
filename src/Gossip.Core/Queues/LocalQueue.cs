using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>This host's three roles in one queue: it may hold items, run them, and make calls.</summary>
sealed class LocalQueue(string name, QueueHost host)
{
    (int Depth, int DeadLetters) counted;

    public string Name => name;

    public QueueReplica Replica { get; } = new(name, host);

    public QueueClient Client { get; } = new(name, host);

    public QueueWorker? Worker { get; set; }

    public bool IsUnused => Worker is null && Client.IsIdle && Replica.Store.IsEmpty && Replica.Owner is not { IsIdle: false }
        && Client.WaitsSince is null && Replica.Offered.IsEmpty;

    public bool IsHandedOver => Replica.IsHandedOver && Worker is not { HasReported: false } && !Client.HasWrites;

    public QueueInfo Describe(WallTime now)
    {
        if (Replica.Owner is not { Takeover.IsDone: true }) return new QueueInfo(name, Worker is not null, IsOwner: false, 0, 0, 0, 0);
        var index = Replica.Store.Index;
        var delayed = index.Waiting.Reverse().TakeWhile(entry => entry.Due > now.UnixMilliseconds).Count();
        return new QueueInfo(
            name, Worker is not null, IsOwner: true, index.Waiting.Count - delayed, delayed, index.Running.Count, index.Dead.Count);
    }

    public void Place(Turn turn)
    {
        var placement = QueuePlacement.Of(name, host);
        Replica.Place(placement, turn);
        Worker?.Place(placement, turn);
        Client.Place(placement);
    }

    public void Flush(Turn turn)
    {
        Worker?.Flush(turn); // First, so that the owner knows this host's limits before its calls.
        Client.Flush(turn);
        Replica.Flush(turn);
        var index = Replica.Store.Index;
        var counts = Replica.Owner is null ? default : (index.Waiting.Count + index.Running.Count, index.Dead.Count);
        if (counts == counted) return;
        counted = counts;
        turn.Signal(new QueueCounted(name, counted.Depth, counted.DeadLetters));
    }
}
