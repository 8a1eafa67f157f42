using System.Diagnostics;
using System.Net;
using Gossip.Node.Store;
using Microsoft.Extensions.Logging;

namespace Gossip.Node;

/// <summary>Where a node remembers: a folder that it was given, or one of its own that goes with it.</summary>
sealed partial class DataFolder : IDisposable
{
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    readonly TemporaryFolder? temporary;

    /// <param name="node">The node's name, for who finds its folder without it.</param>
    /// <exception cref="StoreFault">A temporary folder cannot be made.</exception>
    public DataFolder(string? given, string node)
    {
        if (given is null) temporary = TemporaryFolder.Create(TemporaryFolder.DefaultParent, node);
        Path = temporary?.Path ?? System.IO.Path.GetFullPath(given!);
    }

    public string Path { get; }
    public bool IsTemporary => temporary is not null;

    /// <summary>Removes a temporary folder. What of a pod still writes there is ended by the next node that starts.</summary>
    public void Dispose() => temporary?.Remove();

    /// <summary>The configured name, or else that of the node whose data the directory holds. Null if there is neither.</summary>
    public static string? NodeName(GossipOptions options)
    {
        try
        {
            return options.Name ?? (options.DataFolder is { } path ? FolderCard.Read(path)?.Node : null);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return null; // Opening the store reports it.
        }
    }

    /// <summary>Waits for the old process of an overlapped restart. Call it before binding ports, which that process has too.</summary>
    /// <returns>Whether the directory was in use.</returns>
    /// <exception cref="StoreFault">It is still in use after the timeout.</exception>
    public static async Task<bool> WaitUntilFreeAsync(GossipOptions options, ILogger logger, CancellationToken cancel)
    {
        if (options.DataFolder is not { } path || FolderLock.Conflict(path) is null) return false;
        LogWaiting(logger, path, options.DataFolderTimeout.TotalSeconds);
        var started = Stopwatch.GetTimestamp();
        while (FolderLock.Conflict(path) is { } conflict)
        {
            if (Stopwatch.GetElapsedTime(started) >= options.DataFolderTimeout) throw conflict;
            await Task.Delay(PollInterval, cancel).ConfigureAwait(false);
        }
        // Sockets can outlive the lock: in a process that is still dying, or in a child between its fork and its exec.
        var address = IPAddress.TryParse(options.BindAddress, out var bind) ? bind : IPAddress.Loopback;
        await PortWait.UntilFreeAsync(new IPEndPoint(address, options.Port ?? options.UsualPort), cancel).ConfigureAwait(false);
        return true;
    }

    [LoggerMessage(171, LogLevel.Warning, "another node is using the data directory {Path}; waiting up to {Seconds} s for it to stop")]
    static partial void LogWaiting(ILogger logger, string path, double seconds);
}
