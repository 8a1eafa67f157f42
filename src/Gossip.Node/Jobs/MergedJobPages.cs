using Gossip.Core.Queues;
using Gossip.Core.Templates;
using Gossip.Node.Queues;

namespace Gossip.Node.Jobs;

/// <summary>
/// Merges the listings of several queues by the time of the enqueue. The cursor has a position for each queue that was on a page so far,
/// so no clock can make it skip or repeat a job.
/// </summary>
static class MergedJobPages
{
    const string Ended = "end";

    public static async Task<JobPage<JobInfo>> ReadAsync(
        QueueCaller caller, string[] queues, ItemStage stage, JobQuery query, CancellationToken cancel)
    {
        JobPages.CheckLimit(query);
        var positions = Parse(query.Cursor ?? "") ?? throw JobPages.BadCursor(nameof(query));
        var lists = await Task.WhenAll(queues.Select(ListAsync)).ConfigureAwait(false);
        var taken = new int[queues.Length];
        PriorityQueue<int, (long Age, int Queue)> heads = new();
        for (var index = 0; index < queues.Length; index++) Advance(index);
        List<JobInfo> page = [];
        while (page.Count < query.Limit && heads.TryDequeue(out var index, out _))
        {
            var (item, after) = lists[index].Items[taken[index]++];
            page.Add(JobViews.Job(queues[index], item, caller));
            positions[queues[index]] = after;
            Advance(index);
        }
        var hasMore = heads.Count > 0 || Array.Exists(lists, list => list.Next is not null);
        return new JobPage<JobInfo>(page, hasMore ? Format(positions) : null);

        Task<ListedItems> ListAsync(string queue) => positions.GetValueOrDefault(queue, QueueCursor.Start) is { } start
            ? JobPages.ListAsync(caller, queue, stage, query, start, cancel)
            : Task.FromResult(new ListedItems([], null));

        void Advance(int index)
        {
            var list = lists[index];
            if (taken[index] < list.Items.Count) heads.Enqueue(index, (-list.Items[taken[index]].Item.Details.EnqueuedAt, index));
            // A queue with nothing to list needs no position, which keeps the cursor short.
            else if (list.Items.Count > 0 || list.Next is not null) positions[queues[index]] = list.Next;
        }
    }

    static string Format(Dictionary<string, QueueCursor?> positions) =>
        string.Join('_', positions.Select(queue => $"{queue.Key}.{JobPages.Format(queue.Value) ?? Ended}"));

    /// <returns>Null if the text is no cursor. A queue that was listed to its end has a null position.</returns>
    static Dictionary<string, QueueCursor?>? Parse(string text)
    {
        Dictionary<string, QueueCursor?> positions = new(StringComparer.Ordinal);
        foreach (var part in text.Split('_', StringSplitOptions.RemoveEmptyEntries))
        {
            if (part.Split('.') is not [var queue, var position] || !NameGrammar.IsDnsLabel(queue)) return null;
            positions[queue] = JobPages.Parse(position);
            if (positions[queue] is null && position != Ended) return null;
        }
        return positions;
    }
}
