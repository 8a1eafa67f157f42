namespace Gossip.Core.Queues;

/// <summary>Why a queue's next ready item does not start. The numbers are on the wire, and 9 is retired.</summary>
enum QueueObstacle : byte { None, Paused, Rejoining, NoHandler, TooLarge, Busy, ConcurrencyLimit, RateLimit, Backup }

static class QueueObstacles
{
    /// <returns>Null for none, and for one of a later release.</returns>
    public static string? Explain(this QueueObstacle obstacle) => obstacle switch
    {
        QueueObstacle.Paused => "the queue is paused",
        QueueObstacle.Rejoining => "the queue's host has just started, and waits for hosts that may have newer data",
        QueueObstacle.NoHandler => "no running host has a handler for the queue. Deploy one, or correct the queue's name",
        QueueObstacle.TooLarge => "no host with a handler has the CPU and memory that the queue requests. Add one, or lower Requests",
        QueueObstacle.Busy => "all handlers are busy",
        QueueObstacle.ConcurrencyLimit => "as many jobs run as LimitConcurrency allows",
        QueueObstacle.RateLimit => "as many jobs have started as LimitRate allows",
        QueueObstacle.Backup => "a backup is written more slowly than the queue's jobs finish",
        _ => null,
    };
}
