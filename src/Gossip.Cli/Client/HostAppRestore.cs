using System.Net.Http.Headers;
using Gossip.Cli.Display;
using Gossip.Node.Backup;
using Gossip.Node.Draining;

namespace Gossip.Cli.Client;

/// <param name="KeptNames">Empty if the node only counts them.</param>
sealed record RestoredHostApps(BackupSummary Restored, int Kept, string[] KeptNames);

/// <summary>Checks the queues, schedules and state in a backup against the cluster, and sends them to a node.</summary>
/// <param name="node">Without a timeout: both steps take as long as there is data.</param>
/// <param name="state">What to do with a state that has data in the cluster: keep, replace, or null if the user has not said.</param>
sealed class HostAppRestore(BackupFile backup, NodeClient node, string? state, bool isQuiet)
{
    /// <summary>Changes nothing.</summary>
    /// <returns>What a restore would write, and the states that it would keep.</returns>
    /// <exception cref="CliFailure">The file is damaged, or the cluster cannot take it.</exception>
    public async Task<RestoredHostApps> CheckAsync(CancellationToken cancel)
    {
        var (summary, saved) = await StatusLine.ShowAsync(show => ReadAsync(show, cancel), isQuiet);
        var counts = saved.Where(one => one.Value is not null).Select(one => $"shards={one.Key.Split('/')[1]}:{one.Value}").Distinct();
        var target = await node.GetAsync($"gossip/v1/backup/target?{string.Join('&', counts)}", cancel);
        string[] used = [.. target.Texts("states").Where(saved.ContainsKey)];
        if (used.Length > 0 && state is null)
            throw new CliFailure(
                $"the cluster already has state for {GroupTexts.Names(used)}. Nothing was changed.", 2,
                "Pass '--state replace' to roll it back to the backup, or '--state keep' to restore everything else.");
        var kept = state == "keep" ? used : [];
        return new RestoredHostApps(summary with { States = summary.States - kept.Length }, kept.Length, kept);
    }

    /// <exception cref="CliFailure">A write failed.</exception>
    public Task<RestoredHostApps> PerformAsync(CancellationToken cancel) => StatusLine.ShowAsync(async show =>
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, $"gossip/v1/backup?state={state ?? "replace"}");
        request.Content = new StreamContent(backup.ReadHostApps(() => show($"restoring the data of host apps: {backup.Percent}%")));
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        try
        {
            using var response = await node.SendAsync(request, cancel);
            var counts = await NodeClient.ReadAsync(response, cancel);
            var names = counts["keptStateNames"] is null ? [] : counts.Texts("keptStateNames");
            return new RestoredHostApps(HostAppDownload.SummaryOf(counts), counts.Number("keptStates"), names);
        }
        catch (Exception failed) when (failed is CliFailure || BackupFile.IsUnreadable(failed))
        {
            throw new CliFailure(
                $"restored the objects, but not all data of host apps: {failed.Message}", 1,
                "It is safe to run the restore again with '--state keep'.");
        }
    }, isQuiet);

    /// <returns>The states have their <see cref="StateLine.Shards"/>.</returns>
    async Task<(BackupSummary Summary, Dictionary<string, int?> States)> ReadAsync(Action<string> show, CancellationToken cancel)
    {
        try
        {
            await using var all = backup.ReadHostApps(() => show($"checking the backup: {backup.Percent}%"));
            var summary = await BackupRestorer.CheckAsync(all, cancel);
            await using var again = backup.ReadHostApps(() => { });
            Dictionary<string, int?> states = [];
            await foreach (var line in BackupLine.ReadAllAsync(again, cancel).OfType<StateLine>().Take(summary.States))
                states[line.Group] = line.Shards;
            return (summary, states);
        }
        catch (Exception unreadable) when (BackupFile.IsUnreadable(unreadable))
        {
            throw backup.Unreadable(unreadable);
        }
    }
}
