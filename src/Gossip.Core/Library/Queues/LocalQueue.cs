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

    public QueueWorker? Worker { get; private set; }

    /// <summary>Null until the turn in which the node starts has settled.</summary>
    public QueuePlacement? Placement { get; private set; }

    /// <summary>When a message or call last asked for it.</summary>
    public Instant OpenedAt { get; set; }

    public bool IsUnused => Worker is null && Client.IsIdle && Replica.Store is { IsEmpty: true, Rows.IsEmpty: true }
        && Replica.Owner is not { IsIdle: false } && Client.WaitsSince is null && Replica.Offered.IsEmpty && !host.Pager.IsWriting;

    public bool IsHandedOver => Replica.IsHandedOver && Worker is not { HasReported: false } && !Client.HasWrites;

    public QueueInfo Describe() => Count() with { RunningHere = Worker?.Running ?? 0 };

    QueueInfo Count()
    {
        if (Replica.Owner is not { Takeover.IsDone: true }) return new QueueInfo(name, Worker is not null, IsOwner: false, 0, 0, 0, 0);
        var store = Replica.Store;
        var count = store.Counts.In(store.Index.Owned);
        return new QueueInfo(
            name, Worker is not null, IsOwner: true, count.Ready + count.Blocked, count.Delayed, count.Running, count.Dead);
    }

    public void Serve(ServeQueue handler)
    {
        if (Worker is not null) return;
        Worker = new QueueWorker(handler, host, Client);
        host.Budget.Add(Worker);
    }

    public void Place(Turn turn)
    {
        Placement = QueuePlacement.Of(name, host);
        Replica.Place(Placement, turn);
        Worker?.Place(Placement, turn);
        Client.Place(Placement);
    }

    public void Flush(Turn turn)
    {
        Worker?.Flush(turn); // First, so that the owner knows this host's limits before its calls.
        Client.Flush(turn);
        Replica.Flush(turn);
        var count = Replica.Store.Counts.In(Replica.Store.Index.Owned);
        if ((count.Waiting + count.Running, count.Dead) == counted || name == ScheduleQueue.Name) return;
        counted = (count.Waiting + count.Running, count.Dead);
        turn.Signal(new QueueCounted(name, counted.Depth, counted.DeadLetters));
    }
}
