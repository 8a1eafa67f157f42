using Gossip.Core.Backups;
using Gossip.Core.Wire;

namespace Gossip.Volumes.Backups;

/// <summary>
/// One check of a repository. It repairs the index so that later backups do not build on lost data, and marks the backups that need that
/// data. A later backup that uploads the same data makes them whole again.
/// </summary>
/// <param name="status">Says where the last check stopped reading.</param>
sealed class RepositoryCheck(Restic restic, BackupStatus status, long now, BackupCall call)
{
    const int MaxErrorBytes = 700;

    readonly RepositoryRepair repair = new(restic.Runner, call);
    CheckFindings? findings;
    DataShare? share;
    bool isFinished;
    List<string> corruptFiles = [];
    StoredBackup[] backups = [];

    /// <summary>Why the check did not finish; empty if it did.</summary>
    public string Error { get; private set; } = "";

    /// <summary>With the remedy; empty if none was found.</summary>
    public string Damage => Describe(backups.Where(one => one.Cluster == status.Cluster), isFinished ? findings!.First : "", corruptFiles);

    /// <param name="found">What restic reported.</param>
    /// <param name="corruptFiles">Those that could not be removed.</param>
    public static string Describe(IEnumerable<StoredBackup> backups, string found, IReadOnlyList<string> corruptFiles)
    {
        string[] damaged = [.. backups.Where(one => one.State == BackupState.Damaged).Select(one => one.Id)];
        var what = damaged switch
        {
            [] => "the repository has lost data",
            [var only] => $"backup {only} is damaged",
            _ => $"{damaged.Length} backups are damaged, up to {damaged[^1]}",
        };
        if (corruptFiles.Count > 0)
            return $"{what}, and restic could not remove {string.Join(", ", corruptFiles.Take(3))}. "
                + "Delete that from the bucket, and run 'gossip backup'";
        if (damaged.Length > 0)
            return $"{what}. Check the repository's disk and expiry rules, and run 'gossip backup'. "
                + "Then give up what is still damaged with 'gossip backup --remove-damaged'";
        return found.Length == 0 ? ""
            : $"the repository had lost data ({found}), but no backup of this cluster lacks it now. Check its disk and expiry rules";
    }

    /// <summary>A check that cannot run only sets <see cref="Error"/>: it must not keep backups from being made.</summary>
    /// <exception cref="IOException">There is damage that a backup would build on, and it could not be repaired.</exception>
    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            backups = await restic.ListAsync(cancel);
            var bytes = await EstimateBytesAsync(cancel);
            share = backups.Any(one => one.NeedsFullCheck) ? DataShare.All : BackupChecks.ShareOf(status, bytes, now);
            findings = await repair.CheckAsync(share, locks: false, cancel);
        }
        catch (IOException failed)
        {
            Error = failed.Message;
            return;
        }
        try
        {
            await RepairAsync(findings, cancel);
            isFinished = true;
        }
        catch (IOException failed)
        {
            Error = $"its damage could not be repaired: {failed.Message} {findings.First}".Trim();
            if (findings.MisleadsBackups) throw new VolumeException($"{restic.Runner.Settings.Repository} is not used, because {Error}");
        }
    }

    /// <summary>Lists the backups, after it has brought their marks up to date. Call it again after a backup.</summary>
    public async Task<StoredBackup[]> MarkAsync(CancellationToken cancel)
    {
        backups = await restic.ListAsync(cancel);
        if (!IsSuspect()) return backups;
        call.Progress = "finding the damaged backups";
        string[] packs = [.. corruptFiles.Where(file => file.StartsWith("data/", StringComparison.Ordinal)).Select(file => file[^64..])];
        var finished = Array.FindAll(backups, one => one.Index is not null);
        var lost = await repair.UsersOfAsync(packs, cancel);
        string[] snapshots = [.. finished.SelectMany(one => one.Parts), .. finished.Select(one => one.Index!)];
        lost.UnionWith((await repair.LackingDataAsync(snapshots, usesCache: packs.Length == 0, cancel)).Select(id => id[..8]));
        foreach (var backup in finished)
        {
            // A restore may have met damage since this check began.
            if (backup.NeedsFullCheck && share != DataShare.All) continue;
            await repair.TagAsync(backup, backup.WithDamage(lost, needsFullCheck: packs.Length > 0), TimeSpan.FromHours(1), cancel);
        }
        return backups = await restic.ListAsync(cancel);
    }

    /// <summary>Records that a restore could not read the snapshot. The next check then reads all data, to find the cause.</summary>
    /// <returns>Its backup; null if it belongs to none.</returns>
    public async Task<StoredBackup?> MarkUnreadableAsync(string snapshot, CancellationToken cancel)
    {
        backups = await restic.ListAsync(cancel);
        if (Array.Find(backups, one => one.Index == snapshot || one.Index is not null && one.Has(snapshot)) is not { } backup) return null;
        var marked = backup.WithDamage([snapshot[..8], .. backup.DamagedSnapshots()], needsFullCheck: true);
        await repair.TagAsync(backup, marked, TimeSpan.FromSeconds(10), cancel);
        backups = await restic.ListAsync(cancel);
        return backup;
    }

    /// <summary>Removes backups of the last list. restic frees no space while any other backup needs lost data.</summary>
    public async Task RemoveAsync(IReadOnlyCollection<StoredBackup> unwanted, CancellationToken cancel)
    {
        if (unwanted.Count == 0) return;
        await restic.ForgetAsync(unwanted, cancel);
        backups = [.. backups.Except(unwanted)];
        // This cluster's own damage is reported already.
        if (!backups.Any(one => one.Cluster == status.Cluster && one.DamagedParts.Length > 0))
            await restic.PruneAsync(isFull: false, cancel);
    }

    /// <summary>Gives up this cluster's damaged backups. None of its backups may be running.</summary>
    /// <returns>Their ids.</returns>
    public async Task<string[]> RemoveDamagedAsync(CancellationToken cancel)
    {
        call.Progress = "removing the damaged backups";
        var damaged = Array.FindAll(backups, one => one.State == BackupState.Damaged && one.Cluster == status.Cluster);
        // What failed backups left may need the lost data too.
        var unfinished = backups.Where(one => one.State == BackupState.Unfinished && one.Cluster == status.Cluster);
        await RemoveAsync([.. damaged, .. unfinished], cancel);
        findings = new CheckFindings();
        return [.. damaged.Select(one => one.Id)];
    }

    public string[] Warnings() =>
        Array.FindAll([Damage, Error.Length > 0 ? $"the repository was not checked: {Error}" : ""], text => text.Length > 0);

    /// <summary>The cluster's status with the outcome.</summary>
    public BackupStatus Record(BackupStatus current, long endedAt)
    {
        var isDone = isFinished && Error.Length == 0;
        if (isDone || Error.Length > 0) current = current with { CheckedAt = endedAt, CheckError = Codec.Cut(Error, MaxErrorBytes) };
        if (isDone || Damage.Length > 0) current = current with { Damage = Damage };
        // A share with a corrupt file that stays is read again.
        return isDone && corruptFiles.Count == 0 && share is { } read
            ? current with { DataCheckedAt = now, NextSlice = read.Next }
            : current;
    }

    /// <summary>What other programs have saved there may be of any size.</summary>
    async Task<long> EstimateBytesAsync(CancellationToken cancel) =>
        await restic.CountSnapshotsAsync(cancel) > backups.Sum(one => one.Parts.Length + (one.Index is null ? 0 : 1))
            ? long.MaxValue
            : backups.Select(one => one.Bytes).DefaultIfEmpty().Max();

    async Task RepairAsync(CheckFindings unlocked, CancellationToken cancel)
    {
        if (unlocked.HasCorruptTree) share = DataShare.All;
        var found = findings = unlocked.MisleadsBackups ? await repair.CheckAsync(share, locks: true, cancel) : unlocked;
        if (found.First.Length > 0) corruptFiles = await repair.RepairAsync(found, cancel);
        if (found.HasWrongIndex && await repair.CheckAsync(share, locks: true, cancel) is { MisleadsBackups: true } second)
            corruptFiles = await repair.RepairAsync(second, cancel);
        if (IsSuspect()) await MarkAsync(cancel);
    }

    bool IsSuspect() => Error.Length == 0 && findings is not null
        && (findings.First.Length > 0 || backups.Any(one => one.DamageTags().Any()));
}
