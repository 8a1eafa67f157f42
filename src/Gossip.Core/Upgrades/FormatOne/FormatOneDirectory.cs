using Gossip.Core.Ports;

namespace Gossip.Core.Upgrades;

/// <summary>What a data directory of format 1 holds. Its migration may have been interrupted after the snapshot was replaced.</summary>
/// <param name="OldFiles">The files that the migration replaces, the log last.</param>
/// <param name="Generation">Of the log that follows the snapshot.</param>
/// <param name="ConvertedSnapshot">The header of a snapshot that is in today's format already. Its payload is encrypted.</param>
sealed record FormatOneDirectory(
    IReadOnlyList<(string Name, byte[] Bytes)> OldFiles, StoreContents Contents, ulong Generation, long TornBytes,
    StoreFormat.Head? ConvertedSnapshot)
{
    /// <summary>No migration leaves a snapshot of format 1 beside a newer log.</summary>
    public static bool IsMixed(byte[]? snapshotFile, byte[]? logFile) =>
        FormatOne.Wrote(snapshotFile, StoreFormat.SnapshotMagic) && StoreFormat.TryReadHead(logFile, StoreFormat.LogMagic, out _, out _);

    /// <summary>Null if the files are not of format 1. A missing file is null.</summary>
    /// <param name="knownDamage">What an interrupted migration has found.</param>
    public static FormatOneDirectory? Read(byte[]? snapshotFile, byte[]? logFile, byte[]? cleanFile, IEnumerable<string> knownDamage)
    {
        var isSnapshotOld = FormatOne.Wrote(snapshotFile, StoreFormat.SnapshotMagic);
        if (!isSnapshotOld && !FormatOne.Wrote(logFile, StoreFormat.LogMagic)) return null;

        var converted = Converted(snapshotFile);
        var snapshot = converted is { } head ? new FormatOne.Snapshot(head.Generation, snapshotFile.AsMemory(StoreFormat.HeadSize))
            : isSnapshotOld ? FormatOne.ReadSnapshot(snapshotFile!)
            : null;
        var log = FormatOne.ReadLog(logFile, cleanFile);
        List<(string, byte[])> old = [];
        if (snapshotFile is not null && converted is null) old.Add(("snapshot", snapshotFile));
        if (logFile is not null) old.Add(("log", logFile));

        // A log one generation behind was left by a crash during compaction. The snapshot has all of it.
        var records = log is null || log.Generation < snapshot?.Generation ? [] : log.Records;
        var damage = knownDamage.Concat(DamageOf(snapshotFile is not null, snapshot, log));
        var contents = new StoreContents(snapshot?.Payload, records, IsClean: false) { Damage = [.. damage.Distinct()] };
        return new FormatOneDirectory(old, contents, snapshot?.Generation ?? 0, log?.TornBytes ?? 0, converted);
    }

    static StoreFormat.Head? Converted(byte[]? snapshot) =>
        StoreFormat.TryReadHead(snapshot, StoreFormat.SnapshotMagic, out var head, out _)
        && StoreFormat.IsSnapshot(head, snapshot.AsSpan(StoreFormat.HeadSize)) ? head : null;

    static IEnumerable<string> DamageOf(bool hasSnapshotFile, FormatOne.Snapshot? snapshot, FormatOne.Log? log)
    {
        if (snapshot is null && hasSnapshotFile) yield return "the snapshot is damaged";
        else if (snapshot is null && log?.Generation > 0) yield return "the snapshot is missing";
        if (log is null) yield return "the log is missing, or its header is damaged";
        else if (log.Generation > snapshot?.Generation) yield return "the snapshot is older than the log";
        else if (log.Generation + 1 < snapshot?.Generation) yield return "the log is older than the snapshot";
        else if (log.Damage is not null && !(log.Generation < snapshot?.Generation)) yield return log.Damage;
    }
}
