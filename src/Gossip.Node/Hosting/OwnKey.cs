using System.Net;
using System.Text;
using Gossip.Node.Store;
using Microsoft.Extensions.Logging;

namespace Gossip.Node;

/// <summary>
/// The key that a host without one generates, and keeps in its data directory. A missing key is often a lost setting, so the host does
/// this only if neither its options nor its directory point to an existing cluster. The file is never replaced or removed.
/// </summary>
static partial class OwnKey
{
    const string FileName = "own.key";
    const int MaxFileLength = 1024; // four keys of 44 characters, and room for white space

    /// <summary>Why a host without a key cannot use one of its own; null if it can.</summary>
    public static string? Obstacle(GossipOptions options)
    {
        if (string.IsNullOrWhiteSpace(options.DataFolder)) return "To run one host alone, set DataFolder instead";
        var folder = Path.GetFullPath(options.DataFolder);

        // In this order, because another process that starts here writes the key before any data.
        var hasData = HasData(folder);
        var hasKey = File.Exists(PathIn(folder));
        if (hasData && !hasKey)
            return $"The data directory {folder} belongs to a cluster: set that cluster's key, or restore {FileName} if it had one";
        if (ClusterSetting(options, hasKey) is not { } setting) return null;
        return hasKey
            ? $"{setting} needs it. The key that this host has used so far is in {PathIn(folder)}"
            : $"{setting} needs it, because other hosts must have the same key";
    }

    /// <summary>Sets the host's own key if it has no other, or else hands a directory that had its own key over to the other.</summary>
    /// <exception cref="StoreFault">The key cannot be written or read, or does not open the directory.</exception>
    public static void Apply(GossipOptions options, ILogger logger)
    {
        if (options.DataFolder is null) return;
        var folder = Path.GetFullPath(options.DataFolder);
        try
        {
            if (options.Keyring is { } configured)
            {
                if (Reencrypt(folder, configured)) LogReplaced(logger, PathIn(folder));
                return;
            }
            options.Keyring = Load(folder);
            LogUsed(logger, PathIn(folder));
        }
        catch (Exception error) when (error is (IOException or UnauthorizedAccessException) and not StoreFault)
        {
            throw StoreFault.Writing(folder, error);
        }
    }

    static string PathIn(string folder) => Path.Combine(folder, FileName);

    static bool HasData(string folder) => new FolderFiles(folder).All.Append(FolderSeal.PathIn(folder)).Any(File.Exists);

    static string? ClusterSetting(GossipOptions options, bool hasKey)
    {
        if (options.Seeds.Count > 0) return nameof(options.Seeds);
        if (options.SeedSource is not null) return nameof(options.SeedSource);
        if (options.Discover) return nameof(options.Discover);
        if (options.ExpectedHosts > 0) return nameof(options.ExpectedHosts);
        // Such a host may be the seed of others. One that has its own key already is only being opened to them.
        if (hasKey) return null;
        if (options.Advertise is not null) return nameof(options.Advertise);
        return IPAddress.TryParse(options.BindAddress, out var bind) && !IPAddress.IsLoopback(bind) ? nameof(options.BindAddress) : null;
    }

    static Keyring Load(string folder)
    {
        var path = PathIn(folder);
        if (!File.Exists(path)) Create(folder);
        var key = Read(path) ?? throw new StoreFault($"the key in {path} is damaged. Restore the file, or set Keyring to that key. "
            + "Without it the data cannot be read: to start without the data, empty the directory");
        if (IsSealedWithOther(folder, key))
            throw new StoreFault($"the key in {path} does not open the data directory. Set Keyring to the key that this host last "
                + "ran with, or restore the file if it was changed");
        OwnerOnly.Restrict(path);
        return key;
    }

    static void Create(string folder)
    {
        using var held = FolderLock.Take(folder);
        // Another process may have started here since the options were checked.
        if (File.Exists(PathIn(folder))) return;
        if (HasData(folder)) throw new StoreFault($"the data directory {folder} belongs to a cluster: set Keyring to that cluster's key");
        Durable.Replace(PathIn(folder), Encoding.ASCII.GetBytes(Keyring.Generate().Reveal()), "\n"u8);
    }

    static bool Reencrypt(string folder, Keyring configured)
    {
        if (!IsSealedWithOther(folder, configured) || Read(PathIn(folder)) is not { } own) return false;
        using var held = FolderLock.Take(folder);
        using var seal = FolderSeal.Find(folder, own);
        seal?.Use(configured);
        return true;
    }

    static bool IsSealedWithOther(string folder, Keyring keyring) =>
        File.Exists(FolderSeal.PathIn(folder)) && !FolderSeal.Opens(folder, keyring);

    /// <returns>Null if the file is missing or damaged.</returns>
    static Keyring? Read(string path) =>
        new FileInfo(path) is { Exists: true, Length: <= MaxFileLength } && Keyring.TryParse(File.ReadAllText(path), out var key, out _)
            ? key
            : null;

    [LoggerMessage(175, LogLevel.Information, "no Keyring is set, so this host uses a key of its own, and can join nobody. "
        + "To add a second host, set its Keyring to the contents of {Path}")]
    static partial void LogUsed(ILogger logger, string path);

    [LoggerMessage(176, LogLevel.Information, "the data directory is encrypted with the configured Keyring instead of the key in {Path}")]
    static partial void LogReplaced(ILogger logger, string path);
}
