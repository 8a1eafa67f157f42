using System.Diagnostics.Metrics;
using System.Text;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Node.Queues;
using Microsoft.Extensions.Logging;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Enqueues rows, and then deletes them. Hosts need no lock for this: the queue ignores an id that it knows, and each host enqueues a row
/// only after the earlier ones of its key are in the queue.
/// </summary>
sealed partial class JobMover(OutboxTable table, OutboxHealth health, GossipNode node, Meter meter, ILogger logger)
{
    /// <param name="Error">Null if the job is in its queue.</param>
    sealed record Outcome(OutboxJob Job, Exception? Error);

    readonly GossipQueues queues = new(node);
    readonly Counter<long> failures = meter.CreateCounter<long>("gossip.outbox.failures", "{attempt}", "rows that a queue did not accept");

    /// <returns>False if the queue accepts no more for now.</returns>
    public async Task<bool> MoveAsync(string queue, CancellationToken stop)
    {
        List<(long Sequence, string? Key)> skipped = [];
        string? firstError = null;
        while (true)
        {
            var batch = await table.OldestAsync(queue, skipped, stop);
            var chains = batch.GroupBy(job => (object?)job.Key ?? job).Select(chain => EnqueueInOrderAsync(chain, stop));
            var outcomes = (await Task.WhenAll(chains)).SelectMany(chain => chain).ToList();
            List<long> moved = [.. outcomes.Where(outcome => outcome.Error is null).Select(outcome => outcome.Job.Sequence)];
            if (moved.Count > 0) await table.DeleteAsync(moved, stop);

            var failed = outcomes.FindAll(outcome => outcome.Error is not null);
            firstError ??= failed.FirstOrDefault()?.Error!.Message;
            health.OnMoved(queue, firstError);
            await ReportAsync(queue, failed, stop);
            if (failed.Any(outcome => outcome.Error is not (ArgumentException or QueueException { Error: QueueError.TooLarge })))
                return false;
            if (batch.Count < OutboxTable.BatchSize) return true;
            skipped.AddRange(failed.Select(outcome => (outcome.Job.Sequence, outcome.Job.Key)));
        }
    }

    /// <summary>Stops at the first failure.</summary>
    async Task<List<Outcome>> EnqueueInOrderAsync(IEnumerable<OutboxJob> jobs, CancellationToken stop)
    {
        List<Outcome> outcomes = [];
        foreach (var job in jobs)
        {
            try
            {
                await EnqueueAsync(job, stop);
                outcomes.Add(new Outcome(job, null));
            }
            catch (Exception error) when (!stop.IsCancellationRequested)
            {
                outcomes.Add(new Outcome(job, error));
                break;
            }
        }
        return outcomes;
    }

    Task<IGossipJob> EnqueueAsync(OutboxJob job, CancellationToken stop)
    {
        var stored = RowOptions.Of(job);
        var options = new EnqueueOptions
        {
            Id = job.JobId,
            UniqueWhileActive = stored.IdempotencyKey != 0,
            Name = stored.Name,
            Key = job.Key,
            Priority = stored.Priority,
            Delay = job.DueAt - node.ClusterTime.GetUtcNow() is { Ticks: > 0 } left ? left : TimeSpan.Zero,
        };
        var trace = Encoding.UTF8.GetByteCount(stored.Trace) <= QueueLimits.TraceBytes ? stored.Trace : "";
        var body = JobEnvelope.Wrap(stored.Headers, Encoding.UTF8.GetBytes(job.Json));
        return queues.EnqueueJsonAsync(job.Queue, body, options, new EnqueueOrigin(trace, stored.IdempotencyKey), stop);
    }

    /// <summary>Counts every failure, but logs and stores only those that are new.</summary>
    async Task ReportAsync(string queue, List<Outcome> failed, CancellationToken stop)
    {
        if (failed.Count > 0) failures.Add(failed.Count, new KeyValuePair<string, object?>("name", queue));
        var changed = failed.Where(outcome => outcome.Error!.Message != outcome.Job.Error);
        foreach (var rows in changed.GroupBy(outcome => outcome.Error!.Message, outcome => outcome.Job.Sequence))
        {
            LogRejected(logger, rows.Count(), queue, rows.First(), ShownText.Of(rows.Key));
            await table.SetErrorAsync([.. rows], rows.Key, stop);
        }
    }

    [LoggerMessage(2, LogLevel.Warning, "{Count} jobs for {Queue} stay in the outbox, from row {Sequence}, and will be retried: {Reason}")]
    static partial void LogRejected(ILogger logger, int count, string queue, long sequence, string reason);
}
