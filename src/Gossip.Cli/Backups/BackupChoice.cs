using Gossip.Volumes.Backups;

namespace Gossip.Cli.Backups;

/// <summary>Which backup of a repository a restore means.</summary>
static class BackupChoice
{
    public const string Latest = "latest";

    const string SeeList = "'gossip backup list' shows them.";

    /// <param name="all">Oldest first.</param>
    /// <param name="cluster">This cluster's id, if the repository is its own; else null.</param>
    /// <param name="warn">Hears of later backups that are passed over.</param>
    /// <exception cref="CliFailure">There is none, or it is not clear which.</exception>
    public static StoredBackup Of(StoredBackup[] all, string id, string? cluster, Action<string> warn)
    {
        if (id != Latest)
            return Array.Find(all, one => one.Id == id) switch
            {
                null => throw new CliFailure($"the repository has no backup {id}.", 2, SeeList),
                { Index: null } => throw new CliFailure($"backup {id} did not finish, so it cannot be restored.", 2, SeeList),
                var named => named,
            };
        if (all.Any(one => one.Cluster == cluster && one.State == BackupState.Complete))
            all = Array.FindAll(all, one => one.Cluster == cluster);
        StoredBackup[] newest =
            [.. all.Where(one => one.State == BackupState.Complete).GroupBy(one => one.Cluster).Select(alike => alike.Last())];
        if (newest is not [var chosen])
            throw newest.Length > 1
                ? new CliFailure("the repository has backups of several clusters. Choose one with --backup:", 2,
                    newest.Select(one => $"{one.Id}, the latest of cluster {one.Cluster}"))
                : new CliFailure("the repository has no complete backup.", 2, $"Pass --backup ID to restore an incomplete one. {SeeList}");
        StoredBackup[] later = [.. all.Where(one => one.Time > chosen.Time)];
        if (later.Length > 0)
            warn($"{chosen.Id} is the latest complete backup. Later ones, up to {later[^1].Id}, are not complete. {SeeList}");
        return chosen;
    }
}
