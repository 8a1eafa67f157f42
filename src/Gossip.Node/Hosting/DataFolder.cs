using Gossip.Node.Store;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Node;

/// <summary>Where a node keeps its data: the directory that it was given, a <see cref="DefaultFolder"/>, or a temporary one.</summary>
sealed partial class DataFolder : IDisposable
{
    DefaultFolder? claimed;
    TemporaryFolder? temporary;

    /// <summary>Null for a temporary directory, which is made only when the node has its name.</summary>
    public string? LastingPath { get; private init; }

    /// <summary>Null unless the host has no lasting directory, and its app has not said that the data is temporary.</summary>
    public DataGate? Gate { get; private init; }

    /// <summary>The other default directories of this cluster on this machine.</summary>
    public IReadOnlyList<string> Siblings { get; private init; } = [];

    /// <summary>Chooses the directory, and waits for an old process that still has it.</summary>
    /// <exception cref="StoreFault">It is still in use after the timeout.</exception>
    public static async Task<DataFolder> ChooseAsync(GossipOptions options, HostApp app, FolderWait wait, CancellationToken cancel)
    {
        var environment = app.Environment;

        // One app may run several times on a machine, each on a port of its own.
        var appName = (environment?.ApplicationName ?? AppDomain.CurrentDomain.FriendlyName).Replace('.', '-');
        var name = MachineFacts.ToLabel(options.Port > 0 ? $"{options.Port}-{appName}" : appName);
        if (options.DataFolder is { } given)
        {
            await wait.UntilFreeAsync(given, cancel).ConfigureAwait(false);
            var path = Path.GetFullPath(given);
            return new DataFolder { LastingPath = path, Siblings = FormerDefaults(name, options).FindAll(other => other != path) };
        }
        if (options.HasTemporaryData) return new DataFolder();

        var storage = options.Storage ?? LastingStorage.Find(environment?.IsDevelopment() == true, Environment.GetEnvironmentVariable);
        if (storage.Path is not { } root) return new DataFolder { Gate = new DataGate(storage.Obstacle) };
        try
        {
            var folder = await ClaimAsync(root, name, options, wait, cancel).ConfigureAwait(false);
            var isNew = StoredName(folder.LastingPath) is null && folder.Siblings.Count == 0;
            if (isNew && DefaultFolder.OfOtherKey(root, name, options) is { } other) LogOtherKey(app.Logger, other);
            return folder;
        }
        catch (Exception error) when (error is (IOException or UnauthorizedAccessException) and not StoreFault)
        {
            return new DataFolder { Gate = new DataGate(LastingStorage.Unwritable(root, error).Obstacle) };
        }
    }

    /// <summary>The app may have run without a <see cref="GossipOptions.DataFolder"/> before.</summary>
    static List<string> FormerDefaults(string app, GossipOptions options)
    {
        if (options.TemporaryData || options.Keyring is null) return [];
        var root = options.Storage is { } given ? given.Path : LastingStorage.PathOf(Environment.GetEnvironmentVariable);
        return Directory.Exists(root) ? DefaultFolder.List(root, app, options) : [];
    }

    static async Task<DataFolder> ClaimAsync(string root, string app, GossipOptions options, FolderWait wait, CancellationToken cancel)
    {
        var all = DefaultFolder.List(root, app, options);
        var fitting = options.Name is { } name
            ? all.FindAll(path => StoredName(path) == name)
            : [.. all.OrderByDescending(path => DefaultFolder.IsOf(app, path)).ThenBy(DefaultFolder.IsNamed)];

        // Any host can take a directory of its own, but only one at a time can have a given name.
        if (options.Name is not null) await wait.UntilFreeAsync(fitting.FirstOrDefault(), cancel).ConfigureAwait(false);
        else if (RunningHostOf(app, all) is { } old && await KnownPort.IsNeededAsync(options, cancel).ConfigureAwait(false))
        {
            await wait.UntilReplacedAsync(old, cancel).ConfigureAwait(false);
            fitting = [old, .. fitting];
        }
        var claimed = fitting.Select(DefaultFolder.TryClaim).FirstOrDefault(folder => folder is not null)
            ?? DefaultFolder.Create(root, app, options.Cluster, isNamed: options.Name is not null);
        return new DataFolder { claimed = claimed, LastingPath = claimed.Path, Siblings = all.FindAll(path => path != claimed.Path) };
    }

    /// <summary>Null unless exactly one host of the app runs on this machine. Several are no overlapped restart.</summary>
    static string? RunningHostOf(string app, List<string> all) =>
        all.FindAll(path => DefaultFolder.IsOf(app, path) && FolderLock.Conflict(path) is not null) is [var only] ? only : null;

    /// <returns>The directory's path.</returns>
    /// <param name="node">The node's name, for who finds a temporary directory without its node.</param>
    /// <exception cref="StoreFault">A temporary directory cannot be made.</exception>
    public string Open(string node) => LastingPath ?? (temporary = TemporaryFolder.Create(TemporaryFolder.DefaultParent, node)).Path;

    /// <summary>Removes a temporary folder. What of a pod still writes there is ended by the next node that starts.</summary>
    public void Dispose()
    {
        temporary?.Remove();
        claimed?.Dispose();
        temporary = null;
        claimed = null;
    }

    /// <summary>The configured name, or else that of the node whose data the directory holds. Null if there is neither.</summary>
    public static string? NodeName(GossipOptions options) => options.Name ?? StoredName(options.DataFolder);

    public static string? StoredName(string? path)
    {
        try
        {
            return path is null ? null : FolderCard.Read(path)?.Node;
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return null; // Opening the store reports it.
        }
    }

    [LoggerMessage(185, LogLevel.Warning, "this host starts without data, because {Path} was written with another key. "
        + "To keep that data, add its key to Keyring. Otherwise delete the directory")]
    static partial void LogOtherKey(ILogger logger, string path);
}
