using System.Diagnostics.CodeAnalysis;
using Gossip.Core.Instances;
using Gossip.Core.Tables.Instances;
using Gossip.Node.Features;

namespace Gossip.Node.Instances;

/// <summary>One run of an instance on this host, as its requests see it. Thread-safe.</summary>
/// <param name="hurry">The host has no more time for drains.</param>
[SuppressMessage("Design", "CA1001", Justification = "Requests may use the token after the run's end.")]
sealed class InstanceRun(InstanceId id, TimeSpan drainTimeout, FeatureContext context, CancellationToken hurry)
{
    /// <summary>For an endpoint to close a stream that the run's code has completed.</summary>
    static readonly TimeSpan AbortDelay = TimeSpan.FromSeconds(1);

    readonly Lock gate = new();
    readonly PendingCount unanswered = new(), handlers = new();
    CancellationTokenSource? abort;
    CancellationToken stop;
    Task? drain;
    bool isClosed;

    public InstanceId Id => id;

    /// <summary>Null until it is ready.</summary>
    public InstanceContext? Context { get; private set; }

    /// <summary>After <see cref="TryAccept"/>: cancelled when the run is over, and its requests must end too.</summary>
    public CancellationToken Aborted => abort!.Token;

    public bool TryOpen(InstanceContext instance, CancellationToken token)
    {
        lock (gate)
        {
            if (isClosed || Context is not null) return false;
            Context = instance;
            stop = token;
            return true;
        }
    }

    /// <summary>Counts a request until <see cref="OnResponded"/>. Its caller counts it too, but may give up or die.</summary>
    public bool TryAccept()
    {
        lock (gate)
        {
            if (isClosed || stop.IsCancellationRequested) return false;
            abort ??= new CancellationTokenSource(Timeout.InfiniteTimeSpan, context.App.Time);
            unanswered.Increment();
            handlers.Increment();
            return true;
        }
    }

    public void OnResponded() => unanswered.Decrement();

    /// <summary>Follows <see cref="OnResponded"/>, which is much earlier for a stream.</summary>
    public void OnHandlerEnded() => handlers.Decrement();

    public Task WaitForHandlersAsync() => handlers.WaitForZeroAsync();

    /// <summary>Its pod is stopping. Waits for the requests of all hosts, also those that are still on their way.</summary>
    public Task DrainAsync() => DrainAsync(asksCallers: true);

    /// <summary>Its code has returned. Callers still take it for ready, so only the accepted requests can be waited for.</summary>
    public Task FinishAsync() => DrainAsync(asksCallers: false);

    public void End()
    {
        lock (gate)
        {
            isClosed = true;
            abort?.CancelAfter(AbortDelay);
        }
    }

    Task DrainAsync(bool asksCallers)
    {
        lock (gate)
        {
            isClosed |= Context is null;
            return drain ??= isClosed ? Task.CompletedTask : context.App.Run(() => WaitForRequestsAsync(asksCallers));
        }
    }

    async Task WaitForRequestsAsync(bool asksCallers)
    {
        using var timeout = context.App.Timeout(drainTimeout, hurry);
        var callers = asksCallers ? context.Loop.AskAsync(new DrainInstance(id, drainTimeout), timeout.Token) : Task.CompletedTask;
        await callers.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (gate) isClosed = true;
        await unanswered.WaitForZeroAsync().WaitAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
