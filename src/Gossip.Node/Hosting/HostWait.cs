using Microsoft.Extensions.Logging;

namespace Gossip.Node;

/// <summary>
/// Holds calls until the host starts. A call cannot tell whether the code that would start the host awaits it, so it warns instead of
/// failing. Thread-safe.
/// </summary>
sealed partial class HostWait(HostApp app)
{
    static readonly TimeSpan WarnAfter = TimeSpan.FromSeconds(3);

    int warnings;

    public async Task RunAsync(Task hostStarts, CancellationToken cancel)
    {
        if (hostStarts.IsCompleted) return;
        LogWaiting(app.Logger);
        try
        {
            await hostStarts.WaitAsync(WarnAfter, app.Time, cancel).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            if (Interlocked.Increment(ref warnings) == 1) LogStillWaiting(app.Logger);
            await hostStarts.WaitAsync(cancel).ConfigureAwait(false);
        }
    }

    [LoggerMessage(34, LogLevel.Information, "a call to Gossip waits until the host is started")]
    static partial void LogWaiting(ILogger logger);

    [LoggerMessage(36, LogLevel.Warning, "a call to Gossip is still waiting for the host to start. If it is awaited before Run, "
        + "it never returns: move it after StartAsync, or into a hosted service")]
    static partial void LogStillWaiting(ILogger logger);
}
