using Gossip.Core.Primitives;
using Gossip.Core.Queues;

namespace Gossip.Node.Queues;

/// <summary>Holds no state of the item: each call asks the queue's present owner.</summary>
sealed class GossipJob<TResult>(QueueFeature feature, string queue, string id, Dot key, bool isDuplicate) : IGossipJob<TResult>
{
    public string Id => id;

    public bool IsDuplicate => isDuplicate;

    public Task WaitAsync(CancellationToken cancel = default) => WatchAsync(cancel);

    public async Task<TResult> ResultAsync(CancellationToken cancel = default) =>
        await WatchAsync(cancel).ConfigureAwait(false) is { IsEmpty: false } result
            ? feature.Json.Read<TResult>(result)
            : throw new InvalidOperationException($"queue {queue}: item {id} has succeeded, but its handler returns no result");

    public async Task<bool> CancelAsync(CancellationToken cancel = default) =>
        (await CallAsync(QueueOperation.Cancel, cancel).ConfigureAwait(false)).Result.Status == QueueStatus.Done;

    async Task<ReadOnlyMemory<byte>> WatchAsync(CancellationToken cancel) =>
        (await CallAsync(QueueOperation.Watch, cancel).ConfigureAwait(false)).Result switch
        {
            { Status: QueueStatus.Lost } =>
                throw Error(QueueError.Lost, "is on no live host. Enqueue it again, or start the hosts that had it"),
            { Items: [{ State: ItemState.Succeeded } item] } => item.Body,
            { Items: [{ State: ItemState.Dead } item] } => throw Error(QueueError.Failed, $"is a dead letter: {item.Error}"),
            { Items: [{ State: ItemState.Deleted }] } => throw Error(QueueError.Failed, "was a dead letter, and has been deleted"),
            { Items: [{ State: ItemState.Cancelled }] } => throw Error(QueueError.Cancelled, "was cancelled"),
            _ => throw Error(QueueError.Expired, "has finished, but its outcome is no longer kept. Ask sooner, or raise Retention"),
        };

    Task<QueueReply> CallAsync(QueueOperation operation, CancellationToken cancel) =>
        feature.CallAsync(queue, QueueCall.Of(operation, id, key), cancel);

    QueueException Error(QueueError error, string what) => new(error, $"queue {queue}: item {id} {what}");
}
