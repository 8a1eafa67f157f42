using Gossip.Core.Tables.Claims;

namespace Gossip.Cli.Setup;

/// <summary>A node's data directory, seen from outside.</summary>
static class DataDirectory
{
    /// <summary>All but <c>lost+found</c>: the directory may be the root of a disk.</summary>
    public static IEnumerable<FileSystemInfo> Entries(string data) =>
        Directory.Exists(data) ? new DirectoryInfo(data).EnumerateFileSystemInfos().Where(entry => entry.Name != "lost+found") : [];

    public static bool HasStore(string data) => File.Exists(Path.Combine(data, "lock")) && File.Exists(Path.Combine(data, "log"));

    /// <summary>The claims that have files here, as <c>namespace/name</c>.</summary>
    /// <param name="exceptReplicasOf">Replicated claims that another node is known to own.</param>
    public static string[] Claims(string data, string[]? exceptReplicasOf = null) =>
    [
        .. from space in Entries(Path.Combine(data, LocalClaims.Folder))
           where space.Name != Volumes.Storage.VolumeStore.Incoming
           from claim in Entries(space.FullName)
           let name = claim.Name.Split(LocalClaims.ImageEnding)[0]
           let shown = $"{space.Name}/{name.Split('_')[0]}"
           where exceptReplicasOf?.Contains(shown) != true
               || !File.Exists(Path.Combine(space.FullName, name + Volumes.Replication.LocalCopy.VersionEnding))
           select shown,
    ];

    public static bool HasReplicas(string data) => Entries(Path.Combine(data, LocalClaims.Folder)).SelectMany(one => Entries(one.FullName))
        .Any(file => file.Name.EndsWith(Volumes.Replication.LocalCopy.VersionEnding, StringComparison.Ordinal));

    /// <exception cref="CliFailure">Something is still mounted below it. Its files may be a file server's.</exception>
    public static void Delete(string data)
    {
        if (!Directory.Exists(data)) return;
        var real = RealPath(data);
        if (MountPoints().FirstOrDefault(path => path.StartsWith(real + "/", StringComparison.Ordinal)) is { } mount)
            throw new CliFailure($"{mount} is still mounted, so {data} was not deleted. Unmount it, then run 'gossip leave --delete-data'");
        foreach (var entry in Entries(data).ToList())
        {
            if (entry is DirectoryInfo { LinkTarget: null } directory) directory.Delete(recursive: true);
            else entry.Delete();
        }
        DeleteIfEmpty(data);
    }

    /// <summary>A link or a mount point stays.</summary>
    public static void DeleteIfEmpty(string path)
    {
        if (new DirectoryInfo(path) is { Exists: true, LinkTarget: null } directory && !directory.EnumerateFileSystemInfos().Any()
            && !MountPoints().Contains(RealPath(path))) directory.Delete();
    }

    static IEnumerable<string> MountPoints() => DriveInfo.GetDrives().Select(drive => drive.Name);

    public static string RealPath(string path)
    {
        if (Path.GetDirectoryName(path) is not { } parent) return path;
        var here = Path.Combine(RealPath(parent), Path.GetFileName(path));
        return Path.Exists(here) && Directory.ResolveLinkTarget(here, returnFinalTarget: true) is { } target
            ? RealPath(Path.TrimEndingDirectorySeparator(target.FullName))
            : here;
    }
}
