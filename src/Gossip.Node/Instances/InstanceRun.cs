using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Gossip.Core.Instances;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Instances;
using Gossip.Node.Features;

namespace Gossip.Node.Instances;

/// <summary>One run of an instance on this host, as its requests see it. Thread-safe.</summary>
/// <param name="hurry">The host has no more time for drains.</param>
[SuppressMessage("Design", "CA1001", Justification = "Requests may use the token after the run's end.")]
sealed class InstanceRun(InstanceId id, SlotKey slot, TimeSpan drainTimeout, FeatureContext context, CancellationToken hurry)
{
    /// <summary>For an endpoint to close a stream that the run's code has completed.</summary>
    static readonly TimeSpan AbortDelay = TimeSpan.FromSeconds(1);

    /// <summary>A request's age leaves out the time that its calls have spent on the network.</summary>
    static readonly TimeSpan AgeMargin = TimeSpan.FromSeconds(1);

    readonly Lock gate = new();
    readonly PendingCount handlers = new();
    CancellationTokenSource? abort;
    CancellationToken stop;
    Task? drain;
    TimeSpan drainingSince;
    bool isClosed, hasEnded;

    public InstanceId Id => id;
    public SlotKey Slot => slot;
    public bool IsDraining => drain is not null;
    public bool IsOver => Volatile.Read(ref hasEnded) || stop.IsCancellationRequested;

    /// <summary>The requests that wait for their response's headers.</summary>
    public PendingCount Unanswered { get; } = new();

    /// <summary>The requests whose response will end, and has not yet.</summary>
    public PendingCount Unfinished { get; } = new();

    TimeSpan Now => context.App.Time.GetElapsedTime(0);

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

    /// <summary>Counts a request as unanswered, and its handler until <see cref="OnHandlerEnded"/>.</summary>
    /// <param name="startedAt">
    /// When its chain of calls began. No accepted request counts as later than the drain. So of two runs, the one that began to drain last
    /// takes all calls from the other, and they cannot wait for each other.
    /// </param>
    public bool TryAccept(RequestKind kind, ref TimeSpan startedAt)
    {
        lock (gate)
        {
            if (isClosed || stop.IsCancellationRequested) return false;
            if (IsDraining && !TakesWhileDraining(kind, startedAt)) return false;
            if (IsDraining && startedAt > drainingSince) startedAt = drainingSince;
            abort ??= new CancellationTokenSource(Timeout.InfiniteTimeSpan, context.App.Time);
            Unanswered.Increment();
            handlers.Increment();
            return true;
        }
    }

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
            hasEnded = true;
            abort?.CancelAfter(AbortDelay);
        }
    }

    bool TakesWhileDraining(RequestKind kind, TimeSpan startedAt) => kind switch
    {
        RequestKind.Counted => true,
        RequestKind.Nested => startedAt <= drainingSince + AgeMargin,
        // Such calls may never stop coming, and those that are taken need time to finish.
        RequestKind.PerhapsNested => Now < drainingSince + drainTimeout / 2,
        _ => false,
    };

    Task DrainAsync(bool asksCallers)
    {
        lock (gate)
        {
            isClosed |= Context is null;
            if (!IsDraining) drainingSince = Now;
            return drain ??= isClosed ? Task.CompletedTask : context.App.Run(() => WaitForRequestsAsync(asksCallers));
        }
    }

    async Task WaitForRequestsAsync(bool asksCallers)
    {
        using var timeout = context.App.Timeout(drainTimeout, hurry);
        var callers = asksCallers ? context.Loop.AskAsync(new DrainInstance(id, drainTimeout), timeout.Token) : Task.CompletedTask;
        await callers.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (gate) isClosed |= !asksCallers;
        await WaitAsync(Unanswered.WaitForZeroAsync());
        await WaitAsync(Unfinished.WaitForZeroAsync().WaitAsync(InstanceRoute.MaxStreamDrain, context.App.Time));

        // Calls from other instances' requests may have come in meanwhile.
        while (!TryClose(isOutOfTime: timeout.Token.IsCancellationRequested)) await WaitAsync(Unanswered.WaitForZeroAsync());

        ConfiguredTaskAwaitable WaitAsync(Task task) =>
            task.WaitAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    bool TryClose(bool isOutOfTime)
    {
        lock (gate) return isClosed |= isOutOfTime || Unanswered.WaitForZeroAsync().IsCompleted;
    }
}
