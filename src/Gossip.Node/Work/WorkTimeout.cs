using Microsoft.Extensions.Logging;

namespace Gossip.Node.Work;

/// <summary>The run took longer than its Timeout. Unlike any other exception, it is a failure also during a shutdown.</summary>
sealed class WorkTimeoutException(string message, Exception? inner) : TimeoutException(message, inner);

/// <summary>Limits how long a run of the app's code takes.</summary>
static partial class WorkTimeout
{
    /// <summary>How long code may take to obey its token. A thread cannot be killed, so it is then left to itself.</summary>
    static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    /// <summary>A timer takes at most 49 days.</summary>
    static readonly TimeSpan Max = TimeSpan.FromDays(45);

    /// <summary>Null if the option is valid.</summary>
    public static string? Error(TimeSpan? timeout) => timeout != Timeout.InfiniteTimeSpan && (timeout <= TimeSpan.Zero || timeout > Max)
        ? $"Timeout: {timeout} must be positive and at most {Max.Days} days, or null for none"
        : null;

    /// <exception cref="WorkTimeoutException">Also if the code returned after its time: it may have stopped halfway.</exception>
    public static async Task RunAsync(WorkRun run, Func<CancellationToken, Task> code, HostApp app, CancellationToken stop)
    {
        var timeout = run.Timeout!.Value;
        var hasTimedOut = false;
        var limited = new CancellationTokenSource(); // Not disposed: abandoned code may still use its token.
        using var link = stop.UnsafeRegister(_ => limited.Cancel(), null);
        using var timer = app.Time.CreateTimer(_ =>
        {
            Volatile.Write(ref hasTimedOut, !stop.IsCancellationRequested);
            app.Cancel(limited);
        }, null, timeout, Timeout.InfiniteTimeSpan);

        // Its own task, so that even code which blocks its thread can be abandoned.
        var running = Task.Run(() => code(limited.Token), CancellationToken.None);
        await running.WaitAsync(timeout + Grace, app.Time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (running.IsCompleted && !Volatile.Read(ref hasTimedOut))
        {
            await running;
            return;
        }
        app.Cancel(limited); // After a pause of the process, both timers fire at once, in any order.
        if (!running.IsCompleted && run.MustNotOverlap)
        {
            LogAwaited(run.Logger, run.ToString(), Grace.TotalSeconds);
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        if (!running.IsCompleted) LogAbandoned(run.Logger, run.ToString(), Grace.TotalSeconds);
        throw new WorkTimeoutException(
            $"{run.KindName} {run.Name} timed out after {timeout}. Raise its Timeout if it needs longer",
            running.Exception?.InnerException);
    }

    [LoggerMessage(111, LogLevel.Error,
        "{Work} still runs {Seconds} s after its timeout, and is abandoned. It may overlap with its next run: make it obey its token")]
    static partial void LogAbandoned(ILogger logger, string work, double seconds);

    [LoggerMessage(119, LogLevel.Error,
        "{Work} still runs {Seconds} s after its timeout. Runs that must not overlap with it wait until it returns or this host restarts")]
    static partial void LogAwaited(ILogger logger, string work, double seconds);
}
