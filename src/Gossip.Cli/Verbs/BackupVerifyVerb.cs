using System.Text.Json.Nodes;
using Gossip.Backups;
using Gossip.Cli.Backups;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Volumes.Backups;

namespace Gossip.Cli.Verbs;

/// <summary>Checks a repository, and then restores one backup on trial or removes the damaged ones.</summary>
static class BackupVerifyVerb
{
    public static async Task<int> RunAsync(BackupClient client, string id, bool json, CancellationToken cancel)
    {
        var (all, cluster) = await client.ListAsync(cancel);
        // The newest, and not the newest that is believed to be whole.
        if (id == BackupChoice.Latest) id = BackupChoice.Finished(all, client.Given.Repository.Length == 0 ? cluster : null)[0].Id;
        await InspectAsync(client, removesDamaged: false, cancel);
        using var backup = await RepositoryRestore.OpenAsync(client, id, new RestoreScope([], null, [], []), cancel);
        var usable = (await backup.NodesAsync(cancel)).Where(node => node.Problem is null).Select(node => node.Name).ToHashSet();
        var claims = backup.File.Objects.Documents.Where(ClaimDocuments.IsClaim).ToLookup(ClaimDocuments.NameOf, ClaimDocuments.SizeOf);
        List<string> failures = [.. backup.Index.Missing.Select(missing => $"it lacks {missing}")];
        JsonArray outcomes = [];
        foreach (var saved in backup.Index.Volumes)
            try
            {
                var isWritten = await TryAsync(client, saved, claims[saved.Claim].FirstOrDefault(), usable.Contains(saved.Node), cancel);
                outcomes.Add((JsonNode)new JsonObject { ["claim"] = saved.Claim, ["outcome"] = isWritten ? "restored" : "read" });
                if (!json)
                    Output.Line($"volume {saved.Claim}: {BackupCall.Size(saved.Bytes)} "
                        + (isWritten ? "restored on trial" : "read, but not written, because the node has too little room"));
            }
            catch (CliFailure failed)
            {
                failures.Add($"{saved.Claim}: {failed.Message}");
            }
        try
        {
            await new VolumeStaging(client).ReadAsync(backup.ImagesPart(), cancel);
        }
        catch (CliFailure failed)
        {
            failures.Add(failed.Message);
        }
        if (json)
        {
            var report = new JsonObject { ["backup"] = id, ["volumes"] = outcomes };
            report["failures"] = new JsonArray([.. failures.Select(failure => (JsonNode)failure)]);
            Output.Json(report.ToJsonString(ResponseJson.Default.Options));
        }
        else if (failures.Count == 0) Output.Line($"Backup {id} in {client.Repository} can be restored.");
        return failures.Count == 0 ? 0 : throw new CliFailure($"backup {id} cannot be restored in full:", 1, failures);
    }

    public static async Task<int> RemoveDamagedAsync(BackupClient client, bool json, CancellationToken cancel)
    {
        var result = await InspectAsync(client, removesDamaged: true, cancel);
        if (json) Output.Json(new JsonObject { ["removed"] = result!["removed"]!.DeepClone() }.ToJsonString(ResponseJson.Default.Options));
        else Output.Line(result.Texts("removed") is [_, ..] ids ? $"Removed {string.Join(", ", ids)}." : "No backup is damaged.");
        return 0;
    }

    static async Task<JsonNode?> InspectAsync(BackupClient client, bool removesDamaged, CancellationToken cancel)
    {
        var result = await client.CallAsync("inspect", new() { ["removeDamaged"] = removesDamaged }, cancel);
        foreach (var warning in result.Texts("warnings")) Output.Note($"warning: {warning}");
        return result;
    }

    /// <param name="atHome">On the node that saved it, where a restore would put it.</param>
    static async Task<bool> TryAsync(BackupClient client, SavedVolume saved, long size, bool atHome, CancellationToken cancel)
    {
        var request = new JsonObject { ["volume"] = VolumeStaging.ToJson(saved), ["write"] = true, ["size"] = size };
        if (atHome) request["node"] = saved.Node;
        return (bool?)await client.CallAsync("try", request, cancel) == true;
    }
}
