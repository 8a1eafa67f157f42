using System.Text.Json.Nodes;
using Gossip.Cli.Backups;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Core.Backups;
using Gossip.Kubernetes.Manifests;
using Gossip.Volumes.Backups;

namespace Gossip.Cli.Verbs;

/// <summary>Saves the repository, the schedule and the retention in the cluster.</summary>
static class BackupScheduleVerb
{
    public const string WhatToKeep = "keep the repository's password and credentials outside the cluster. No restore works without them";

    /// <exception cref="CliFailure">It is no schedule.</exception>
    public static string Read(string text) =>
        Array.Find([text.Trim(), $"@{text.Trim()}"], one => one == "off" || BackupSchedule.Parse(one) is not null)
        ?? throw new CliFailure($"--schedule '{text}': write it like daily, '0 3 * * *', '@every 6h' or off", 2);

    public static async Task<int> RunAsync(BackupClient client, ExclusionOptions excluded, bool json, CancellationToken cancel)
    {
        var result = await excluded.CallAsync(client, "schedule", cancel);
        if (result?["exclude"] is JsonArray { Count: > 0 }) Output.Note($"backups leave out {string.Join(", ", result.Texts("exclude"))}");
        if ((bool?)result?["ignoreExcludeLabel"] == true)
            Output.Note($"backups include the volumes with the label {VolumeExclusions.Label}");
        if (client.Given.Repository.Length > 0) Output.Note(WhatToKeep);
        DateTimeOffset? next = result!["next"].AsInteger() is { } due ? DateTimeOffset.FromUnixTimeMilliseconds(due) : null;
        if (json)
        {
            var report = client.Policy.ToJson();
            (report["repository"], report["next"]) = (client.Repository, next?.UtcDateTime);
            Output.Json(report.ToJsonString(ResponseJson.Default.Options));
        }
        else if (next is null) Output.Line("Scheduled backups are off.");
        else Output.Line($"{Describe(client)}. The next is at {BackupListVerb.Shown(next.Value)}; 'gossip backup' makes one now.");
        return 0;
    }

    public static string Describe(BackupClient client)
    {
        string[] kept =
            [.. BackupSettings.KeepKeys.Where(key => client.Policy[key].Length > 0).Select(key => $"{key} {client.Policy[key]}")];
        return $"Backups go to {client.Repository} at '{client.Policy[BackupSchedule.Key]}', "
            + (kept.Length > 0 ? $"with {string.Join(", ", kept)}" : "and all are kept");
    }
}
