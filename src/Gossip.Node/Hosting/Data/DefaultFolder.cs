using System.Security.Cryptography;
using Gossip.Core.Primitives;
using Gossip.Node.Store;

namespace Gossip.Node;

/// <summary>
/// One of the directories that the hosts of a cluster have in a machine's <see cref="LastingStorage"/>, claimed by this process. A
/// directory belongs to whichever key opens it, so it is found again after the key is rotated or the app is renamed.
/// </summary>
sealed class DefaultFolder : IDisposable
{
    /// <summary>Held from the choice of the directory on. The store takes its own lock later.</summary>
    const string ClaimFile = "claim";

    const string NamedSuffix = "-named";

    readonly FileStream claim;

    DefaultFolder(string path, FileStream claim)
    {
        Path = path;
        this.claim = claim;
    }

    public string Path { get; }

    /// <summary>The directories of this cluster's hosts, whether they run or not. The one that was written last comes first.</summary>
    /// <exception cref="StoreFault">One that this app has made cannot be read, so its data would be hidden.</exception>
    public static List<string> List(string storage, string app, GossipOptions options) =>
    [
        .. Directory.GetDirectories(storage, $"*.{TagOf(options.Cluster)}.*").Where(path => Opens(path, app, options))
            .OrderByDescending(path => File.GetLastWriteTimeUtc(new FolderFiles(path).Log)),
    ];

    /// <summary>A directory of this app and cluster name whose data the host's keys do not open; null if there is none.</summary>
    public static string? OfOtherKey(string storage, string app, GossipOptions options) => Array.Find(
        Directory.GetDirectories(storage, $"{app}.{TagOf(options.Cluster)}.*"),
        path => File.Exists(FolderSeal.PathIn(path)) && !Opens(path, app, options));

    /// <summary>A host prefers the directories that its own app has made.</summary>
    public static bool IsOf(string app, string path) => System.IO.Path.GetFileName(path).StartsWith($"{app}.", StringComparison.Ordinal);

    /// <summary>Whether a host made it that was given its name. A host without one takes it only if no other is free.</summary>
    public static bool IsNamed(string path) => path.EndsWith(NamedSuffix, StringComparison.Ordinal);

    /// <param name="app">A DNS label.</param>
    public static DefaultFolder Create(string storage, string app, string cluster, bool isNamed)
    {
        var id = RandomNumberGenerator.GetHexString(8, lowercase: true);
        var path = System.IO.Path.Combine(storage, $"{app}.{TagOf(cluster)}.{id}{(isNamed ? NamedSuffix : "")}");
        OwnerOnly.CreateFolder(path);
        return new DefaultFolder(path, OpenClaim(path));
    }

    /// <returns>Null if another process has it, or has removed it.</returns>
    public static DefaultFolder? TryClaim(string path)
    {
        try
        {
            var folder = new DefaultFolder(path, OpenClaim(path));
            if (folder.HasData) return folder;
            folder.Dispose();
            return null;
        }
        catch (IOException error) when (error is DirectoryNotFoundException || FolderLock.IsTaken(error))
        {
            return null;
        }
    }

    bool HasData => File.Exists(FolderSeal.PathIn(Path));

    /// <summary>Without its seal, no other process takes the directory while it is being deleted.</summary>
    public void Delete()
    {
        File.Delete(FolderSeal.PathIn(Path));
        claim.Dispose();
        Directory.Delete(Path, recursive: true);
    }

    /// <summary>A start that failed early has stored nothing, and leaves nothing behind.</summary>
    public void Dispose()
    {
        if (claim.CanWrite && Directory.Exists(Path) && Directory.GetFileSystemEntries(Path).Length == 1) Delete();
        claim.Dispose();
    }

    static FileStream OpenClaim(string path) =>
        OwnerOnly.Open(System.IO.Path.Combine(path, ClaimFile), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);

    static bool Opens(string path, string app, GossipOptions options)
    {
        try
        {
            return FolderSeal.Opens(path, options.Keyring!);
        }
        catch (IOException missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            return false; // It is being created or deleted.
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            if (!IsOf(app, path)) return false;
            throw new StoreFault($"cannot read the data directory {path}: {error.Message} Give it to this user, or delete it", error);
        }
    }

    /// <summary>A cluster's name may be any text.</summary>
    static string TagOf(string cluster) => FormattableString.Invariant($"{(uint)StableHash.Of(cluster):x8}");
}
