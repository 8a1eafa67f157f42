using Gossip.Core.Primitives;

namespace Gossip.Core.Queues;

/// <summary>A position in a listing of a queue, which goes through one owner's slots after the other. A move may repeat items.</summary>
/// <param name="Remaining">The slots that are not listed to their end.</param>
/// <param name="Current">Those of them in which the listing has reached <paramref name="After"/>.</param>
readonly record struct QueueCursor(QueueSlots Remaining, QueueSlots Current, Dot After)
{
    public static readonly QueueCursor Start = new(QueueSlots.All, QueueSlots.All, Dot.None);

    public QueueCall Call(QueueOperation listing) => QueueCall.Of(listing, "", After) with { Slots = Current };

    /// <returns>Null after the last page.</returns>
    public QueueCursor? Next(in QueueResult page)
    {
        var covered = page.Slots & Current;
        if (page.Key != Dot.None) return new QueueCursor(Remaining, covered, page.Key);
        return Remaining - covered is { IsEmpty: false } rest ? new QueueCursor(rest, rest, Dot.None) : null;
    }
}

/// <summary>The owner's side of a listing.</summary>
static class QueueListing
{
    const int DeadLettersPerPage = 100;

    /// <summary>What one call of a search reads, so that it holds up the event loop for some milliseconds only.</summary>
    public const int MaxSearched = 1024;

    /// <summary>A page may be empty although more follow, because the keys of other owners' items are looked at as well.</summary>
    public static QueueResult Page(in QueueCall call, QueueStore store, KeySet keys, Func<Dot, QueueItem?> read)
    {
        var maxItems = call.Operation == QueueOperation.ListDead ? DeadLettersPerPage : QueueLimits.BatchCount;
        var result = QueueResult.Of(call.Ticket, QueueStatus.Done) with { Slots = call.Slots & store.Index.Owned };
        var next = keys.After(call.Key).Take(QueueLimits.BatchCount).ToArray();
        List<QueueItem> page = [];
        var bytes = 0;
        foreach (var key in next)
        {
            if (read(key) is not { } item || !result.Slots.Has(item.Slot)) continue;
            page.Add(item);
            if (page.Count == maxItems || (bytes += item.Size) >= QueueLimits.BodyBytes)
                return result with { Items = [.. page], Key = key };
        }
        return result with { Items = [.. page], Key = next.Length == QueueLimits.BatchCount ? next[^1] : Dot.None };
    }

    /// <summary>Its cost follows the page, not the queue: the keys of each stage are in memory, and ordered by age.</summary>
    public static QueueResult Search(in QueueCall call, QueueStore store)
    {
        var result = QueueResult.Of(call.Ticket, QueueStatus.Done) with { Slots = call.Slots & store.Index.Owned };
        var keys = call.Stage is { } stage ? store.KeysIn(stage) : store.Backlog;
        var next = keys.Before(call.Key).Take(MaxSearched + 1).ToArray();
        List<QueueItem> page = [];
        int index = 0, bytes = 0, read = 0;
        while (index < Math.Min(next.Length, MaxSearched))
        {
            if (store.Peek(next[index++]) is not { } item) continue;
            read += item.Body.Length;
            if (result.Slots.Has(item.Slot) && Matches(item, call.Id))
            {
                page.Add(item.WithPayload(default) with { Body = default, Trace = "" });
                bytes += page[^1].Size;
            }
            if (page.Count >= call.Limit || bytes >= QueueLimits.BodyBytes || read >= 32 * QueueLimits.BodyBytes) break;
        }
        return result with { Items = [.. page], Key = index < next.Length ? next[index - 1] : Dot.None };
    }

    public static bool Matches(QueueItem item, string text) =>
        item.Id.Contains(text, StringComparison.OrdinalIgnoreCase) || item.Error.Contains(text, StringComparison.OrdinalIgnoreCase)
        || item.Details.Name.Contains(text, StringComparison.OrdinalIgnoreCase)
        || (item.Details.Recurrence?.OrderKey ?? item.Details.OrderKey).Contains(text, StringComparison.OrdinalIgnoreCase)
        || (item.Details.Runs is [.., var last] && CausesOf(last.Exception).Contains(text, StringComparison.OrdinalIgnoreCase));

    /// <summary>The stack traces follow an empty line. They are not searched: almost any word occurs in them.</summary>
    static ReadOnlySpan<char> CausesOf(string exception) =>
        exception.IndexOf("\n\n", StringComparison.Ordinal) is >= 0 and var end ? exception.AsSpan(0, end) : exception;
}
