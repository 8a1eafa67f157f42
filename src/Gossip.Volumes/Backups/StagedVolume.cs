using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Backups;

/// <summary>The restored files of a volume, whole and on the disk, beside those that they are to replace.</summary>
sealed class StagedVolume(VolumeStore store, Uid claim, SavedVolume saved, Scratch scratch) : IDisposable
{
    /// <summary>In a replicated volume, beside its files.</summary>
    const string ScratchName = "restore", PartialName = "partly-restored";

    /// <summary>Tells the scratch directories in a replicated volume from those that an earlier process or owner left.</summary>
    static readonly string ThisProcess = Guid.NewGuid().ToString("N");

    public Uid Claim => claim;

    public SavedVolume Saved => saved;

    /// <summary>It replaces the files in a mounted replicated volume, and not an image or a directory as a whole.</summary>
    public bool NeedsMount { get; private init; }

    string Files => scratch[VolumeStore.FilesDirectory];

    string Image => scratch["image"];

    /// <summary>It is gone if the volume was unmounted, and restic wrote to the directory below.</summary>
    string Canary => scratch["canary"];

    public static async Task<StagedVolume> OfLocalAsync(
        VolumeStore store, LocalVolume volume, SnapshotFetcher fetcher, CancellationToken cancel)
    {
        var image = store.ImageOf(volume);
        var isImage = File.Exists(image)
            || ClaimImages.Possible && volume.Size > 0 && ClaimImages.Fits(image) && !Directory.Exists(store.DirectoryOf(volume));
        var scratch = new Scratch(SnapshotFetcher.ScratchIn(store));
        var staged = new StagedVolume(store, volume.Uid, fetcher.Saved, scratch);
        return await staged.FillAsync(async () =>
        {
            await (isImage ? fetcher.ToImageAsync(staged.Image, volume.Size, cancel) : fetcher.ToDirectoryAsync(scratch.Path, cancel));

            // A replicated volume takes its whole size at once. If the disk lacks that, the restore must fail, and not the first mount.
            if (isImage && volume.IsReplicated) FileCalls.Allocate(staged.Image, new FileInfo(staged.Image).Length);
        });
    }

    /// <summary>The files go into the volume if it has room for both, and else to the node's disk.</summary>
    /// <param name="mount">Of the volume's file system.</param>
    public static async Task<StagedVolume> OfReplicatedAsync(
        VolumeStore store, Uid claim, string mount, SnapshotFetcher fetcher, CancellationToken cancel)
    {
        RemoveLeftovers(mount);
        OwnerOnly.CreateFolder(SnapshotFetcher.ScratchIn(store));
        var isEmpty = !Directory.EnumerateFileSystemEntries(Path.Combine(mount, VolumeStore.FilesDirectory)).Any();
        var onDisk = SnapshotFetcher.FreeBytes(SnapshotFetcher.ScratchIn(store));
        if (isEmpty || GoesInside(fetcher.Saved.Bytes, SnapshotFetcher.FreeBytes(mount), onDisk))
        {
            var inside = new Scratch(Path.Combine(mount, ScratchName, ThisProcess));
            try
            {
                return await new StagedVolume(store, claim, fetcher.Saved, inside) { NeedsMount = true }.FillAsync(() => isEmpty
                    ? fetcher.ToVolumeAsync(inside.Path, cancel)
                    : fetcher.WithReserveAsync(mount, () => 0, token => fetcher.ToVolumeAsync(inside.Path, token), cancel));
            }
            catch (VolumeException) when (!isEmpty)
            {
                // Small files take more than their length, and an inode each.
            }
        }
        var scratch = new Scratch(SnapshotFetcher.ScratchIn(store));
        var staged = new StagedVolume(store, claim, fetcher.Saved, scratch) { NeedsMount = true };
        return await staged.FillAsync(async () =>
        {
            await fetcher.ToSparseDirectoryAsync(scratch.Path, new DriveInfo(mount).TotalSize / 4 * 3, cancel);
            staged.CheckFit(mount, cancel);
        });
    }

    /// <summary>Pods still write to the volume, so they keep half of its free space if the node's disk can take the files.</summary>
    public static bool GoesInside(long bytes, long freeInVolume, long freeOnDisk) =>
        bytes <= freeInVolume / 2 || bytes < freeInVolume && bytes > freeOnDisk / 2;

    /// <summary>Whether a restore removed the volume's old files, and did not get to write all of the new ones.</summary>
    public static bool IsPartial(VolumeStore store, LocalVolume volume) =>
        new FileInfo(store.LinkOf(volume)).LinkTarget is { } files && File.Exists(Path.Combine(Path.GetDirectoryName(files)!, PartialName));

    public static void RemoveLeftovers(string mount)
    {
        var parent = Path.Combine(mount, ScratchName);
        foreach (var directory in Directory.Exists(parent) ? Directory.GetDirectories(parent) : [])
            if (Path.GetFileName(directory) != ThisProcess) Scratch.TryDelete(directory);
    }

    /// <summary>In one step, so that a crash leaves the old files or the new ones.</summary>
    public async Task ReplaceLocalAsync(LocalVolume volume, CancellationToken cancel)
    {
        var directory = store.DirectoryOf(volume);
        store.Gate.Enter(volume);
        try
        {
            OwnerOnly.CreateFolder(Path.GetDirectoryName(directory)!);
            if (File.Exists(Image)) File.Move(Image, store.ImageOf(volume), overwrite: !volume.IsReplicated);
            else DirectorySwap.Replace(Files, directory);
            await SnapshotFetcher.SyncAsync(Path.GetDirectoryName(directory)!, cancel);
        }
        finally
        {
            store.Gate.Leave(volume);
        }
    }

    /// <summary>In one step if the new files are in the volume. Otherwise they are copied over the old ones.</summary>
    public async Task ReplaceReplicatedAsync(string mount, CancellationToken cancel)
    {
        var files = Path.Combine(mount, VolumeStore.FilesDirectory);
        var partial = Path.Combine(mount, PartialName);
        CheckCanary();
        if (scratch.Path.StartsWith(mount + '/', StringComparison.Ordinal)) DirectorySwap.Replace(Files, files);
        else
        {
            CheckFit(mount, cancel);
            // By cp, so that one without these options fails before anything is removed.
            await SnapshotFetcher.CopyAsync(Canary, partial, cancel);
            await SnapshotFetcher.SyncAsync(mount, cancel);
            await DiskCommand.RunAsync("find", [files, "-mindepth", "1", "-delete"], cancel);
            await SnapshotFetcher.SyncAsync(mount, cancel); // ext4 reuses blocks only after a commit
            await SnapshotFetcher.CopyAsync($"{Files}/.", files, cancel);
            await SnapshotFetcher.SyncAsync(mount, cancel);
        }
        File.Delete(partial);
        await SnapshotFetcher.SyncAsync(mount, cancel);
    }

    public void Dispose() => scratch.Dispose();

    async Task<StagedVolume> FillAsync(Func<Task> fetch)
    {
        try
        {
            await File.WriteAllBytesAsync(Canary, []);
            await fetch();
            CheckCanary();
            return this;
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    void CheckCanary()
    {
        if (!File.Exists(Canary)) throw new VolumeException($"the volume of {saved.Claim} was unmounted meanwhile: run the restore again");
    }

    /// <summary>Whether the new files fit once the old ones are gone.</summary>
    void CheckFit(string mount, CancellationToken cancel)
    {
        var free = ProgramRunner.Run("stat", ["-f", "-c", "%S %a %d", mount], TimeSpan.FromMinutes(1)).Split(' ')
            .Select(number => long.Parse(number, CultureInfo.InvariantCulture)).ToArray();
        var (blockSize, freeBlocks, freeInodes) = (free[0], free[1], free[2]);
        var old = TreeUsage.Of(Path.Combine(mount, VolumeStore.FilesDirectory), blockSize, cancel);
        var fresh = TreeUsage.Of(Files, blockSize, cancel);
        if (fresh.Bytes > old.Bytes + freeBlocks * blockSize || fresh.Inodes > old.Inodes + freeInodes)
            throw new VolumeException($"the volume of {saved.Claim} is too small for the backup's {fresh.Inodes} files of "
                + $"{BackupCall.Size(fresh.Bytes)}: expand its claim first");
    }
}
