using Gossip.Node.Queues;
using Microsoft.Extensions.Logging;

namespace Gossip;

/// <summary>Runs the jobs of a queue that have no argument. An instance is created for each run, in a scope that ends with it.</summary>
public interface IQueueHandler
{
    /// <inheritdoc cref="IQueueHandler{TItem}.HandleAsync"/>
    Task HandleAsync(QueueContext context, CancellationToken stop);
}

/// <summary>Handles the items of a queue. An instance is created for each run, in a scope that ends with the run.</summary>
public interface IQueueHandler<in TItem>
{
    /// <summary>An exception counts as a failed attempt.</summary>
    /// <param name="stop">
    /// Cancelled when the item is cancelled, or the host shuts down. To give up the item, throw: a return counts as a success.
    /// </param>
    Task HandleAsync(TItem item, QueueContext context, CancellationToken stop);
}

/// <summary>Handles the items of a queue, and returns a result for each.</summary>
public interface IQueueHandler<in TItem, TResult>
{
    /// <inheritdoc cref="IQueueHandler{TItem}.HandleAsync"/>
    Task<TResult> HandleAsync(TItem item, QueueContext context, CancellationToken stop);
}

/// <summary>What one run of an item is given. Tests may create their own.</summary>
public sealed record QueueContext
{
    /// <summary>The queue's name.</summary>
    public required string Queue { get; init; }

    /// <summary>The item's id. It is the same in every run, so a handler can use it to be idempotent.</summary>
    public required string Id { get; init; }

    /// <summary>1 plus the number of failed attempts. A run that a crash or shutdown interrupted does not count.</summary>
    public required int Attempt { get; init; }

    /// <summary>The host's name in the cluster.</summary>
    public required string Node { get; init; }

    /// <summary>A scope of the app's services, which ends with the run.</summary>
    public required IServiceProvider Services { get; init; }

    /// <summary>Of the category <c>Gossip.Queue.NAME</c>.</summary>
    public required ILogger Logger { get; init; }

    /// <summary>From <see cref="EnqueueOptions.Headers"/> and the enqueue hooks. They are the same in every run.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = JobHeaders.None;

    internal ProgressReporter? Reporter { get; init; }

    /// <summary>Sets <see cref="JobInfo.Progress"/>. It returns at once, and other hosts see the latest report within a second.</summary>
    /// <param name="percent">Clamped to the range from 0 to 100.</param>
    /// <param name="message">Cut to 500 bytes.</param>
    public void ReportProgress(int percent, string? message = null) =>
        Reporter?.Report(new JobProgress(Math.Clamp(percent, 0, 100), message));
}
