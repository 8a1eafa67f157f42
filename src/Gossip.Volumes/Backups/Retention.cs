using System.Globalization;

namespace Gossip.Volumes.Backups;

/// <summary>Which backups stay. restic's own policy judges each snapshot alone, and would remove parts of a backup.</summary>
/// <param name="Counts">In the order of <see cref="BackupSettings.KeepKeys"/>.</param>
sealed record Retention(int[] Counts)
{
    static readonly Func<StoredBackup, object>[] Periods =
    [
        backup => backup.Id,
        backup => (backup.Time.UtcDateTime.Date, backup.Time.UtcDateTime.Hour),
        backup => backup.Time.UtcDateTime.Date,
        backup => (ISOWeek.GetYear(backup.Time.UtcDateTime), ISOWeek.GetWeekOfYear(backup.Time.UtcDateTime)),
        backup => (backup.Time.UtcDateTime.Year, backup.Time.UtcDateTime.Month),
        backup => backup.Time.UtcDateTime.Year,
    ];

    public bool KeepsNothing => Counts.All(count => count == 0);

    /// <summary>
    /// Only periods that have a complete backup count, so failures age none out. Incomplete backups have the newest copy of whatever they
    /// did save, and stay under the same rules until a complete one follows. A damaged backup, and one that lacks only what single
    /// namespaces kept out, stays as long as it would if it were complete, because it has the history of everything else.
    /// </summary>
    /// <param name="latest">The one just made. Other clusters' backups, and those that claim to be later, are left alone.</param>
    public IEnumerable<StoredBackup> Expired(IEnumerable<StoredBackup> all, StoredBackup latest)
    {
        StoredBackup[] own =
            [.. all.Where(one => one.Cluster == latest.Cluster && one.Time <= latest.Time).OrderByDescending(one => one.Time)];
        var sinceComplete = own.TakeWhile(one => one.State != BackupState.Complete).Where(one => one.State != BackupState.Unfinished);
        var kept = Kept(own.Where(one => one.State == BackupState.Complete)).Concat(Kept(sinceComplete)).Append(latest.Id).ToHashSet();
        kept.UnionWith(Kept(own.Where(one => one.IsUsable)));

        // A backup that left a volume out just once must not age out those that have it.
        kept.UnionWith(Kept(own.Where(one => one is { State: BackupState.Complete, IsPartial: false })));
        kept.UnionWith(Kept(own.Where(one => one.IsUsable || one.State == BackupState.Damaged)));
        return own.Where(one => !kept.Contains(one.Id));
    }

    IEnumerable<string> Kept(IEnumerable<StoredBackup> newestFirst) =>
        Periods.SelectMany((period, index) => newestFirst.DistinctBy(period).Take(Counts[index])).Select(backup => backup.Id);
}
