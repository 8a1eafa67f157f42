using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Wire;
using Gossip.Node.Queues;

namespace Gossip.Node.Jobs;

/// <summary>Collects one page of a listing from a queue's owners.</summary>
static class JobPages
{
    const int MaxLimit = 1000, MaxSearchCalls = 50_000 / QueueListing.MaxSearched;

    /// <param name="stage">Null for all unfinished items.</param>
    public static async Task<JobPage<T>> ReadAsync<T>(
        QueueCaller caller, string queue, ItemStage? stage, JobQuery query, Converter<QueueItem, T> view, CancellationToken cancel)
    {
        if (query.Limit is < 1 or > MaxLimit)
            throw new ArgumentOutOfRangeException(nameof(query), query.Limit, $"Limit must be from 1 to {MaxLimit}");
        var search = Codec.Cut(query.Search ?? "", QueueLimits.IdBytes);
        QueueCursor? next = Parse(query.Cursor ?? "")
            ?? throw new ArgumentException("Cursor must be the value of Next in the previous page", nameof(query));
        List<QueueItem> items = [];
        for (var calls = 0; next is { } cursor && items.Count < query.Limit && (search.Length == 0 || calls < MaxSearchCalls); calls++)
        {
            var call = cursor.Call(QueueOperation.List) with { Id = search, Stage = stage, Limit = query.Limit - items.Count };
            var page = (await caller.CallAsync(new CallQueue(queue, call), cancel).ConfigureAwait(false)).Result;
            items.AddRange(page.Items);
            next = cursor.Next(page);
        }
        return new JobPage<T>(items.ConvertAll(view), Format(next));
    }

    public static string? Format(QueueCursor? cursor) =>
        cursor is var (remaining, current, after) ? $"{after.Writer.Value:x}-{after.Seq:x}-{remaining.Bits:x}-{current.Bits:x}" : null;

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
