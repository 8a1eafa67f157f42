using Gossip.Core.Primitives;
using Gossip.Core.Queues;

namespace Gossip.Node.Queues;

/// <summary>Holds no state of the item: each call asks the queue's present owner.</summary>
class GossipJob(QueueCaller caller, JobRef job, bool isDuplicate) : IGossipJob
{
    public JobRef Ref => job;

    public string Id => job.Id;

    public bool IsDuplicate => isDuplicate;

    /// <summary>Lets a job follow this one even after the queue has forgotten it.</summary>
    public bool IsKnownToHaveSucceeded { get; set; }

    public Task WaitAsync(CancellationToken cancel = default) => WatchAsync(cancel);

    public async Task<bool> CancelAsync(CancellationToken cancel = default) =>
        (await caller.CallAsync(job.Call(QueueOperation.Cancel), cancel).ConfigureAwait(false)).Result.Status == QueueStatus.Done;

    protected async Task<ReadOnlyMemory<byte>> WatchAsync(CancellationToken cancel)
    {
        var result = (await caller.CallAsync(job.Call(QueueOperation.Watch), cancel).ConfigureAwait(false)).Result switch
        {
            { Status: QueueStatus.Lost } =>
                throw Error(QueueError.Lost, "is on no live host. Enqueue it again, or start the hosts that had it"),
            { Items: [{ State: ItemState.Succeeded } item] } => item.Body,
            { Items: [{ State: ItemState.Dead } item] } => throw Error(QueueError.Failed, $"is a dead letter: {item.Error}"),
            { Items: [{ State: ItemState.Deleted }] } => throw Error(QueueError.Failed, "was a dead letter, and has been deleted"),
            { Items: [{ State: ItemState.Cancelled, Error: var why }] } =>
                throw Error(QueueError.Cancelled, why.Length == 0 ? "was cancelled" : $"was cancelled: {ShownText.Of(why)}"),
            _ => throw Error(QueueError.Expired, "has finished, but its outcome is no longer kept. Ask sooner, or raise Retention"),
        };
        IsKnownToHaveSucceeded = true;
        return result;
    }

    QueueException Error(QueueError error, string what) => new(error, $"queue {job.Queue}: item {ShownText.Of(job.Id)} {what}");
}

sealed class GossipJob<TResult>(QueueFeature feature, JobRef job, bool isDuplicate)
    : GossipJob(feature.Caller, job, isDuplicate), IGossipJob<TResult>
{
    public async Task<TResult> ResultAsync(CancellationToken cancel = default) =>
        await WatchAsync(cancel).ConfigureAwait(false) is { IsEmpty: false } result
            ? feature.Json.Read<TResult>(result)
            : throw new InvalidOperationException(
                $"queue {Ref.Queue}: item {ShownText.Of(Id)} has succeeded, but its handler returns no result");
}
