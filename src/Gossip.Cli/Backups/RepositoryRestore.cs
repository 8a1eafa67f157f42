using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Core.Backups;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Volumes.Backups;

namespace Gossip.Cli.Backups;

/// <summary>One backup of a repository, opened for a restore.</summary>
sealed class RepositoryRestore(BackupClient client, StoredBackup stored, BackupIndex index, BackupFile file) : IDisposable
{
    public BackupIndex Index => index;

    public BackupFile File => file;

    /// <exception cref="CliFailure">There is no such backup, or it cannot be read.</exception>
    public static async Task<RepositoryRestore> OpenAsync(BackupClient client, string id, CancellationToken cancel)
    {
        var (all, cluster) = await client.ListAsync(cancel);
        var stored = BackupChoice.Of(
            all, id, client.Given.Repository.Length == 0 ? cluster : null, text => Output.Note($"warning: {text}"));
        using var json = new MemoryStream();
        await client.ReadAsync(stored.Index!, BackupIndex.IndexFile, json, cancel);
        var read = JsonNode.Parse(json);
        if (read.Number("format") > BackupIndex.CurrentFormat)
            throw new CliFailure($"backup {stored.Id} has a newer format than Gossip {Releases.Current} reads: use a newer version", 2);
        var index = read.Deserialize(RepositoryJson.Default.BackupIndex)!;
        foreach (var lost in index.Volumes.Where(volume => !stored.Has(volume.Snapshot)).ToArray())
        {
            index.Volumes.Remove(lost);
            index.MissingVolumes.Add(lost.Claim);
            index.Missing.Add($"the volume of {lost.Claim} (its snapshot was removed from the repository)");
        }
        var copy = Temporary();
        try
        {
            await client.ReadAsync(index.ObjectsSnapshot, BackupIndex.ObjectsFile, copy, cancel);
            return new RepositoryRestore(client, stored, index, BackupFile.Open($"backup {stored.Id}", key: null, copy));
        }
        catch
        {
            await copy.DisposeAsync();
            throw;
        }
    }

    public async Task<TargetNode[]> NodesAsync(CancellationToken cancel) =>
        [.. (await client.CallAsync("nodes", new() { ["snapshot"] = stored.Index }, cancel) as JsonArray ?? []).Select(TargetNode.Read)];

    public async Task RestoreImagesAsync(Action<string> report, CancellationToken cancel)
    {
        if (index.ImagesSnapshot is null) return;
        await client.CallAsync("images", new() { ["snapshot"] = index.ImagesSnapshot }, cancel);
        report($"{index.Images} {(index.Images == 1 ? "image" : "images")} restored");
    }

    /// <summary>
    /// Saves the repository in a cluster that has none, but starts no schedule: a trial restore must not add to the backups of a cluster
    /// that still runs, or age them out.
    /// </summary>
    public async Task AdoptAsync(CancellationToken cancel)
    {
        var policy = new BackupSettings(index.Policy);
        if (policy.Schedule is null && policy.Retention is null) return;
        var schedule = policy.Schedule is null ? "daily" : policy[BackupSchedule.Key];
        var settings = client.Given.Over(policy).With(BackupSchedule.Key, "off");
        var result = await client.CallAsync("schedule", new() { ["settings"] = settings.ToJson(), ["adopt"] = stored.Cluster }, cancel);
        if (result.Flag("isSaved"))
            Output.Note("warning: scheduled backups are off. If this cluster replaces the old one, run: "
                + $"gossip backup --schedule {ShellWord.Quote(schedule)}");
    }

    /// <summary>The pool is not restored: the old cluster may still hold its addresses, or the new one be on another network.</summary>
    public async Task WarnOfAddressesAsync(NodeClient node, CancellationToken cancel)
    {
        if (index.Addresses.Count > 0 && (await AddressPool.ReadAsync(node, cancel)).Addresses.Count == 0)
            Output.Note("warning: floating addresses are not restored. If this cluster replaces the old one on its network, run: "
                + $"gossip address add {string.Join(' ', index.Addresses.Select(ShellWord.Quote))}");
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
