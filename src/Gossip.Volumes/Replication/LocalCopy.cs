using System.Buffers.Binary;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Volumes;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Replication;

/// <summary>
/// This node's copy of a replicated volume: an image like a local volume's, and beside it the version of the record that it has stored.
/// Both are allocated in full, so a full disk fails no write.
/// </summary>
sealed class LocalCopy(VolumeStore store, LocalVolume volume)
{
    public const string VersionEnding = LocalClaims.ImageEnding + ".version";

    static readonly TimeSpan CopyTimeout = TimeSpan.FromHours(24);

    readonly string directory = store.DirectoryOf(volume), versionFile = store.DirectoryOf(volume) + VersionEnding;

    public string Image { get; } = store.ImageOf(volume);

    public bool HasImage => File.Exists(Image);

    /// <summary>A local volume that is to be replicated may be a directory.</summary>
    public bool HasFiles => HasImage || Version is null && Directory.Exists(directory);

    public long Size => new FileInfo(Image).Length;

    public long? Version => File.Exists(versionFile) && File.ReadAllBytes(versionFile) is { Length: sizeof(long) } bytes
        ? BinaryPrimitives.ReadInt64LittleEndian(bytes)
        : null;

    public void StoreVersion(long version)
    {
        var (bytes, isNew) = (new byte[sizeof(long)], !File.Exists(versionFile));
        BinaryPrimitives.WriteInt64LittleEndian(bytes, version);
        using (var file = OwnerOnly.Open(versionFile, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite)) file.Write(bytes);
        FileCalls.Sync(versionFile);
        if (!isNew) return;
        var parent = Path.GetDirectoryName(versionFile)!;
        foreach (var above in (string[])[parent, $"{parent}/..", $"{parent}/../.."]) FileCalls.Sync(above);
    }

    /// <summary>Why the claim's local volume cannot become the first copy; null if it can.</summary>
    public string? WhyNotReplicable()
    {
        if (LocalClaims.OwnerOf(volume.Path) is null) return "its reclaim policy is Retain. Copy its files to a new claim";
        if (!HasFiles) return volume.State == FilesState.New ? null : "its files are gone";
        var used = HasImage ? 0 : 1024 * long.Parse(ProgramRunner.Run("du", ["-sk", directory], CopyTimeout).Split('\t')[0], null);
        return used > volume.Size * 0.8
            ? $"its files take {used >> 20} MiB. Raise the claim's size to at least {(used >> 20) * 3 / 2 + 16}Mi"
            : new DriveInfo(Path.GetDirectoryName(Image)!).AvailableFreeSpace < volume.Size ? "its node's disk has too little space"
            : null;
    }

    /// <summary>No pod may use the volume meanwhile.</summary>
    public void Create(long size)
    {
        if (!HasImage)
        {
            if (size <= 0) throw new VolumeException("the claim has no size: set spec.resources.requests.storage");
            var unfinished = Image + ".first";
            OwnerOnly.CreateFolder(Path.GetDirectoryName(Image)!);
            File.Delete(unfinished);
            using (var made = store.Mount(unfinished, size))
            {
                if (Directory.Exists(directory)) ProgramRunner.Run("cp", ["-aT", "--", directory, made.Directory], CopyTimeout);
                ProgramRunner.Run("sync", ["-f", made.Directory], CopyTimeout);
            }
            File.Move(unfinished, Image);
        }
        WaitUntilUnmounted();
        FileCalls.Allocate(Image, Size);
        FileCalls.Sync(Image);
        StoreVersion(1);
        if (Directory.Exists(directory)) Directory.Delete(directory, recursive: true);
    }

    /// <summary>A copy that cannot be read counts as worthless.</summary>
    public CopyStatus Observe(bool isMounted)
    {
        try
        {
            var header = HasImage ? ImageHeader.Read(Image) : default;
            return new CopyStatus
            {
                HasFiles = HasFiles,
                Version = Version,
                Length = header.Length,
                Size = header.Size,
                NeedsCheck = header.HasErrors && !isMounted,
                FreeSpace = HasImage ? new DriveInfo(Image).AvailableFreeSpace : 0,
            };
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            return new CopyStatus { HasFiles = true, Version = CopyStatus.None };
        }
    }

    /// <summary>Repairs and grows the file system as far as needed. No daemon may have the image open.</summary>
    public void Prepare(long size, bool checks)
    {
        ImageRepair.Prepare(Image, ClaimImages.BytesFor(size), checks);
        try
        {
            FileCalls.Allocate(Image, Size);
        }
        catch (IOException) when (size == 0)
        {
            // Some file systems want free space even for what is allocated already, and a full disk must not keep the pods down.
        }
    }

    /// <summary>From now on the copy is worthless, until it has caught up.</summary>
    public void PrepareOverwrite(long size)
    {
        OwnerOnly.CreateFolder(Path.GetDirectoryName(Image)!);
        var isNew = !HasImage;
        if (size <= 0) throw new VolumeException("the request names no size");
        if (!isNew && Version is null) throw new VolumeException($"{Image} is not a replica: move it away");
        if (new DriveInfo(Path.GetDirectoryName(Image)!).AvailableFreeSpace < size - (isNew ? 0 : Size))
            throw new VolumeException($"its disk has no room for {size >> 20} MiB");
        StoreVersion(CopyStatus.None);
        using (var file = OwnerOnly.Open(Image, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite)) file.SetLength(size);
        FileCalls.Allocate(Image, size);
        FileCalls.Sync(Image);
        FileCalls.Sync(Path.GetDirectoryName(Image)!);
        FileCalls.DropCache(Image);
    }

    /// <summary>Sets where pods find the volume's files; null for nowhere.</summary>
    public void Link(string? files)
    {
        var link = new FileInfo(store.LinkOf(volume));
        if (link.LinkTarget == files) return;
        if (link.LinkTarget is not null) link.Delete();
        if (files is not null) link.CreateAsSymbolicLink(files);
    }

    public void Remove()
    {
        StoreVersion(CopyStatus.None);
        File.Delete(Image);
        File.Delete(versionFile);
    }

    /// <summary>A file system lives on for a moment after its last unmount, and writes to the image when it ends.</summary>
    void WaitUntilUnmounted()
    {
        for (var tries = 0; ImageMounts.IsMounted(Image); tries++)
        {
            if (tries == 100) throw new VolumeException($"{Image} is still mounted: unmount it");
            Thread.Sleep(100);
        }
    }
}
