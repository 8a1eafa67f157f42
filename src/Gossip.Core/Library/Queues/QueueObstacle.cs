namespace Gossip.Core.Queues;

/// <summary>Why a queue's next ready item does not start. The numbers are on the wire, and 9 is retired.</summary>
enum QueueObstacle : byte
{
    None, Paused, Rejoining, NoHandler, TooLarge, Busy, ConcurrencyLimit, RateLimit, Backup,
    Outnumbered = 10, NoMajority, Unconfirmed, HomesMissing, SilentHost, NeverJoined, GuestCutOff,
}

static class QueueObstacles
{
    const string Remedy = "Restore the network, or remove a host that is gone for good with 'kubectl delete node NAME' or "
        + "GossipNode.RemoveHostAsync";

    public static bool IsOfPartition(this QueueObstacle obstacle) =>
        obstacle is >= QueueObstacle.Outnumbered and <= QueueObstacle.GuestCutOff;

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
        QueueObstacle.Outnumbered => "the queue's host is cut off from most others, which may run the same jobs. It takes them over after "
            + $"the partition grace. {Remedy}",
        QueueObstacle.NoMajority => $"jobs with a key or a limit need a majority, and the queue's host has none. {Remedy}",
        QueueObstacle.NeverJoined => "jobs with a key or a limit wait until the queue's host has met another. Start one and check the "
            + "network. For a single host, remove Seeds and ExpectedHosts",
        QueueObstacle.GuestCutOff => "the queue's host is a guest that is cut off. Restore the network",
        QueueObstacle.Unconfirmed => "the queue's host waits for the other hosts to confirm that it is the only owner. Check their network",
        QueueObstacle.HomesMissing =>
            $"hosts that may have stored the queue are out of reach, and may still run jobs with a key or a limit. {Remedy}",
        QueueObstacle.SilentHost => $"a job with a key or a limit may still run on a host that is out of reach. {Remedy}",
        _ => null,
    };
}
