using Gossip.Core.Tables.Instances;

namespace Gossip.Node.Instances;

/// <summary>Decides whether a draining run still takes a request.</summary>
enum RequestKind : byte
{
    /// <summary>It waits for the next run.</summary>
    New,

    /// <summary>Its sender holds up the drain for it, so it must not wait for the next run.</summary>
    Counted,

    /// <summary>A request to an instance makes this call. It is taken if that request began before the drain.</summary>
    Nested,

    /// <summary>It comes from a host with another draining run, whose request may be what makes it.</summary>
    PerhapsNested,
}

/// <summary>A request on the host of its instance. The run that it has entered waits for it before it stops.</summary>
sealed class InstanceRequest(LocalInstances instances)
{
    static readonly AsyncLocal<InstanceRequest?> current = new();

    PendingCount? unanswered, unfinished;
    TimeSpan startedAt;
    bool isAwaited;

    /// <summary>The request that the calling code serves.</summary>
    public static InstanceRequest? Current { get => current.Value; set => current.Value = value; }

    public InstanceRun? Run { get; private set; }

    /// <summary>Since the first request of its chain of calls began. Null unless a drain would wait for it.</summary>
    public TimeSpan? Age => isAwaited ? instances.Now - startedAt : null;

    /// <summary>WebSockets and event streams end with the run, which therefore does not wait for them.</summary>
    public static bool IsEndless(bool isWebSocket, string? contentType) =>
        isWebSocket || contentType?.StartsWith("text/event-stream", StringComparison.OrdinalIgnoreCase) == true;

    /// <param name="age">Of the request that has made this one.</param>
    public bool TryEnter(InstanceId id, RequestKind kind, TimeSpan age = default)
    {
        var start = instances.Now - age;
        if (instances.Find(id) is not { } run || !run.TryAccept(kind, ref start)) return false;
        Leave();
        Run = run;
        startedAt = start;
        isAwaited = true;
        unanswered = run.Unanswered;
        // The sender of a counted request waits for its body.
        unfinished = kind == RequestKind.New ? run.Unfinished : null;
        unfinished?.Increment();
        return true;
    }

    public void OnResponse(bool isEndless)
    {
        Interlocked.Exchange(ref unanswered, null)?.Decrement();
        if (!isEndless) return;
        isAwaited = false;
        Interlocked.Exchange(ref unfinished, null)?.Decrement();
    }

    public void Leave()
    {
        OnResponse(isEndless: true);
        Run?.OnHandlerEnded();
        Run = null;
    }
}
