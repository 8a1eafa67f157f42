using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Backups;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Core.Kinds;
using Gossip.Core.Upgrades;
using Gossip.Volumes.Backups;

namespace Gossip.Cli.Backups;

/// <summary>One backup of a repository, opened for a restore.</summary>
sealed class RepositoryRestore(BackupClient client, StoredBackup stored, BackupIndex index, BackupFile file) : IDisposable
{
    /// <summary>Each takes seconds to open.</summary>
    const int MaxSearched = 50;

    /// <summary>Without the parts that are damaged.</summary>
    public BackupIndex Index => index;

    public BackupFile File => file;

    public StoredBackup Stored => stored;

    /// <summary>The id of the cluster that the backup is restored to.</summary>
    public string OwnCluster { get; private set; } = "";

    /// <summary>The claims whose volumes it had, and has lost.</summary>
    public List<string> DamagedVolumes { get; } = [];

    bool HasLostImages { get; set; }

    /// <exception cref="CliFailure">There is no such backup, or it cannot be read.</exception>
    public static async Task<RepositoryRestore> OpenAsync(BackupClient client, string id, RestoreScope scope, CancellationToken cancel)
    {
        var (all, cluster) = await client.ListAsync(cancel);
        var own = client.Given.Repository.Length == 0 ? cluster : null;
        var backup = id == BackupChoice.Latest && !scope.IsWhole
            ? await FindAsync(client, BackupChoice.Finished(all, own), scope, cancel)
            : await OpenAsync(client, BackupChoice.Of(all, id, own, text => Output.Note($"warning: {text}")), cancel)
            ?? throw new CliFailure($"backup {id} is damaged, and has lost its objects: choose another from 'gossip backup list'", 2);
        backup.OwnCluster = cluster;
        return backup;
    }

    /// <summary>Whether it has all the volumes and images that belong to the scope, whatever else it lacks.</summary>
    public static bool Covers(RestoreScope scope, RestoreSelection? selection, BackupIndex index, bool hasLostImages) =>
        scope.Volumes.Length > 0
            ? scope.Volumes.All(claim => index.Volumes.Exists(volume => volume.Claim == claim))
            : selection is not null && !selection.Claims.Any(index.MissingVolumes.Contains) && !hasLostImages;

    /// <summary>The backups that were made after a namespace was deleted are complete, and lack it.</summary>
    static async Task<RepositoryRestore> FindAsync(
        BackupClient client, StoredBackup[] newestFirst, RestoreScope scope, CancellationToken cancel)
    {
        foreach (var stored in newestFirst.Take(MaxSearched))
        {
            if (await OpenAsync(client, stored, cancel) is not { } backup) continue;
            if (Covers(scope, scope.Select(backup.File.Objects.Documents), backup.Index, backup.HasLostImages))
            {
                if (stored != newestFirst[0]) Output.Note($"warning: the backups after {stored.Id} lack {scope}, or a part of it");
                return backup;
            }
            backup.Dispose();
        }
        var searched = newestFirst.Length > MaxSearched ? $"none of the last {MaxSearched} backups" : "no backup";
        throw new CliFailure($"{searched} has all of {scope}.", 2, "Check the name, or pass --backup ID. 'gossip backup list' shows them.");
    }

    /// <returns>Null if its index or its objects are known to be damaged.</returns>
    static async Task<RepositoryRestore?> OpenAsync(BackupClient client, StoredBackup stored, CancellationToken cancel)
    {
        if (!stored.CanRead(stored.Index!)) return null;
        using var json = new MemoryStream();
        await client.ReadAsync(stored.Index!, BackupIndex.IndexFile, json, cancel);
        var read = JsonNode.Parse(json);
        if (read.Number("format") > BackupIndex.CurrentFormat)
            throw new CliFailure($"backup {stored.Id} has a newer format than Gossip {Releases.Current} reads: use a newer version", 2);
        var index = read.Deserialize(RepositoryJson.Default.BackupIndex)!;
        if (!stored.CanRead(index.ObjectsSnapshot)) return null;
        var copy = Temporary();
        try
        {
            await client.ReadAsync(index.ObjectsSnapshot, BackupIndex.ObjectsFile, copy, cancel);
            var backup = new RepositoryRestore(client, stored, index, BackupFile.Open($"backup {stored.Id}", key: null, copy));
            backup.DropDamagedParts();
            return backup;
        }
        catch
        {
            await copy.DisposeAsync();
            throw;
        }
    }

    void DropDamagedParts()
    {
        foreach (var lost in index.Volumes.Where(volume => !stored.CanRead(volume.Snapshot)).ToArray())
        {
            index.Volumes.Remove(lost);
            index.MissingVolumes.Add(lost.Claim);
            index.Missing.Add($"the volume of {lost.Claim} (its snapshot is damaged, or was removed from the repository)");
            DamagedVolumes.Add(lost.Claim);
        }
        if (index.ImagesSnapshot is null || stored.CanRead(index.ImagesSnapshot)) return;
        HasLostImages = true;
        index.ImagesSnapshot = null;
        index.Images = 0;
        index.Missing.Add("the pushed images (their snapshot is damaged, or was removed from the repository)");
    }

    /// <summary>For <see cref="VolumeStaging.ReadAsync"/>; empty if it has no images.</summary>
    public SavedVolume[] ImagesPart() => index.ImagesSnapshot is { } snapshot ? [new("the images", "", snapshot, "", 0, null)] : [];

    public async Task<TargetNode[]> NodesAsync(CancellationToken cancel) =>
        [.. (await client.CallAsync("nodes", new() { ["snapshot"] = stored.Index }, cancel) as JsonArray ?? []).Select(TargetNode.Read)];

    /// <param name="selection">Null for all.</param>
    public async Task RestoreImagesAsync(ImageSelection? selection, Action<string> report, CancellationToken cancel)
    {
        if (index.ImagesSnapshot is null || selection is { IsEmpty: true }) return;
        var request = new JsonObject { ["snapshot"] = index.ImagesSnapshot };
        if (selection is not null)
        {
            request["namespaces"] = JsonSerializer.SerializeToNode(selection.Namespaces, RepositoryJson.Default.StringArray);
            request["repositories"] = JsonSerializer.SerializeToNode(selection.Repositories, RepositoryJson.Default.StringArray);
            request["excluded"] = JsonSerializer.SerializeToNode(selection.Excluded, RepositoryJson.Default.StringArray);
            request["users"] = JsonSerializer.SerializeToNode(selection.Users, RepositoryJson.Default.StringArray);
        }
        await client.CallAsync(selection is null ? "images" : "some-images", request, cancel);
        report(selection is null ? $"{index.Images} {(index.Images == 1 ? "image" : "images")} restored" : "its images restored");
    }

    /// <summary>What must exist before the volumes are filled: nothing in it starts a pod.</summary>
    public static bool ComesFirst(BackupItem item) =>
        item.Kind == PersistentVolumeClaimKind.Kind || ClusterBackup.NeededFirst.Contains(item.Kind);

    public void Dispose() => file.Dispose();

    /// <summary>It has readable Secrets, so it has no name that could outlast the command.</summary>
    static FileStream Temporary()
    {
        var path = Path.GetTempFileName();
        var stream = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.Delete);
        System.IO.File.Delete(path);
        return stream;
    }
}
