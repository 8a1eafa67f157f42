using System.Text;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Node.Queues;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>Checks a job as its queue would, and writes it to the outbox.</summary>
sealed class GossipOutbox(GossipNode node, IEnumerable<OutboxSource> sources) : IGossipOutbox
{
    readonly ItemWriter items = new(node);
    readonly EnqueueHooks hooks = new(node);

    DateTimeOffset Now => (node.Current is null ? node.App.Time : node.ClusterTime).GetUtcNow();

    public async Task<string> EnqueueAsync<TItem>(
        DbContext context, string queue, TItem item, EnqueueOptions? options = null, CancellationToken cancel = default)
    {
        cancel.ThrowIfCancellationRequested();
        var job = CreateJob(queue, await items.WriteAsync(queue, item, cancel).ConfigureAwait(false), options ?? new());
        var commits = SourceOf(context).Commits;
        commits.Watch(context);
        if (TryTrack(context, job)) return job.JobId;
        var insert = InsertStatement.Of(context, job);
        await context.Database.ExecuteSqlRawAsync(insert.Sql, insert.Parameters, cancel).ConfigureAwait(false);
        commits.OnWritten(context);
        return job.JobId;
    }

    public string Enqueue<TItem>(DbContext context, string queue, TItem item, EnqueueOptions? options = null)
    {
        // This waits only for a type that cannot always be read, and then only for this host's own node.
        var body = items.WriteAsync(queue, item, CancellationToken.None).AsTask().GetAwaiter().GetResult();
        var job = CreateJob(queue, body, options ?? new());
        var commits = SourceOf(context).Commits;
        commits.Watch(context);
        if (TryTrack(context, job)) return job.JobId;
        var insert = InsertStatement.Of(context, job);
        context.Database.ExecuteSqlRaw(insert.Sql, insert.Parameters);
        commits.OnWritten(context);
        return job.JobId;
    }

    /// <summary>
    /// False within a transaction. There a tracked job would miss a commit without SaveChanges, and would survive a rollback.
    /// </summary>
    static bool TryTrack(DbContext context, OutboxJob job)
    {
        if (context.Database.CurrentTransaction is not null || CommitWatcher.AmbientOf(context) is not null)
        {
            if (job.Key is not null && HasUnsavedPredecessor(context, job))
                throw new InvalidOperationException(
                $"An earlier job with the key '{ShownText.Of(job.Key)}' was enqueued before this transaction, and "
                    + "is not saved yet. Call SaveChanges first, so that they keep their order.");
            return false;
        }
        context.Add(job);
        return true;
    }

    static bool HasUnsavedPredecessor(DbContext context, OutboxJob job)
    {
        // Otherwise each call would compare all of the app's entities.
        var tracker = context.ChangeTracker;
        var detectsChanges = tracker.AutoDetectChangesEnabled;
        tracker.AutoDetectChangesEnabled = false;
        try
        {
            return context.Set<OutboxJob>().Local.Any(other => other.Sequence == 0 && other.Queue == job.Queue && other.Key == job.Key);
        }
        finally
        {
            tracker.AutoDetectChangesEnabled = detectsChanges;
        }
    }

    OutboxJob CreateJob(string queue, byte[] body, EnqueueOptions options)
    {
        if (options is { After.Count: > 0 } or { AfterEnded.Count: > 0 })
            throw new ArgumentException(
                "The outbox does not support After or AfterEnded. Give the jobs one Key to run them in order.", nameof(options));
        GossipQueues.Check(queue, options);
        var headers = hooks.Run(queue, options.Headers);
        QueueArguments.CheckSize(queue, JobEnvelope.Wrap(headers, body));
        var now = Now;
        var delay = options.DelayFrom(now);
        var job = new OutboxJob
        {
            Queue = queue,
            JobId = options.Id ?? Guid.NewGuid().ToString("N"),
            Json = Encoding.UTF8.GetString(body),
            Key = options.Key,
            DueAt = delay > TimeSpan.Zero ? now + delay : null,
        };
        // Such an id is free again when its job ends, so it cannot tell the queue that a row is relayed twice.
        var idempotencyKey = options.UniqueWhileActive ? (ulong)Random.Shared.NextInt64(1, long.MaxValue) : 0;
        new RowOptions(options.Priority, QueueTracing.Capture(), headers, idempotencyKey) { Name = options.Name }.WriteTo(job);
        return job;
    }

    /// <summary>Rejects a context whose jobs no relay would read.</summary>
    OutboxSource SourceOf(DbContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        var type = context.GetType();
        var source = sources.FirstOrDefault(one => one.ContextType == type)
            ?? sources.FirstOrDefault(one => one.ContextType.IsAssignableFrom(type))
            ?? throw new InvalidOperationException($"{type.Name} has no outbox. Call services.AddGossipOutbox<{type.Name}>().");
        if (OutboxLocation.Of(context) is { } used && source.Location is { } relayed
            && !relayed.Equals(used, StringComparison.OrdinalIgnoreCase))
            throw new InvalidOperationException($"This {type.Name} writes to '{used}', but its outbox is read from '{relayed}'. "
                + "Use the same connection string, or give each database a context type of its own.");
        return source;
    }
}
