using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Wire;
using Gossip.Node.Queues;

namespace Gossip.Node.Jobs;

/// <summary>Items of one queue, each with the position that follows it.</summary>
/// <param name="Next">The position after all that was searched; null at the end.</param>
sealed record ListedItems(List<(QueueItem Item, QueueCursor After)> Items, QueueCursor? Next);

/// <summary>Collects one page of a listing from a queue's owners.</summary>
static class JobPages
{
    const int MaxLimit = 1000, MaxSearchCalls = 50_000 / QueueListing.MaxSearched;

    /// <param name="stage">Null for all unfinished items.</param>
    public static async Task<JobPage<T>> ReadAsync<T>(
        QueueCaller caller, string queue, ItemStage? stage, JobQuery query, Converter<QueueItem, T> view, CancellationToken cancel)
    {
        CheckLimit(query);
        var start = Parse(query.Cursor ?? "") ?? throw BadCursor(nameof(query));
        var listed = await ListAsync(caller, queue, stage, query, start, cancel).ConfigureAwait(false);
        return new JobPage<T>(listed.Items.ConvertAll(one => view(one.Item)), Format(listed.Next));
    }

    public static void CheckLimit(JobQuery query)
    {
        if (query.Limit is < 1 or > MaxLimit)
            throw new ArgumentOutOfRangeException(nameof(query), query.Limit, $"Limit must be from 1 to {MaxLimit}");
    }

    public static ArgumentException BadCursor(string parameter) => new("Cursor must be the value of Next in the previous page", parameter);

    /// <param name="start">In place of the query's cursor.</param>
    public static async Task<ListedItems> ListAsync(
        QueueCaller caller, string queue, ItemStage? stage, JobQuery query, QueueCursor start, CancellationToken cancel)
    {
        var text = Codec.Cut(query.Search ?? "", QueueLimits.IdBytes);
        string[] terms = query.MatchesWords ? text.Split(default(char[]), StringSplitOptions.RemoveEmptyEntries) : [text];
        // An owner searches for one text. The longest is likely the rarest, and the others are checked here.
        var search = terms.MaxBy(term => term.Length) ?? "";
        QueueCursor? next = start;
        List<(QueueItem Item, QueueCursor After)> items = [];
        for (var calls = 0; next is { } cursor && items.Count < query.Limit && (search.Length == 0 || calls < MaxSearchCalls); calls++)
        {
            var limit = terms.Length > 1 ? MaxLimit : query.Limit - items.Count;
            var call = cursor.Call(QueueOperation.List) with { Id = search, Stage = stage, Limit = limit };
            var page = (await caller.CallAsync(new CallQueue(queue, call), cancel).ConfigureAwait(false)).Result;
            var matches = page.Items.Where(item => terms.All(term => QueueListing.Matches(item, term)));
            items.AddRange(matches.Select(item => (item, new QueueCursor(cursor.Remaining, page.Slots & cursor.Current, item.Key))));
            next = cursor.Next(page);
        }
        return items.Count > query.Limit
            ? new ListedItems(items[..query.Limit], items[query.Limit - 1].After)
            : new ListedItems(items, next);
    }

    public static string? Format(QueueCursor? cursor)
    {
        if (cursor is not var (remaining, current, after)) return null;
        var key = $"{after.Writer.Value:x}-{after.Seq:x}";
        return current == QueueSlots.All ? key : $"{key}-{remaining.Bits:x}-{current.Bits:x}";
    }

    /// <returns>Null if the text is no cursor.</returns>
    public static QueueCursor? Parse(string text) => text.Length == 0 ? QueueCursor.Start : Array.ConvertAll(text.Split('-', 5), Hex) switch
    {
        [{ } writer, { } number and < long.MaxValue] => QueueCursor.Start with { After = new Dot(new WriterId(writer), number) },
        [{ } writer, { } number and < long.MaxValue, { } remaining, { } current and > 0] =>
            new QueueCursor(new QueueSlots(remaining), new QueueSlots(current), new Dot(new WriterId(writer), number)),
        _ => null,
    };

    static ulong? Hex(string text) => ulong.TryParse(text, NumberStyles.AllowHexSpecifier, null, out var number) ? number : null;
}
