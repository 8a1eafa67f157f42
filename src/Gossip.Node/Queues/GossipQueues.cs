using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text;
using Gossip.Core.Queues;
using Gossip.Core.Templates;

namespace Gossip.Node.Queues;

/// <summary>Checks the app's calls, and passes them to the running node.</summary>
sealed class GossipQueues(GossipNode node) : IGossipQueues
{
    static readonly EnqueueOptions Defaults = new();
    static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Kept, so that handlers which finish during a shutdown can still enqueue.</summary>
    volatile QueueFeature? running;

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
        ArgumentNullException.ThrowIfNull(options);
        if (options.Id is not null) CheckId(options.Id);
        if (options.Delay.TotalMilliseconds > QueueCodec.MaxDuration)
            throw new ArgumentOutOfRangeException(nameof(options), options.Delay, "Delay must be at most 3,650 days");
        var feature = await FeatureAsync(queue, cancel).ConfigureAwait(false);
        using var activity = QueueTracing.StartEnqueue(queue);
        try
        {
            var call = QueueCall.Of(QueueOperation.Enqueue, options.Id ?? "") with
            {
                Delay = QueueCodec.Milliseconds(options.Delay),
                Trace = QueueTracing.Capture(),
                Body = feature.Json.Write(item),
            };
            if (call.Body.Length > QueueLimits.BodyBytes)
                throw new QueueException(QueueError.TooLarge, $"queue {queue}: the item takes {call.Body.Length} bytes as JSON, and the "
                    + $"limit is {QueueLimits.BodyBytes} (256 KiB). Store it elsewhere and enqueue a key");
            var (id, result) = await feature.CallAsync(queue, call, cancel).ConfigureAwait(false);
            if (result.Status is not (QueueStatus.Done or QueueStatus.Duplicate)) throw Rejection(queue, result);
            if (result.Status == QueueStatus.Done) feature.Metrics.Enqueued(queue);
            activity?.SetTag("gossip.item", id);
            return new GossipJob<TResult>(feature, queue, id, result.Key, result.Status == QueueStatus.Duplicate);
        }
        catch (QueueException error)
        {
            activity?.SetStatus(ActivityStatusCode.Error, error.Message);
            throw;
        }
    }

    public Task<bool> CancelAsync(string queue, string id, CancellationToken cancel = default) =>
        ChangeAsync(QueueOperation.Cancel, queue, id, cancel);

    public Task<bool> RetryDeadLetterAsync(string queue, string id, CancellationToken cancel = default) =>
        ChangeAsync(QueueOperation.RetryDead, queue, id, cancel);

    public Task<bool> DeleteDeadLetterAsync(string queue, string id, CancellationToken cancel = default) =>
        ChangeAsync(QueueOperation.DeleteDead, queue, id, cancel);

    public async IAsyncEnumerable<DeadLetter> GetDeadLettersAsync(string queue, [EnumeratorCancellation] CancellationToken cancel = default)
    {
        var feature = await FeatureAsync(queue, cancel).ConfigureAwait(false);
        for (QueueCursor? next = QueueCursor.Start; next is { } cursor;)
        {
            var page = (await feature.CallAsync(queue, cursor.Call(QueueOperation.ListDead), cancel).ConfigureAwait(false)).Result;
            foreach (var item in page.Items)
                yield return new DeadLetter(
                    item.Id, Encoding.UTF8.GetString(item.Body.Span), item.Failures, item.Error, item.Since.ToDateTimeOffset());
            next = cursor.Next(page);
        }
    }

    async Task<bool> ChangeAsync(QueueOperation operation, string queue, string id, CancellationToken cancel)
    {
        CheckId(id);
        var feature = await FeatureAsync(queue, cancel).ConfigureAwait(false);
        var reply = await feature.CallAsync(queue, QueueCall.Of(operation, id), cancel).ConfigureAwait(false);
        return reply.Result.Status == QueueStatus.Done;
    }

    async ValueTask<QueueFeature> FeatureAsync(string queue, CancellationToken cancel)
    {
        ArgumentNullException.ThrowIfNull(queue);
        if (!NameGrammar.IsDnsLabel(queue))
            throw new ArgumentException($"'{queue}' is not a DNS label (a-z, 0-9 and '-', at most 63)", nameof(queue));
        return running is { HasEnded: false } feature
            ? feature
            : running = (await node.StartedAsync(cancel).ConfigureAwait(false)).Features.Get<QueueFeature>();
    }

    /// <summary>Half a surrogate pair is rejected as well: two such ids could become one in UTF-8.</summary>
    static void CheckId(string id)
    {
        ArgumentException.ThrowIfNullOrEmpty(id);
        if (StrictUtf8.GetByteCount(id) > QueueLimits.IdBytes)
            throw new ArgumentException($"an id may take {QueueLimits.IdBytes} bytes of UTF-8. Use a hash of a longer one", nameof(id));
    }

    public static QueueException Rejection(string queue, QueueResult result) => result.Status != QueueStatus.TooFewCopies
        ? Full(queue, result)
        : new(QueueError.Unavailable, $"queue {queue}: fewer than {result.Limit} hosts can store its items (MinCopies). "
            + "Start more hosts that meet its placement options, and repeat the call with the same id");

    static QueueException Full(string queue, QueueResult result) => new(QueueError.Full, $"queue {queue} is full: " + result.Status switch
    {
        QueueStatus.TooManyItems => $"its backlog is at the limit of {result.Limit} items (MaxBacklog)",
        QueueStatus.QueueTooLarge =>
            $"its backlog is at the limit of {QueueLimits.QueueBytes >> 20} MiB, which holds until all hosts are upgraded",
        _ => $"the queues on its host have {QueueLimits.HostBytes >> 20} MiB in memory that cannot go to its disk",
    } + ". Retry later, run more handlers, or delete dead letters");
}
