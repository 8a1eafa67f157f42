namespace Gossip;

/// <summary>Saves and restores the cluster's queues, schedules, instances and durable state, from any host and while it runs.</summary>
/// <remarks>Both calls throw <see cref="GossipRefusedException"/> if a part cannot be read or stored.</remarks>
public interface IGossipBackup
{
    /// <summary>
    /// Writes each state as of one moment, each schedule's progress, and every item that was unfinished or a dead letter at one moment,
    /// the same for all queues. The content is not encrypted.
    /// </summary>
    Task<BackupSummary> WriteAsync(Stream destination, CancellationToken cancel = default);

    /// <summary>
    /// Adds the unknown items and instances, and replaces each saved state, which restarts its singleton or shard. If it fails, the
    /// parts before the failure stay restored, and the call can be repeated.
    /// </summary>
    /// <exception cref="InvalidDataException">
    /// The stream is no backup, has a newer format, or is incomplete. One that can seek is checked before anything changes.
    /// </exception>
    Task<BackupSummary> RestoreAsync(Stream source, CancellationToken cancel = default);
}

/// <summary>What a backup holds.</summary>
/// <param name="Items">Unfinished items and dead letters, of all queues.</param>
/// <param name="Schedules">The schedules that have stored their progress, and those that were added at run time.</param>
/// <param name="States">The singletons, shards and instances that have used their state.</param>
public sealed record BackupSummary(long Items, int Schedules, int States)
{
    /// <summary>The instances, awake or asleep.</summary>
    public int Instances { get; init; }
}
