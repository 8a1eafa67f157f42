using System.Globalization;
using System.Text;
using Gossip.Core.Queues;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Stores headers, uniqueness and a name in the columns that a table of release 0.4.0 has. They go before the trace context. The priority
/// of such a row is moved out of its range, so that the relay of an earlier release rejects the row instead of enqueuing it without them.
/// </summary>
/// <param name="Headers">Serialized; empty for none.</param>
/// <param name="IdempotencyKey">Random with <see cref="EnqueueOptions.UniqueWhileActive"/>, and otherwise 0.</param>
sealed record RowOptions(int Priority, string Trace, byte[] Headers, ulong IdempotencyKey)
{
    /// <summary>Release 0.5.0 knows only the first.</summary>
    const int PriorityOffset = 1_000_000, NamedOffset = 2 * PriorityOffset;

    public string? Name { get; init; }

    public void WriteTo(OutboxJob job)
    {
        var isPlain = Headers.Length == 0 && IdempotencyKey == 0 && Name is null;
        job.Priority = Priority + (isPlain ? 0 : Name is null ? PriorityOffset : NamedOffset);
        var nameLine = Name is null ? "" : $"{Uri.EscapeDataString(Name)}\n";
        job.Trace = isPlain
            ? Trace
            : string.Create(CultureInfo.InvariantCulture, $"{IdempotencyKey}\n{Encoding.UTF8.GetString(Headers)}\n{nameLine}{Trace}");
    }

    /// <exception cref="ArgumentException">The row was edited.</exception>
    public static RowOptions Of(OutboxJob job)
    {
        var hasOffset = job.Priority >= PriorityOffset - QueueLimits.MaxPriority;
        if (job.Trace?.Split('\n', 3) is [var number, var headers, var trace]
            && ulong.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var key))
        {
            var stored = new RowOptions(job.Priority - (hasOffset ? PriorityOffset : 0), trace, Encoding.UTF8.GetBytes(headers), key);
            var isNamed = job.Priority >= NamedOffset - QueueLimits.MaxPriority;
            if (!isNamed) return stored;
            if (trace.Split('\n', 2) is [var name, var rest])
                return stored with { Priority = job.Priority - NamedOffset, Trace = rest, Name = Uri.UnescapeDataString(name) };
        }
        return hasOffset
            ? throw new ArgumentException("The column Trace has lost the job's headers. Delete the row, and enqueue it again", nameof(job))
            : new RowOptions(job.Priority, job.Trace ?? "", [], 0);
    }
}
