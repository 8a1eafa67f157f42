using Gossip.Core.Queues;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Queues;

/// <summary>Finds a <see cref="QueueOptions.Priority"/> that has no effect, because the queues do not compete for anything.</summary>
static partial class QueuePriorities
{
    public static IEnumerable<string> Errors(IReadOnlyDictionary<string, QueueHandler> queues, int? maxConcurrentJobs) =>
        from queue in queues
        where maxConcurrentJobs is null && queue.Value.Options.Priority != 0 && !CompetesForResources(queue.Value.Options, queues)
        select $"Queues: {queue.Key}: Priority decides which queue gets a free slot of this host, but the slots are not limited. "
            + "Set MaxConcurrentJobs";

    /// <summary>These are no errors, because the limit and the handlers often differ between the hosts of one app.</summary>
    public static void Warn(IReadOnlyDictionary<string, QueueHandler> queues, int? maxConcurrentJobs, ILogger logger)
    {
        QueueOptions[] all = [.. queues.Values.Select(queue => queue.Options)];
        if (Array.TrueForAll(all, queue => queue.Priority == 0)) return;
        var concurrency = all.Sum(queue => queue.Concurrency);
        if (Array.TrueForAll(all, queue => queue.Priority == all[0].Priority)) LogAllEqual(logger);
        else if (maxConcurrentJobs >= concurrency && !Array.Exists(all, queue => CompetesForResources(queue, queues)))
            LogEnoughSlots(logger, maxConcurrentJobs.Value, concurrency);
    }

    static bool CompetesForResources(QueueOptions queue, IReadOnlyDictionary<string, QueueHandler> queues) => queue.Cost != RunCost.OneRun
        && queues.Values.Any(other => other.Options.Cost != RunCost.OneRun && other.Options.Priority != queue.Priority);

    [LoggerMessage(131, LogLevel.Warning, "Priority has no effect on this host, because all its queues have the same. "
        + "To order the jobs within a queue, set EnqueueOptions.Priority")]
    static partial void LogAllEqual(ILogger logger);

    [LoggerMessage(132, LogLevel.Warning, "Priority has no effect on this host, because MaxConcurrentJobs ({Max}) has room for the "
        + "Concurrency of all its queues ({Concurrency}). Lower the former, or raise the latter")]
    static partial void LogEnoughSlots(ILogger logger, int max, int concurrency);
}
