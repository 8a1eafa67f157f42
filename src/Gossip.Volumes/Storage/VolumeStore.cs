using Gossip.Core.Tables.Claims;

namespace Gossip.Volumes.Storage;

/// <summary>A volume whose files this node can read and write.</summary>
/// <param name="Directory">What a pod sees.</param>
/// <param name="Mount">Where its file system is mounted; null for a plain directory.</param>
/// <param name="Image">Has that file system, and may be read but not written; null for a plain directory.</param>
sealed record OpenVolume(string Directory, string? Mount, string? Image, Action? Close = null) : IDisposable
{
    public void Dispose() => Close?.Invoke();
}

/// <summary>Where volumes are in a node's data directory.</summary>
sealed class VolumeStore(string dataDirectory)
{
    /// <summary>In an image, beside <c>lost+found</c>.</summary>
    public const string FilesDirectory = "files";

    /// <summary>No namespace has this name.</summary>
    public const string Incoming = ".incoming";

    /// <summary>For mounts, sockets and unfinished copies. Nothing in it is the only copy of a volume.</summary>
    public string WorkDirectory { get; } = Path.Combine(dataDirectory, "volumes");

    /// <summary>For volumes that are arriving. It is among the claims, which may have a file system of their own.</summary>
    public string IncomingDirectory { get; } = Path.Combine(dataDirectory, LocalClaims.Folder, Incoming);

    public VolumeGate Gate { get; } = new();

    string Mounts => Path.Combine(WorkDirectory, "open");

    /// <summary>Of a volume that is a plain directory.</summary>
    public string DirectoryOf(LocalVolume volume) => Path.Combine(dataDirectory, LocalClaims.Folder, volume.Path);

    public string ImageOf(LocalVolume volume) => DirectoryOf(volume) + LocalClaims.ImageEnding;

    public string LinkOf(LocalVolume volume) => DirectoryOf(volume) + LocalClaims.MountEnding;

    /// <summary>Pods may use the volume meanwhile. A volume that no pod has had yet is created.</summary>
    /// <exception cref="IOException">Its files are not here, or a move is handing them over.</exception>
    public OpenVolume Open(LocalVolume volume)
    {
        Gate.Enter(volume);
        try
        {
            var open = OpenFiles(volume);
            return open with { Close = Close };

            void Close()
            {
                try
                {
                    open.Dispose();
                }
                finally
                {
                    Gate.Leave(volume);
                }
            }
        }
        catch
        {
            Gate.Leave(volume);
            throw;
        }
    }

    /// <summary>Its image or its directory; null if this node has neither.</summary>
    public string? FindFiles(LocalVolume volume) =>
        File.Exists(ImageOf(volume)) ? ImageOf(volume) : Directory.Exists(DirectoryOf(volume)) ? DirectoryOf(volume) : null;

    OpenVolume OpenFiles(LocalVolume volume)
    {
        var (directory, image) = (DirectoryOf(volume), ImageOf(volume));
        if (volume.IsReplicated)
            return new FileInfo(LinkOf(volume)).LinkTarget is { } files && Directory.Exists(files)
                ? new OpenVolume(files, Path.GetDirectoryName(files), image)
                : throw new VolumeException($"the volume of {volume.Claim.Name} is not mounted yet: see 'kubectl describe pvc'");
        if (Directory.Exists(directory) && !File.Exists(image)) return new OpenVolume(directory, null, null);
        if (!File.Exists(image) && volume.State != FilesState.New)
            throw new VolumeException($"the files of {volume.Claim.Name} are gone from node {volume.Node}: see 'kubectl describe pvc'");
        if (File.Exists(image) || ClaimImages.Possible && volume.Size > 0 && ClaimImages.Fits(image)) return Mount(image, volume.Size);
        CreateFiles(directory);
        return new OpenVolume(directory, null, null);
    }

    /// <summary>Creates the image if it is missing. It shares the loop device of pods that have it mounted.</summary>
    public OpenVolume Mount(string image, long size)
    {
        var mount = Path.Combine(Mounts, Guid.NewGuid().ToString("N"));
        OwnerOnly.CreateFolder(mount);
        var open = new OpenVolume(Path.Combine(mount, FilesDirectory), mount, image, () => Close(mount));
        try
        {
            ClaimImages.Mount(image, new Bytes(size), mount);
            CreateFiles(open.Directory);
            return open;
        }
        catch
        {
            open.Dispose();
            throw;
        }
    }

    /// <summary>Unmounts what was open when the node last ended.</summary>
    public void CloseLeftovers()
    {
        foreach (var mount in Directory.Exists(Mounts) ? Directory.GetDirectories(Mounts) : []) Close(mount);
    }

    /// <summary>Any user of a container may write in a new volume.</summary>
    public static void CreateFiles(string directory)
    {
        if (Directory.Exists(directory)) return;
        OwnerOnly.CreateFolder(directory);
        VolumeCalls.Chmod(directory, 0b111_111_111);
    }

    /// <summary>Removing the mount point also unmounts it in the namespaces of pods that started meanwhile.</summary>
    static void Close(string mount)
    {
        VolumeCalls.Unmount(mount);
        Directory.Delete(mount);
    }
}
