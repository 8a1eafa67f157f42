using Microsoft.Extensions.Logging;

namespace Gossip.Node;

/// <summary>
/// Cancels tokens without the thread pool, which the host app may have blocked. A callback may block too, so one free thread always
/// exists while tokens wait. No thread stays when there is nothing to do.
/// </summary>
sealed partial class TokenCanceller(ILogger logger)
{
    readonly Queue<CancellationTokenSource> waiting = [];
    int freeThreads;

    public void Cancel(CancellationTokenSource source)
    {
        lock (waiting)
        {
            waiting.Enqueue(source);
            EnsureFreeThread();
        }
    }

    void EnsureFreeThread()
    {
        if (freeThreads > 0 || waiting.Count == 0) return;
        new Thread(Drain) { IsBackground = true, Name = "gossip cancel" }.UnsafeStart();
        freeThreads++;
    }

    void Drain()
    {
        while (true)
        {
            CancellationTokenSource? source;
            lock (waiting)
            {
                freeThreads--;
                if (!waiting.TryDequeue(out source)) return;
                EnsureFreeThread();
            }
            try
            {
                source.Cancel();
            }
            catch (AggregateException error)
            {
                LogCallbackFailed(logger, error);
            }
            catch (Exception error) // Unhandled on this thread, it would end the process.
            {
                LogCancelFailed(logger, error);
            }
            lock (waiting) freeThreads++;
        }
    }

    [LoggerMessage(170, LogLevel.Error, "a callback that the app registered on a cancellation token failed")]
    static partial void LogCallbackFailed(ILogger logger, Exception error);

    [LoggerMessage(172, LogLevel.Warning, "a cancellation token could not be cancelled")]
    static partial void LogCancelFailed(ILogger logger, Exception error);
}
