namespace Gossip.Core.Queues;

/// <summary>The bounds on what queues accept, keep and send.</summary>
static class QueueLimits
{
    /// <summary>A serialized item, or result.</summary>
    public const int BodyBytes = 256 << 10;

    /// <summary>The names and values of a job's headers. They also count towards <see cref="BodyBytes"/>.</summary>
    public const int HeaderBytes = 8 << 10;

    public const int IdBytes = 200, NameBytes = 200, ErrorBytes = 2000;

    /// <summary>A W3C traceparent of 55, a space, and a tracestate of 512.</summary>
    public const int TraceBytes = 568;

    /// <summary>Items of one queue that wait, run or are dead letters.</summary>
    public const int DefaultBacklog = 100_000, MaxBacklog = 10_000_000;

    /// <summary>The kept results and payloads of one queue. Also its backlog, where a home must keep that in memory.</summary>
    public const long QueueBytes = 64 << 20;

    /// <summary>The backlogs in the memory of one host. A snapshot of the store is built in one buffer.</summary>
    public const long HostBytes = 256 << 20;

    /// <summary>Finished items of one queue whose id and result are kept.</summary>
    public const int Finished = 100_000;

    public const int MaxConcurrency = 1024;

    /// <summary>The history of one item or schedule.</summary>
    public const int KeptRuns = 10, KeptErrorBytes = 500;

    /// <summary>An exception with its causes and stack traces: of an item's last failure, and of each earlier one.</summary>
    public const int ExceptionBytes = 8000, KeptExceptionBytes = 1000;

    public const int TraceIdBytes = 32;

    /// <summary>In both directions. Each step counts as 2^44 ms of age, and the sum must fit a long.</summary>
    public const int MaxPriority = 100_000;

    /// <summary>The jobs that one item waits for. At 290 bytes each, they fit a batch beside its payload.</summary>
    public const int MaxParents = 1000;

    /// <summary>An item whose runs were cut short this often is a dead letter: it may be what crashes the hosts.</summary>
    public const int MaxInterruptions = 10;

    /// <summary>With 80 KiB of ranges or lists beside it, a batch fits a frame of 1,152 KiB.</summary>
    public const int BatchBytes = 768 << 10;

    /// <summary>Elements of any list in a message.</summary>
    public const int BatchCount = 4096;

    /// <summary>Removes as many elements as one message carries.</summary>
    public static T[] TakeBatch<T>(Queue<T> from, Func<T, int> size, int maxBytes = BatchBytes)
    {
        var batch = new List<T>(Math.Min(from.Count, BatchCount));
        for (var bytes = 0; batch.Count < BatchCount && from.TryPeek(out var next);)
        {
            bytes += size(next);
            if (bytes > maxBytes && batch.Count > 0) break;
            batch.Add(from.Dequeue());
        }
        return [.. batch];
    }
}
