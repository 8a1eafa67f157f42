using System.Globalization;
using System.Text;
using Gossip.Core.Queues;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Stores headers and uniqueness in the columns that a table of release 0.4.0 has. They go before the trace context. The priority of such
/// a row is moved out of its range, so that a relay of that release rejects the row instead of enqueuing the job without them.
/// </summary>
/// <param name="Headers">Serialized; empty for none.</param>
/// <param name="IdempotencyKey">Random with <see cref="EnqueueOptions.UniqueWhileActive"/>, and otherwise 0.</param>
sealed record RowOptions(int Priority, string Trace, byte[] Headers, ulong IdempotencyKey)
{
    const int PriorityOffset = 1_000_000;

    public void WriteTo(OutboxJob job)
    {
        var isPlain = Headers.Length == 0 && IdempotencyKey == 0;
        job.Priority = isPlain ? Priority : Priority + PriorityOffset;
        job.Trace = isPlain
            ? Trace
            : string.Create(CultureInfo.InvariantCulture, $"{IdempotencyKey}\n{Encoding.UTF8.GetString(Headers)}\n{Trace}");
    }

    /// <exception cref="ArgumentException">The row was edited.</exception>
    public static RowOptions Of(OutboxJob job)
    {
        var hasOffset = job.Priority >= PriorityOffset - QueueLimits.MaxPriority;
        if (job.Trace?.Split('\n', 3) is [var number, var headers, var trace]
            && ulong.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var key))
            return new RowOptions(hasOffset ? job.Priority - PriorityOffset : job.Priority, trace, Encoding.UTF8.GetBytes(headers), key);
        return hasOffset
            ? throw new ArgumentException("The column Trace has lost the job's headers. Delete the row, and enqueue it again", nameof(job))
            : new RowOptions(job.Priority, job.Trace ?? "", [], 0);
    }
}
