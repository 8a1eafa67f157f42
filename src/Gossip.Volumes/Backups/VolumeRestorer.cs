using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables.Claims;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Backups;

/// <summary>Puts saved files in the volume of a claim that is marked with <see cref="ClaimRestore.Unfinished"/>.</summary>
sealed class VolumeRestorer(VolumeContext context, Restic restic, SavedVolume saved, BackupCall call)
{
    static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100), MaxWait = TimeSpan.FromMinutes(2);

    readonly VolumeStore store = context.Store;

    /// <summary>On the file system of the claims, so that the files can be renamed. No namespace has a '+'.</summary>
    public static string ScratchIn(VolumeContext context) => Path.Combine(context.Facts.Folder, LocalClaims.Folder, "+restore");

    /// <summary>Whether a restore has begun to write in the volume, and has not ended.</summary>
    public static bool HasBegun(VolumeStore store, Uid claim) => File.Exists(NoteOf(store, claim));

    /// <summary>From now on the files are the pods'.</summary>
    public static void Forget(VolumeStore store, Uid claim)
    {
        if (HasBegun(store, claim)) File.Delete(NoteOf(store, claim));
    }

    /// <returns>False if sparse files lost their holes.</returns>
    public async Task<bool> RestoreAsync(Uid claim, bool mayReplace, CancellationToken cancel)
    {
        if (saved.Root is "" or "." or ".." || saved.Root != Path.GetFileName(saved.Root))
            throw new VolumeException("the backup's index is damaged: restore another backup");
        call.Progress = $"preparing {saved.Claim}";
        var volume = await RetryAsync(() => MarkedAsync(claim, cancel), cancel);
        await restic.CheckAsync(saved.Snapshot, cancel);
        await using var hold = await context.HoldAsync(claim, "is being restored", cancel);
        if (volume.IsReplicated)
        {
            using var open = await RetryAsync(async () => store.Open(await MarkedAsync(claim, cancel)), cancel);
            Begin(volume, mayReplace || !Directory.EnumerateFileSystemEntries(open.Directory).Any());
            return await FillAsync(open.Mount!, cancel);
        }
        Begin(volume, mayReplace || IsEmpty(volume));
        store.Gate.Enter(volume);
        try
        {
            return await ReplaceAsync(volume, cancel);
        }
        finally
        {
            store.Gate.Leave(volume);
        }
    }

    /// <summary>The old files stay until the new ones are all on the disk.</summary>
    async Task<bool> ReplaceAsync(LocalVolume volume, CancellationToken cancel)
    {
        var (directory, image) = (store.DirectoryOf(volume), store.ImageOf(volume));
        var isImage = File.Exists(image)
            || ClaimImages.Possible && volume.Size > 0 && ClaimImages.Fits(image) && !Directory.Exists(directory);
        using var scratch = new Scratch(ScratchIn(context));
        bool keptHoles;
        using (var fresh = isImage ? store.Mount(scratch["image"], volume.Size) : null)
            keptHoles = await FillAsync(fresh?.Mount ?? scratch.Path, cancel);
        await MarkedAsync(volume.Uid, cancel);
        OwnerOnly.CreateFolder(Path.GetDirectoryName(directory)!);
        if (isImage) File.Move(scratch["image"], image, overwrite: true);
        else
        {
            if (Directory.Exists(directory)) Directory.Move(directory, scratch["old"]);
            Directory.Move(scratch[VolumeStore.FilesDirectory], directory);
        }
        await SyncAsync(Path.GetDirectoryName(directory)!, cancel);
        return keptHoles;
    }

    async Task<bool> FillAsync(string parent, CancellationToken cancel)
    {
        var files = Path.Combine(parent, VolumeStore.FilesDirectory);
        if (Directory.Exists(files)) await DiskCommand.RunAsync("find", [files, "-mindepth", "1", "-delete"], cancel);
        call.Progress = $"restoring {saved.Claim}";
        var keptHoles = await restic.RestoreAsync(saved.Snapshot, parent, done =>
            call.Progress = $"restoring {saved.Claim}: {BackupCall.Size(done)} of {BackupCall.Size(saved.Bytes)}", cancel);
        if (saved.Root != VolumeStore.FilesDirectory)
        {
            Scratch.Delete(files);
            Directory.Move(Path.Combine(parent, saved.Root), files);
        }
        await SyncAsync(files, cancel);
        return keptHoles;
    }

    /// <summary>Remembers that any files are this restore's own, so that it can be repeated. A new claim may find retained ones.</summary>
    void Begin(LocalVolume volume, bool mayWrite)
    {
        var note = NoteOf(store, volume.Uid);
        if (!mayWrite && !(File.Exists(note) && File.ReadAllText(note) == saved.Snapshot))
            throw new VolumeException(
                $"node {context.Cluster.Node} has files for this claim already. To overwrite them, pass '--existing-volumes replace'");
        OwnerOnly.CreateFolder(Path.GetDirectoryName(note)!);
        OwnerOnly.Write(note, saved.Snapshot);
    }

    static string NoteOf(VolumeStore store, Uid claim) => Path.Combine(store.WorkDirectory, "restored", claim.ToString());

    bool IsEmpty(LocalVolume volume)
    {
        if (store.FindFiles(volume) is null) return true;
        using var open = store.Open(volume);
        return !Directory.EnumerateFileSystemEntries(open.Directory).Any();
    }

    async Task<LocalVolume> MarkedAsync(Uid claim, CancellationToken cancel) =>
        ClaimRestore.IsUnfinished((await context.Cluster.LookAsync(cancel)).ObjectIndex.Find(claim)?[Fields.Annotations] ?? default)
            ? await context.OwnVolumeAsync(claim, cancel)
            : throw new VolumeException($"the claim was deleted, or lost its annotation {ClaimRestore.Unfinished}: run the restore again");

    /// <summary>The claim was written through another node, and a replicated volume is mounted some time after that.</summary>
    static async Task<T> RetryAsync<T>(Func<Task<T>> attempt, CancellationToken cancel)
    {
        for (var started = TimeProvider.System.GetTimestamp(); ; await Task.Delay(Poll, cancel))
            try
            {
                return await attempt();
            }
            catch (VolumeException) when (TimeProvider.System.GetElapsedTime(started) < MaxWait)
            {
                // Not yet.
            }
    }

    static Task SyncAsync(string path, CancellationToken cancel) =>
        OperatingSystem.IsLinux() ? DiskCommand.RunAsync("sync", ["-f", path], cancel) : Task.CompletedTask;
}
