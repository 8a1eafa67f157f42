using System.Diagnostics;
using System.Net;
using Gossip.Node.Store;
using Microsoft.Extensions.Logging;

namespace Gossip.Node;

/// <summary>Waits for the old process of an overlapped restart to release its data directory.</summary>
sealed partial class FolderWait(GossipOptions options, ILogger logger)
{
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    readonly TaskCompletionSource<string> lasts = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// Completes with the directory when the old process seems not to be stopping. A server such as IIS stops it only after the new app
    /// responds.
    /// </summary>
    public Task<string> Lasts => lasts.Task;

    /// <summary>Call it before binding ports, which the old process has too.</summary>
    /// <returns>Whether the directory was in use.</returns>
    /// <exception cref="StoreFault">It is still in use after the timeout.</exception>
    public Task<bool> UntilFreeAsync(string? path, CancellationToken cancel) => UntilFreeAsync(path, options.DataFolderTimeout, cancel);

    /// <summary>For a process that may instead be a second host of the machine, which then starts beside the first.</summary>
    public async Task UntilReplacedAsync(string path, CancellationToken cancel)
    {
        try
        {
            await UntilFreeAsync(path, options.DataFolderTimeout / 5, cancel).ConfigureAwait(false);
        }
        catch (StoreFault)
        {
            // The other process stays.
        }
    }

    async Task<bool> UntilFreeAsync(string? path, TimeSpan timeout, CancellationToken cancel)
    {
        if (path is null || FolderLock.Conflict(path) is null) return false;
        LogWaiting(logger, path, timeout.TotalSeconds);
        var started = Stopwatch.GetTimestamp();
        while (FolderLock.Conflict(path) is { } conflict)
        {
            var waited = Stopwatch.GetElapsedTime(started);
            if (waited >= timeout) throw conflict;
            if (waited >= options.StartWithoutFolderAfter) lasts.TrySetResult(path);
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
