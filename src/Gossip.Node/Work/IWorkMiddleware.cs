using Gossip.Node.Queues;
using Microsoft.Extensions.Logging;

namespace Gossip;

/// <summary>Code around every run of the app's work. An instance is created for each run, in the run's scope.</summary>
public interface IWorkMiddleware
{
    /// <summary>What it throws counts as thrown by the work. If it returns, the run has succeeded.</summary>
    /// <param name="run">Runs the remaining middleware and the work.</param>
    /// <param name="stop">The token that the work gets.</param>
    Task InvokeAsync(WorkContext work, Func<Task> run, CancellationToken stop);
}

/// <summary>The ways in which Gossip runs an app's code.</summary>
public enum WorkKind
{
    /// <summary>An item of a queue.</summary>
    Queue,

    /// <summary>A tick of a schedule.</summary>
    Schedule,

    /// <summary>A singleton.</summary>
    Singleton,

    /// <summary>One shard of a set.</summary>
    Shard,

    /// <summary>A replica of an in-process workload.</summary>
    Workload,

    /// <summary>An instance. Its id is its key.</summary>
    Instance,
}

/// <summary>What middleware knows of one run. Tests may create their own.</summary>
public sealed record WorkContext
{
    /// <summary>The kind of work.</summary>
    public required WorkKind Kind { get; init; }

    /// <summary>The name that it was declared with.</summary>
    public required string Name { get; init; }

    /// <summary>The id of the item or tick, the name of the singleton or pod, or <c>NAME/INDEX</c> for a shard.</summary>
    public required string Id { get; init; }

    /// <summary>From 1. For a singleton, shard or replica, it counts the starts since the work came to this host.</summary>
    public int Attempt { get; init; } = 1;

    /// <summary>The headers of a job. Empty for other kinds of work.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = JobHeaders.None;

    /// <summary>The host's name in the cluster.</summary>
    public required string Node { get; init; }

    /// <summary>The scope of the app's services that the work gets too.</summary>
    public required IServiceProvider Services { get; init; }

    /// <summary>The work's logger.</summary>
    public required ILogger Logger { get; init; }
}
