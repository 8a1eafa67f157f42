using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text;
using Gossip.Core.Queues;

namespace Gossip.Node.Queues;

/// <summary>What an outbox has stored of the call that added a job.</summary>
/// <param name="IdempotencyKey">See <see cref="QueueCall.IdempotencyKey"/>.</param>
sealed record EnqueueOrigin(string Trace, ulong IdempotencyKey);

/// <summary>Checks the app's calls, and passes them to the running node.</summary>
sealed class GossipQueues(GossipNode node) : IGossipQueues
{
    /// <summary>Of one <see cref="EnqueueManyAsync"/>. The node sends what is open in batches.</summary>
    const int MaxOpenEnqueues = 2048;

    static readonly EnqueueOptions Defaults = new();

    /// <summary>Kept, so that handlers which finish during a shutdown can still enqueue.</summary>
    volatile QueueFeature? running;

    public ItemWriter Items { get; } = new(node);

    public EnqueueHooks Hooks { get; } = new(node);

    public Task<IGossipJob<TResult>> EnqueueAsync<TItem, TResult>(string queue, TItem item, CancellationToken cancel = default) =>
        EnqueueAsync<TItem, TResult>(queue, item, Defaults, cancel);

    public Task<IGossipJob> EnqueueAsync<TItem>(string queue, TItem item, CancellationToken cancel = default) =>
        EnqueueAsync(queue, item, Defaults, cancel);

    public async Task<IGossipJob> EnqueueAsync<TItem>(
        string queue, TItem item, EnqueueOptions options, CancellationToken cancel = default) =>
        await EnqueueAsync<TItem, object>(queue, item, options, cancel).ConfigureAwait(false);

    public async Task<IGossipJob<TResult>> EnqueueAsync<TItem, TResult>(
        string queue, TItem item, EnqueueOptions options, CancellationToken cancel = default)
    {
        Check(queue, options);
        var headers = Hooks.Run(queue, options.Headers);
        var feature = await FeatureAsync(cancel).ConfigureAwait(false);
        var json = await Items.WriteAsync(queue, item, cancel).ConfigureAwait(false);
        return await SendAsync<TResult>(feature, queue, JobEnvelope.Wrap(headers, json), options, null, cancel).ConfigureAwait(false);
    }

    /// <summary>For an item that was serialized earlier, with its headers. No hook runs.</summary>
    public async Task<IGossipJob> EnqueueJsonAsync(
        string queue, ReadOnlyMemory<byte> json, EnqueueOptions options, EnqueueOrigin origin, CancellationToken cancel)
    {
        Check(queue, options);
        var feature = await FeatureAsync(cancel).ConfigureAwait(false);
        return await SendAsync<object>(feature, queue, json, options, origin, cancel).ConfigureAwait(false);
    }

    public async Task<IReadOnlyList<IGossipJob>> EnqueueManyAsync<TItem>(
        string queue, IEnumerable<TItem> items, Func<TItem, EnqueueOptions>? options = null, CancellationToken cancel = default)
    {
        ArgumentNullException.ThrowIfNull(items);
        QueueArguments.CheckQueue(queue);
        var feature = await FeatureAsync(cancel).ConfigureAwait(false);
        var write = await Items.ForQueueAsync<TItem>(queue, cancel).ConfigureAwait(false);
        var all = items.Select(item =>
        {
            var json = write(item);
            var its = options?.Invoke(item) ?? Defaults;
            Check(queue, its);
            _ = its.DelayFrom(feature.Now); // It rejects a time that is too far ahead.
            json = JobEnvelope.Wrap(Hooks.Run(queue, its.Headers), json);
            QueueArguments.CheckSize(queue, json);
            return (Json: json, Options: its);
        }).ToArray();
        List<IGossipJob> jobs = new(all.Length);
        foreach (var chunk in all.Chunk(MaxOpenEnqueues))
        {
            // Calls can overtake each other when an owner changes, so each item waits for the one before it with its key.
            Dictionary<string, Task<IGossipJob>> lastOfKey = new(StringComparer.Ordinal);
            var open = Array.ConvertAll(chunk, one => one.Options.Key is { } key
                ? lastOfKey[key] = SendAfterAsync(lastOfKey.GetValueOrDefault(key), one.Json, one.Options)
                : SendAfterAsync(null, one.Json, one.Options));
            jobs.AddRange(await Task.WhenAll(open).ConfigureAwait(false));
        }
        return jobs;

        async Task<IGossipJob> SendAfterAsync(Task? earlier, byte[] json, EnqueueOptions its)
        {
            if (earlier is not null) await earlier.ConfigureAwait(false);
            return await SendAsync<object>(feature, queue, json, its, null, cancel).ConfigureAwait(false);
        }
    }

    public Task<bool> CancelAsync(string queue, string id, CancellationToken cancel = default) =>
        ChangeAsync(QueueOperation.Cancel, queue, id, cancel);

    public Task<bool> RetryDeadLetterAsync(string queue, string id, CancellationToken cancel = default) =>
        ChangeAsync(QueueOperation.RetryDead, queue, id, cancel);

    public Task<bool> DeleteDeadLetterAsync(string queue, string id, CancellationToken cancel = default) =>
        ChangeAsync(QueueOperation.DeleteDead, queue, id, cancel);

    public Task<int> RetryDeadLettersAsync(string queue, string? search = null, CancellationToken cancel = default) =>
        ChangeAllAsync(QueueOperation.RetryDead, queue, search, cancel);

    public Task<int> DeleteDeadLettersAsync(string queue, string? search = null, CancellationToken cancel = default) =>
        ChangeAllAsync(QueueOperation.DeleteDead, queue, search, cancel);

    public async IAsyncEnumerable<DeadLetter> GetDeadLettersAsync(string queue, [EnumeratorCancellation] CancellationToken cancel = default)
    {
        QueueArguments.CheckQueue(queue);
        var feature = await FeatureAsync(cancel).ConfigureAwait(false);
        for (QueueCursor? next = QueueCursor.Start; next is { } cursor;)
        {
            var page = (await feature.CallAsync(queue, cursor.Call(QueueOperation.ListDead), cancel).ConfigureAwait(false)).Result;
            foreach (var item in page.Items)
            {
                var (headers, json) = JobHeaders.Read(item.Body);
                var text = Encoding.UTF8.GetString(json.Span);
                yield return new DeadLetter(item.Id, text, item.Failures, item.Error, item.Since.ToDateTimeOffset()) { Headers = headers };
            }
            next = cursor.Next(page);
        }
    }

    async Task<bool> ChangeAsync(QueueOperation operation, string queue, string id, CancellationToken cancel)
    {
        QueueArguments.CheckText(id, nameof(id));
        QueueArguments.CheckQueue(queue);
        var feature = await FeatureAsync(cancel).ConfigureAwait(false);
        var reply = await feature.CallAsync(queue, QueueCall.Of(operation, id), cancel).ConfigureAwait(false);
        return reply.Result.Status == QueueStatus.Done;
    }

    async Task<int> ChangeAllAsync(QueueOperation operation, string queue, string? search, CancellationToken cancel)
    {
        var feature = await FeatureAsync(cancel).ConfigureAwait(false);
        var query = new JobQuery { Search = search };
        return await DeadLetters.ChangeAllAsync(feature.Caller, queue, operation, query, cancel).ConfigureAwait(false);
    }

    public async ValueTask<QueueFeature> FeatureAsync(CancellationToken cancel) => running is { HasEnded: false } feature
        ? feature
        : running = (await node.StartNowAsync(cancel).ConfigureAwait(false)).Features.Get<QueueFeature>();

    /// <exception cref="ArgumentException">An enqueue with these would be rejected.</exception>
    public static void Check(string queue, EnqueueOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(options.After);
        ArgumentNullException.ThrowIfNull(options.AfterEnded);
        QueueArguments.CheckQueue(queue);
        QueueArguments.CheckOrder(options.Key, options.Priority);
        if (options.Id is { } id) QueueArguments.CheckText(id, nameof(id));
        if (options.Name is { } name) QueueArguments.CheckText(name, nameof(options.Name), QueueLimits.NameBytes);
        if (options is { UniqueWhileActive: true, Id: null })
            throw new ArgumentException("UniqueWhileActive needs an Id, which says what counts as the same job", nameof(options));
        if (options.Delay.TotalMilliseconds > QueueCodec.MaxDuration)
            throw new ArgumentOutOfRangeException(nameof(options), options.Delay, "Delay must be at most 3,650 days");
        if (options.RunAt is not null && options.Delay != TimeSpan.Zero)
            throw new ArgumentException("Set either Delay or RunAt, not both", nameof(options));
        if (options.After.Count + options.AfterEnded.Count > QueueLimits.MaxParents)
            throw new ArgumentException(
                $"After takes {QueueLimits.MaxParents} jobs. Enqueue a job after each part of them, and this one after those",
                nameof(options));
        if (!options.After.Concat(options.AfterEnded).All(job => job is GossipJob))
            throw new ArgumentException("After takes only the jobs that an enqueue or JobInfo.AsJob has returned", nameof(options));
    }

    async Task<GossipJob<TResult>> SendAsync<TResult>(
        QueueFeature feature, string queue, ReadOnlyMemory<byte> json, EnqueueOptions options, EnqueueOrigin? origin,
        CancellationToken cancel)
    {
        var trace = origin?.Trace;
        using var activity = QueueTracing.StartEnqueue(queue, trace);
        try
        {
            QueueArguments.CheckSize(queue, json);
            var call = QueueCall.Of(QueueOperation.Enqueue, options.Id ?? "") with
            {
                Delay = QueueCodec.Milliseconds(options.DelayFrom(feature.Now)),
                Trace = activity is null && trace is not null ? trace : QueueTracing.Capture(),
                Body = json,
                Details = DetailsOf(options),
                IdempotencyKey = origin?.IdempotencyKey ?? 0,
            };
            var reply = await feature.CallAsync(queue, call, cancel).ConfigureAwait(false);
            var status = reply.Result.Status;
            if (status is not (QueueStatus.Done or QueueStatus.Duplicate)) throw QueueCaller.Rejection(queue, reply.Result);
            if (status == QueueStatus.Done) feature.Metrics.Enqueued(queue);
            activity?.SetItem(reply.Id);
            return new GossipJob<TResult>(feature, JobRef.Of(queue, reply), status == QueueStatus.Duplicate);
        }
        catch (QueueException error)
        {
            activity?.SetStatus(ActivityStatusCode.Error, error.Message).SetTag("error.type", $"{error.Error}");
            throw;
        }
    }

    static JobDetails DetailsOf(EnqueueOptions options)
    {
        if (options is { Key: null, Name: null, Priority: 0, After.Count: 0, AfterEnded.Count: 0, UniqueWhileActive: false })
            return JobDetails.None;
        return new JobDetails
        {
            OrderKey = options.Key ?? "",
            Name = options.Name ?? "",
            Priority = options.Priority,
            IsUniqueWhileActive = options.UniqueWhileActive,
            After = [.. Unfinished(options.After), .. Unfinished(options.AfterEnded).Select(job => job with { AcceptsAnyEnd = true })],
        };

        static IEnumerable<JobRef> Unfinished(IEnumerable<IGossipJob> jobs) =>
            jobs.Cast<GossipJob>().Where(job => !job.IsKnownToHaveSucceeded).Select(job => job.Ref).Distinct();
    }
}
