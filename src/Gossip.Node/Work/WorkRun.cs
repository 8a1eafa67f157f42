using System.Collections;
using System.Diagnostics;
using Gossip.Core.Primitives;
using Gossip.Node.Queues;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Work;

enum WorkOutcome { Returned, Interrupted, Postponed, Failed }

/// <param name="Error">What the code threw. Null if it returned, or only obeyed its token.</param>
readonly record struct WorkResult(WorkOutcome Outcome, Exception? Error = null);

/// <summary>One run of the app's code, as <see cref="WorkRunner"/> takes it. It is also the state of the run's logging scope.</summary>
sealed record WorkRun(WorkKind Kind, string Name, string Id, int Attempt, ILogger Logger) : IEnumerable<KeyValuePair<string, object?>>
{
    static readonly string[] KindNames = [.. Enum.GetNames<WorkKind>().Select(name => name.ToLowerInvariant())];

    /// <summary>Given the run's service scope and token.</summary>
    public required Func<IServiceProvider, CancellationToken, Task> Code { get; init; }

    /// <summary>Called within the run's logging scope and span.</summary>
    public required Action<WorkResult> LogEnd { get; init; }

    public required TimeSpan? Timeout { get; init; }

    /// <summary>Code that ignores its timeout is not abandoned, because the next run would start beside it.</summary>
    public bool MustNotOverlap { get; init; }

    /// <summary>Of a shard or a replica.</summary>
    public int Index { get; init; }

    /// <summary>Names the shard or replica whose crashes count together, on whichever host it runs.</summary>
    public string? Part { get; init; }

    /// <summary>False for an instance's first placement, so most starts cost no record. A crash then shows as its second.</summary>
    public bool CountsCrashes { get; init; } = true;

    /// <summary>Whether it is a tick whose attempts the voters count.</summary>
    public bool IsRecorded { get; init; }

    /// <summary>When a recorded tick was due, if its schedule allows overlap.</summary>
    public long OverlappingTick { get; init; }

    /// <summary>Of a job.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = JobHeaders.None;

    public ActivityContext Parent { get; init; }

    /// <summary>While it is true, an exception is an interruption even though the token is not cancelled yet.</summary>
    public Func<bool>? IsStopping { get; init; }

    public string KindName => NameOf(Kind);

    public static string NameOf(WorkKind kind) => KindNames[(int)kind];

    public IEnumerator<KeyValuePair<string, object?>> GetEnumerator()
    {
        yield return new("WorkKind", KindName);
        yield return new("WorkName", Name);
        yield return new("WorkId", ShownText.Of(Id));
        yield return new("WorkAttempt", Attempt);
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public override string ToString() => $"{KindName} {Name} ({ShownText.Of(Id)}, attempt {Attempt})";
}
