namespace Gossip.Core.Upgrades;

/// <summary>
/// The gates of the next upgrade: what this release may do only if a peer is newer than <see cref="JoinCheck.OldestPeer"/>. Each is a
/// method that takes the peer's release, and says what the older release would get wrong. A release deletes them all, together with the
/// paths behind them.
/// </summary>
/// <remarks>
/// These serve 0.6.0 without asking for a peer's release, and go at the same time: the fields <c>oldHosts</c>, <c>exclude</c> and
/// <c>ignoreExcludeLabel</c> in the responses about backups, the operation <c>backup.ready-to-check</c>, the wait of
/// <see cref="MigrationSweep"/> after the switch, the short form of a name query's response, and that a drain accepts a pod without
/// <c>mustNotRepeat</c>.
/// </remarks>
static class Gates
{
    /// <summary>A node of 0.6.0 ignores the request, so a pod that needed its response would never start.</summary>
    public static bool ConfirmsStarts(string release) => Releases.IsNewer(release, JoinCheck.OldestPeer);

    /// <summary>A node of 0.6.0 would report the message as data that it cannot read.</summary>
    public static bool ReadsFoundingConsent(string release) => ReadsQueueViews(release);

    /// <summary>A node of 0.6.0 would report the fields for ratings and reservations as data that it cannot read.</summary>
    public static bool ReadsRatings(string release) => ReadsQueueViews(release);

    /// <summary>A node of 0.6.0 would report a request about a replica's last log as malformed.</summary>
    public static bool KeepsLastLogs(string release) => ReadsQueueViews(release);

    /// <summary>A node of 0.6.0 would show a compressed field as null.</summary>
    public static bool ReadsCompressedObjects(string release) => ReadsQueueViews(release);

    /// <summary>A node of 0.6.0 uses the state of shards under the count that it declares, and stores none.</summary>
    public static bool StoresShardCounts(string release) => Releases.IsNewer(release, JoinCheck.OldestPeer);

    /// <summary>A node of 0.6.0 would report the queues' fields and records for partitions as data that it cannot read.</summary>
    public static bool ReadsQueueViews(string release) => release == Releases.Current || Releases.IsNewer(release, JoinCheck.OldestPeer);
}
