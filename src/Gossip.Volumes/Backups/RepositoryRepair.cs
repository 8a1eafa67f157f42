using System.Security.Cryptography;
using Gossip.Core.Backups;

namespace Gossip.Volumes.Backups;

/// <summary>restic's commands for finding damage and for making its index admit it. They follow restic's troubleshooting guide.</summary>
sealed class RepositoryRepair(ResticRunner runner, BackupCall call)
{
    /// <summary>In a repository that is a directory. restic ignores it.</summary>
    const string SetAside = "damaged";

    /// <param name="locks">Without the lock, another cluster's prune can look like damage. With it, no backup can run.</param>
    public async Task<CheckFindings> CheckAsync(DataShare? share, bool locks, CancellationToken cancel)
    {
        var findings = new CheckFindings();
        List<string> arguments = locks ? ["check"] : ["check", "--no-lock"];
        if (share is { } due) arguments.AddRange(["--read-data-subset", due.Subset]);
        call.Progress = "checking the repository";
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        try
        {
            await runner.RunAsync(new([.. arguments])
            {
                OnError = line =>
                {
                    findings.Add(line);
                    // Before 0.17, restic tries each file that it knows to be missing for most of a minute.
                    if (findings.HasWrongIndex && line.Contains("retrying after", StringComparison.Ordinal)) limit.CancelAfter(0);
                },
                OnOutput = line => call.Progress = line.StartsWith('[') ? $"checking the repository: {line}" : call.Progress,
            }, limit.Token);
        }
        catch (Exception ended) when (ended is ResticException or OperationCanceledException
            && findings.First.Length > 0 && !cancel.IsCancellationRequested)
        {
            // That is its result.
        }
        return findings;
    }

    /// <summary>Makes restic forget the data that is lost, so that the next backup uploads it again.</summary>
    /// <returns>The corrupt files that stay, by their paths in the repository.</returns>
    public async Task<List<string>> RepairAsync(CheckFindings findings, CancellationToken cancel)
    {
        call.Progress = "repairing the repository";
        Version? version = null;
        await runner.RunAsync(new("version") { OnOutput = line => version ??= Restic.VersionOf(line) }, cancel);
        List<string> files = [.. findings.CorruptSnapshots.Select(id => $"snapshots/{id}*")];
        if (version >= new Version(0, 17))
            foreach (var packs in findings.CorruptPacks.Chunk(Restic.IdsPerCommand)) await SalvageAsync(packs, cancel);
        else files.AddRange(findings.CorruptPacks.Select(id => $"data/{id[..2]}/{id}"));
        if (runner.Settings.IsDirectory)
        {
            foreach (var file in files) await runner.InDirectoryAsync(() => SetAsideIfCorrupt(file), cancel);
            files.Clear();
        }
        var rebuild = new ResticCommand(version >= new Version(0, 16) ? ["repair", "index"] : ["rebuild-index"]);
        try
        {
            await runner.RunAsync(findings.MisleadsBackups ? rebuild : rebuild with { LockTimeout = TimeSpan.Zero }, cancel);
        }
        catch (IOException) when (!findings.MisleadsBackups)
        {
            // It could only have found pack files that are back.
        }
        return files;
    }

    /// <summary>Those of the snapshots that need data which the index does not have. Halving finds a few among hundreds.</summary>
    public async Task<string[]> LackingDataAsync(string[] snapshots, bool usesCache, CancellationToken cancel)
    {
        if (snapshots.Length == 0) return [];
        if (snapshots.Length <= Restic.IdsPerCommand)
            try
            {
                string[] cache = usesCache ? [] : ["--no-cache"];
                await runner.RunAsync(new(["stats", "--mode", "raw-data", .. cache, .. snapshots.Select(Restic.Hex)]), cancel);
                return [];
            }
            catch (ResticException failed) when (failed.Errors.ShowsDamage)
            {
                if (snapshots.Length == 1) return snapshots;
            }
        var half = snapshots.Length / 2;
        return
        [
            .. await LackingDataAsync(snapshots[..half], usesCache, cancel),
            .. await LackingDataAsync(snapshots[half..], usesCache, cancel),
        ];
    }

    /// <summary>The short ids of the snapshots that have files in these packs.</summary>
    public async Task<HashSet<string>> UsersOfAsync(IEnumerable<string> packs, CancellationToken cancel)
    {
        HashSet<string> users = [];
        foreach (var some in packs.Chunk(Restic.IdsPerCommand))
            await runner.RunAsync(new(["find", "--pack", .. some])
            {
                OnOutput = line => users.UnionWith(line.Split(' ') is ["", "...", "in", "snapshot", var id, ..] ? [id] : []),
            }, cancel);
        return users;
    }

    /// <summary>Records the damage in the tags of the backup's index, where every cluster's list finds it.</summary>
    public Task TagAsync(StoredBackup backup, StoredBackup marked, TimeSpan lockTimeout, CancellationToken cancel)
    {
        string[] changes =
        [
            .. marked.DamageTags().Except(backup.DamageTags()).Select(tag => $"--add={tag}"),
            .. backup.DamageTags().Except(marked.DamageTags()).Select(tag => $"--remove={tag}"),
        ];
        return changes.Length == 0
            ? Task.CompletedTask
            : runner.RunAsync(new(["tag", .. changes, Restic.Hex(backup.Index!)]) { LockTimeout = lockTimeout }, cancel);
    }

    /// <summary>restic first copies each pack to its working directory, and fails if an earlier attempt has left a copy there.</summary>
    async Task SalvageAsync(string[] packs, CancellationToken cancel)
    {
        using var scratch = runner.NewScratch();
        try
        {
            await runner.RunAsync(new(["repair", "packs", .. packs]) { Directory = scratch.Path }, cancel);
        }
        finally
        {
            foreach (var copy in new DirectoryInfo(scratch.Path).GetFiles())
            {
                // Either attempt may have been cut short.
                var kept = new FileInfo(Path.Combine(runner.Home, copy.Name));
                if (!kept.Exists || kept.Length < copy.Length) copy.MoveTo(kept.FullName, overwrite: true);
            }
        }
    }

    /// <summary>A file's name is its SHA-256. One that matches it was only read wrongly, and stays.</summary>
    bool SetAsideIfCorrupt(string pattern)
    {
        var root = runner.Settings.Repository;
        if (Directory.GetFiles(root, pattern) is not [var path]) return false;
        using (var file = File.OpenRead(path))
            if (Convert.ToHexStringLower(SHA256.HashData(file)) == Path.GetFileName(path)) return false;
        File.Move(path, Path.Combine(Directory.CreateDirectory(Path.Combine(root, SetAside)).FullName, Path.GetFileName(path)), true);
        return true;
    }
}
