using System.Runtime.ExceptionServices;

namespace Gossip.Formats.Applying;

/// <summary>Runs several requests at a time, so that they share their waits for the disk and the network.</summary>
static class Overlapping
{
    const int MaxAtOnce = 8, Many = 20;

    /// <summary>Many items form one batch. Each of a few is its own, because keeping their order costs little.</summary>
    public static IEnumerable<T[]> BatchesOf<T>(IReadOnlyCollection<T> items) => items.Chunk(items.Count < Many ? 1 : items.Count);

    /// <summary>Starts the requests in order. After a failure it starts no more, finishes the rest, and throws the first failure.</summary>
    /// <param name="done">Gets the result of each request that succeeded, in order and one at a time.</param>
    public static async Task RunAsync<TItem, TResult>(
        IEnumerable<TItem> items, Func<TItem, Task<TResult>> request, Action<TItem, TResult> done)
    {
        Queue<(TItem Item, Task<TResult> Result)> running = [];
        ExceptionDispatchInfo? failure = null;
        foreach (var item in items)
        {
            if (running.Count == MaxAtOnce) await FinishOldestAsync();
            if (failure is not null || running.Any(started => started.Result is { IsFaulted: true } or { IsCanceled: true })) break;
            running.Enqueue((item, request(item)));
        }
        while (running.Count > 0) await FinishOldestAsync();
        failure?.Throw();

        async Task FinishOldestAsync()
        {
            var (item, result) = running.Dequeue();
            try
            {
                done(item, await result);
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                failure ??= ExceptionDispatchInfo.Capture(error);
            }
        }
    }
}
