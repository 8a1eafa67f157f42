using Gossip.Node.Store;

namespace Gossip.Node;

/// <summary>Where the hosts without a <see cref="GossipOptions.DataFolder"/> keep their directories.</summary>
/// <param name="Path">Null if nothing lasts here.</param>
/// <param name="Obstacle">Why nothing lasts; empty otherwise.</param>
sealed record LastingStorage(string? Path, string Obstacle = "")
{
    const string DirectoryName = "gossip-hosts";

    /// <summary>Where one of these is set, the platform replaces the files with the instance, even on an ordinary file system.</summary>
    static readonly (string Variable, string Platform)[] Platforms =
    [
        ("WEBSITE_INSTANCE_ID", "on App Service"),
        ("FLY_MACHINE_ID", "on Fly.io"),
        ("KUBERNETES_SERVICE_HOST", "in a pod"),
        ("DOTNET_RUNNING_IN_CONTAINER", "in a container"),
    ];

    /// <param name="isDevelopment">A developer's container outlives the app's restarts, so any writable directory will do.</param>
    /// <param name="variable">Reads an environment variable.</param>
    /// <param name="directory">Nodes take over the data of others only within it.</param>
    public static LastingStorage Find(bool isDevelopment, Func<string, string?> variable, string directory = DirectoryName)
    {
        foreach (var (name, platform) in isDevelopment ? [] : Platforms)
            if (variable(name) is { Length: > 0 } and not "false") return None($"it runs {platform}, whose own files go with it");

        if (PathOf(variable, directory) is not { } path) return None("its user has no directory for application data");
        try
        {
            OwnerOnly.CreateFolder(path);
            return !isDevelopment && WhyUnfit(Reserve.DriveOf(path)) is { } unfit ? None($"{path} is {unfit}") : new LastingStorage(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return Unwritable(path, error);
        }
    }

    /// <summary>Where the directories would be. It checks and creates nothing.</summary>
    public static string? PathOf(Func<string, string?> variable, string directory = DirectoryName)
    {
        // systemd lists all of a unit's state directories.
        var parent = variable("STATE_DIRECTORY")?.Split(':')[0] is { Length: > 0 } state
            ? state
            : Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.DoNotVerify);
        return System.IO.Path.IsPathRooted(parent) ? System.IO.Path.Combine(parent, directory) : null;
    }

    public static LastingStorage Unwritable(string path, Exception error) =>
        None($"it cannot write to {path} ({error.Message.TrimEnd('.')})");

    static LastingStorage None(string obstacle) => new(null, obstacle);

    /// <summary>A share may ignore locks, and two machines would then write one directory.</summary>
    static string? WhyUnfit(DriveInfo? drive) => drive switch
    {
        null or { DriveType: DriveType.Network } => "on a network share",
        { DriveFormat: "overlay" or "overlayfs" or "fuse.fuse-overlayfs" } => "in a container's own layer",
        { DriveType: DriveType.Ram } => "in memory",
        _ => null,
    };
}
