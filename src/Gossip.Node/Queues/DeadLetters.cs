using Gossip.Core.Queues;
using Gossip.Node.Jobs;

namespace Gossip.Node.Queues;

/// <summary>Retries or deletes all dead letters that match a search.</summary>
static class DeadLetters
{
    const int PageSize = 1000, MaxOpenCalls = 128;

    /// <returns>How many it has changed.</returns>
    public static async Task<int> ChangeAllAsync(
        QueueCaller caller, string queue, QueueOperation operation, JobQuery query, CancellationToken cancel)
    {
        QueueArguments.CheckQueue(queue);
        // A listing cuts a long text, which would here change more jobs than were meant.
        if (query.Search is { Length: > 0 } search) QueueArguments.CheckText(search, nameof(search));

        // All are found first, so a job that fails again is not met twice.
        var jobs = await FindAsync(caller, queue, query, cancel).ConfigureAwait(false);
        jobs.Reverse(); // Oldest first, so the jobs of one key run again in their order.
        var changed = 0;
        foreach (var chunk in jobs.Chunk(MaxOpenCalls))
        {
            var replies = await Task.WhenAll(chunk.Select(job => caller.CallAsync(job.Call(operation), cancel))).ConfigureAwait(false);
            changed += replies.Count(reply => reply.Result.Status == QueueStatus.Done);
        }
        return changed;
    }

    /// <summary>The same for the app's own implementations of the interface, by the members that they have.</summary>
    public static async Task<int> ChangeEachAsync(IAsyncEnumerable<DeadLetter> letters, string? search, Func<string, Task<bool>> change)
    {
        var ids = await letters.Where(letter => Matches(letter.Id) || Matches(letter.Error)).Select(letter => letter.Id)
            .ToListAsync().ConfigureAwait(false);
        var changed = 0;
        foreach (var id in ids)
            if (await change(id).ConfigureAwait(false)) changed++;
        return changed;

        bool Matches(string text) => text.Contains(search ?? "", StringComparison.OrdinalIgnoreCase);
    }

    static async Task<List<JobRef>> FindAsync(QueueCaller caller, string queue, JobQuery query, CancellationToken cancel)
    {
        List<JobRef> jobs = [];
        query = query with { Limit = PageSize, Cursor = null };
        do
        {
            var page = await JobPages.ReadAsync(caller, queue, ItemStage.Failed, query, RefOf, cancel).ConfigureAwait(false);
            jobs.AddRange(page.Items);
            query = query with { Cursor = page.Next };
        }
        while (query.Cursor is not null);
        return jobs;

        JobRef RefOf(QueueItem item) => new(queue, item.Id, item.Key, item.Slot);
    }
}
