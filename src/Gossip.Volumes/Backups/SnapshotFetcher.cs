using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Backups;

/// <summary>Writes the files of one saved volume to a new directory, without filling a disk that pods write to.</summary>
sealed class SnapshotFetcher(Restic restic, VolumeStore store, SavedVolume saved, BackupCall call)
{
    const long MaxReserve = 256 << 20;

    static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    public SavedVolume Saved => saved;

    public BackupCall Call => call;

    string DoesNotFit => $"the backup's files do not fit in the volume of {saved.Claim}: expand its claim first";

    /// <summary>On the file system of the claims, so that the files can be renamed. No namespace has a '+'.</summary>
    public static string ScratchIn(VolumeStore store) => Path.Combine(Path.GetDirectoryName(store.IncomingDirectory)!, "+restore");

    public static long FreeBytes(string path) => new DriveInfo(path).AvailableFreeSpace;

    /// <summary>Returns when the files are on the disk, and fails if some could not be written.</summary>
    public static Task SyncAsync(string path, CancellationToken cancel) =>
        OperatingSystem.IsLinux() ? DiskCommand.RunAsync("sync", ["-f", path], cancel) : Task.CompletedTask;

    /// <summary>Copies with owners, links and attributes. Blocks of zeros become holes.</summary>
    public static Task CopyAsync(string source, string target, CancellationToken cancel) =>
        DiskCommand.RunAsync("cp", ["-a", "--sparse=always", "--", source, target], cancel);

    /// <summary>A trial restore. If the node has no room for one, the data is only read.</summary>
    /// <param name="size">Of the claim; 0 for none.</param>
    /// <returns>Whether it wrote the files.</returns>
    public async Task<bool> TryAsync(long size, CancellationToken cancel)
    {
        using var scratch = new Scratch(ScratchIn(store));
        if (saved.Bytes > FreeBytes(scratch.Path) / 2)
        {
            await ReadThroughAsync(cancel);
            return false;
        }
        if (size > 0 && ClaimImages.Possible) await ToImageAsync(scratch["image"], saved.Size > 0 ? saved.Size : size, cancel);
        else await ToDirectoryAsync(scratch.Path, cancel);
        return true;
    }

    public Task ReadThroughAsync(CancellationToken cancel) =>
        GuardAsync(restic.ReadThroughAsync(saved.Snapshot, done => Show("reading", done), cancel));

    /// <summary>Creates <see cref="VolumeStore.FilesDirectory"/> in a directory of the node's own disk.</summary>
    public Task ToDirectoryAsync(string parent, CancellationToken cancel) =>
        WithReserveAsync(parent, () => 0, token => WriteAsync(parent, token), cancel);

    /// <summary>Files that do not fit may be of a volume that had another layout, so those are tried too.</summary>
    public async Task ToImageAsync(string image, long size, CancellationToken cancel)
    {
        for (var tried = 0; ; tried++)
            try
            {
                await FillImageAsync(image, size, cancel);
                return;
            }
            catch (VolumeException failed) when (failed.Message == DoesNotFit && tried < ImageLayout.Earlier.Length)
            {
                File.Delete(image);
                ClaimImages.Make(image, size, ImageLayout.Earlier[tried]);
            }
    }

    Task FillImageAsync(string image, long size, CancellationToken cancel)
    {
        var mounted = "";
        // What is written to the image reaches the node's disk only later.
        return WithReserveAsync(Path.GetDirectoryName(image)!, () => mounted == "" ? 0 : ImageMounts.UsedBytesAt(mounted), async token =>
        {
            await Task.Yield();
            using var open = store.Mount(image, size);
            Directory.Delete(open.Directory);
            mounted = open.Mount!;
            try
            {
                await ToVolumeAsync(open.Mount!, token);
            }
            finally
            {
                mounted = "";
            }
        }, cancel);
    }

    /// <summary>Creates <see cref="VolumeStore.FilesDirectory"/> in a directory of a volume's file system.</summary>
    public async Task ToVolumeAsync(string parent, CancellationToken cancel)
    {
        using var borrowed = ReservedBlocks.Borrow(parent);
        var files = Path.Combine(parent, VolumeStore.FilesDirectory);
        if (await restic.KeepsHolesAsync(cancel) || saved.Bytes < FreeBytes(parent) / 4 * 3)
        {
            try
            {
                await WriteAsync(parent, cancel);
                return;
            }
            catch (ResticException failed) when (failed.Errors.IsFull)
            {
                Scratch.Delete(Path.Combine(parent, saved.Root));
                await SyncAsync(parent, cancel); // ext4 reuses blocks only after a commit
            }
        }

        // restic leaves a hole only for a whole chunk of zeros, and an old one for none. cp finds every block of zeros.
        using var scratch = new Scratch(ScratchIn(store));
        await ToDirectoryAsync(scratch.Path, cancel);
        try
        {
            await CopyAsync(scratch[VolumeStore.FilesDirectory], files, cancel);
        }
        catch (VolumeException failed) when (failed.Message.Contains("No space left", StringComparison.Ordinal))
        {
            throw new VolumeException(DoesNotFit);
        }
        await SyncAsync(parent, cancel);
    }

    /// <summary>Like <see cref="ToDirectoryAsync"/>, but the files take no more than they would in a volume.</summary>
    public async Task ToSparseDirectoryAsync(string parent, long room, CancellationToken cancel)
    {
        if (saved.Bytes <= room)
        {
            await ToDirectoryAsync(parent, cancel);
            return;
        }
        using var scratch = new Scratch(ScratchIn(store));
        await ToDirectoryAsync(scratch.Path, cancel);
        var files = Path.Combine(parent, VolumeStore.FilesDirectory);
        await WithReserveAsync(parent, () => 0, token => CopyAsync(scratch[VolumeStore.FilesDirectory], files, token), cancel);
    }

    /// <summary>Stops the work before it takes the last of the free space. Sparse files make it impossible to tell beforehand.</summary>
    /// <param name="pending">What the work has written, if the free space does not show that yet.</param>
    public async Task WithReserveAsync(string disk, Func<long> pending, Func<CancellationToken, Task> work, CancellationToken cancel)
    {
        var before = FreeBytes(disk);
        var reserve = Math.Min(MaxReserve, before / 8);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var working = work(limit.Token);
        try
        {
            while (await Task.WhenAny(working, Task.Delay(Poll, CancellationToken.None)) != working)
                if (Math.Min(FreeBytes(disk), before - Pending()) < reserve) throw NoRoom();
            await working;
        }
        catch (ResticException failed) when (failed.Errors.IsFull && FreeBytes(disk) < reserve)
        {
            throw NoRoom();
        }
        finally
        {
            await limit.CancelAsync();
            await working.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // The image may be unmounted at any moment, and its mount point then shows the node's disk.
        long Pending()
        {
            try
            {
                var bytes = pending();
                return Math.Min(bytes, pending());
            }
            catch (IOException)
            {
                return 0;
            }
        }

        VolumeException NoRoom() => new(
            $"node {restic.Runner.Node} has {BackupCall.Size(before)} free, which is too little for the {BackupCall.Size(saved.Bytes)} of "
            + $"{saved.Claim}. Free some space, restore fewer volumes at once, or delete the claim to give up its files first");
    }

    async Task WriteAsync(string parent, CancellationToken cancel)
    {
        if (saved.Root is "" or "." or ".." || saved.Root != Path.GetFileName(saved.Root))
            throw new VolumeException("the backup's index is damaged: restore another backup");
        Show("restoring", 0);
        await restic.CheckAsync(saved.Snapshot, cancel);
        await GuardAsync(restic.RestoreAsync(saved.Snapshot, parent, done => Show("restoring", done), cancel));
        var files = Path.Combine(parent, VolumeStore.FilesDirectory);
        if (saved.Root != VolumeStore.FilesDirectory) Directory.Move(Path.Combine(parent, saved.Root), files);
        await SyncAsync(files, cancel);
    }

    Task GuardAsync(Task reading) => DamagedSnapshotException.GuardAsync(saved.Snapshot, saved.Claim, reading);

    void Show(string activity, long done) =>
        call.Progress = $"{activity} {saved.Claim}" + (done == 0 ? "" : $": {BackupCall.Size(done)}")
            + (done == 0 || saved.Bytes == 0 ? "" : $" of {BackupCall.Size(saved.Bytes)}");
}
