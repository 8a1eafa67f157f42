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
        if (all.Any(one => one.Cluster == cluster && one.IsUsable)) all = Array.FindAll(all, one => one.Cluster == cluster);
        StoredBackup[] newest = [.. all.Where(one => one.IsUsable).GroupBy(one => one.Cluster)
            .Select(alike => alike.LastOrDefault(one => !one.IsPartial) ?? alike.Last())];
        if (newest is not [var chosen])
            throw newest.Length > 1
                ? SeveralClusters(newest)
                : new CliFailure("the repository has no complete backup.", 2, $"Pass --backup ID to restore a part of one. {SeeList}");
        StoredBackup[] later = [.. all.Where(one => one.Time > chosen.Time)];
        if (later.Length > 0)
            warn($"the backups after {chosen.Id}, up to {later[^1].Id}, are not complete, or leave volumes out. {SeeList}");
        return chosen;
    }

    /// <summary>One cluster's backups that have an index, newest first.</summary>
    /// <inheritdoc cref="Of"/>
    public static StoredBackup[] Finished(StoredBackup[] all, string? cluster)
    {
        var clusters = all.Where(one => one.Index is not null).Reverse().ToLookup(one => one.Cluster);
        if (cluster is not null && clusters.Contains(cluster)) return [.. clusters[cluster]];
        return clusters.Count switch
        {
            0 => throw new CliFailure("the repository has no finished backup: make one with 'gossip backup'", 2),
            1 => [.. clusters.Single()],
            _ => throw SeveralClusters(clusters.Select(alike => alike.First())),
        };
    }

    static CliFailure SeveralClusters(IEnumerable<StoredBackup> newest) => new(
        "the repository has backups of several clusters. Choose one with --backup:", 2,
        newest.Select(one => $"{one.Id}, the latest of cluster {one.Cluster}"));
}
