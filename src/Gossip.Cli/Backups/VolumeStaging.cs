using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Volumes.Backups;

namespace Gossip.Cli.Backups;

/// <summary>A volume that a restore is to fill.</summary>
/// <param name="Live">The uid and the node of its claim, if it has files that would be replaced there.</param>
/// <param name="DeletesClaim">Its claim is on a node that is gone, which may return with its files.</param>
sealed record PlannedFill(SavedVolume Saved, (string Uid, string Node)? Live, bool DeletesClaim);

/// <summary>
/// Makes sure that a backup's data is whole before a restore changes anything. The nodes keep the volumes that they have fetched until
/// this is disposed, or the command ends in any other way.
/// </summary>
sealed class VolumeStaging(BackupClient client) : IAsyncDisposable
{
    readonly List<IAsyncDisposable> holds = [];

    /// <summary>Has each node fetch the new files of its live volumes.</summary>
    public async Task StageAsync(IEnumerable<PlannedFill> fills, CancellationToken cancel)
    {
        foreach (var ofNode in fills.Where(fill => fill.Live is not null).GroupBy(fill => fill.Live!.Value.Node))
        {
            var volumes = ofNode.Select(fill => new JsonObject { ["claim"] = fill.Live!.Value.Uid, ["volume"] = ToJson(fill.Saved) });
            var request = new JsonObject { ["node"] = ofNode.Key, ["volumes"] = new JsonArray([.. volumes]) };
            holds.Add(await client.HoldAsync("stage", request, cancel));
        }
    }

    /// <summary>Has a node read the snapshots, which checks them against their hashes.</summary>
    public async Task ReadAsync(IEnumerable<SavedVolume> snapshots, CancellationToken cancel)
    {
        foreach (var saved in snapshots) await client.CallAsync("try", new() { ["volume"] = ToJson(saved) }, cancel);
    }

    public static JsonNode? ToJson(SavedVolume saved) => JsonSerializer.SerializeToNode(saved, RepositoryJson.Default.SavedVolume);

    public async ValueTask DisposeAsync()
    {
        foreach (var hold in holds) await hold.DisposeAsync();
    }
}
