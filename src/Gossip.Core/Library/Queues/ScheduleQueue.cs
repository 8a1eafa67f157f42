using System.Globalization;
using Gossip.Core.Primitives;

namespace Gossip.Core.Queues;

/// <summary>
/// Schedules that are added at run time are the items of one queue, each delayed until its next tick. So they are replicated, moved to
/// disk and listed like jobs, and an idle one costs no work.
/// </summary>
static class ScheduleQueue
{
    /// <summary>No user's queue has a dot in its name.</summary>
    public const string Name = "gossip.schedules";

    /// <summary>Of its records in the log.</summary>
    public const string RecordPrefix = "schedule-queue/";

    /// <summary>With a time after it, a name is a job's id.</summary>
    public const int MaxNameBytes = 160;

    const string Triggered = "@triggered-";

    public static QueueSpec Spec { get; } = QueueSpec.Default with { Copies = 3 };

    /// <summary>A removal is kept for 30 days, for the hosts that are away meanwhile.</summary>
    public static QueuePolicy Policy { get; } = QueuePolicy.Default with { MaxBacklog = 1_000_000, Retention = 30 * 86_400_000L };

    /// <summary>The same for every owner that enqueues the tick, so the queue accepts it once.</summary>
    public static string JobIdOf(string schedule, long tick) =>
        string.Create(CultureInfo.InvariantCulture, $"{schedule}@{DateTimeOffset.FromUnixTimeMilliseconds(tick):yyyy-MM-ddTHH:mm:ss}Z");

    public static string TriggeredJobIdOf(string schedule, long random) =>
        string.Create(CultureInfo.InvariantCulture, $"{schedule}{Triggered}{random:x16}");

    /// <summary>The schedule whose tick or trigger has this job id, or null.</summary>
    public static string? ScheduleOf(string jobId)
    {
        var at = jobId.LastIndexOf('@');
        if (at > 0 && jobId.AsSpan(at).StartsWith(Triggered, StringComparison.Ordinal)) return jobId[..at];
        var isTick = at > 0 && DateTime.TryParseExact(
            jobId.AsSpan(at + 1), "yyyy-MM-ddTHH:mm:ss'Z'", CultureInfo.InvariantCulture, DateTimeStyles.None, out _);
        return isTick ? jobId[..at] : null;
    }

    /// <summary>The next version, which waits for <see cref="Recurrence.Next"/>.</summary>
    public static QueueItem Arm(QueueItem item, Recurrence recurrence, WallTime now) =>
        item.To(ItemState.Waiting, now, Math.Clamp(recurrence.Next - now.UnixMilliseconds, 1, QueueCodec.MaxDuration)) with
        {
            Error = "",
            Details = item.Details with { Recurrence = recurrence, IsHeld = recurrence.IsPaused || recurrence.Next == 0 },
        };

    /// <summary>Both sides of a partition can add a name. The later one counts, even if removed, and the other is removed.</summary>
    /// <returns>Null if the name is unknown.</returns>
    public static QueueEntry? Latest(string name, QueueStore store, WallTime now)
    {
        var first = store.Find(name, now);
        var latest = first;
        for (var twin = first?.Twin; twin is not null; twin = twin.Twin)
            if ((twin.Item.EditedAt, twin.Item.Key).CompareTo((latest!.Item.EditedAt, latest.Item.Key)) > 0) latest = twin;
        for (var twin = first; twin is not null; twin = twin.Twin)
        {
            if (twin == latest || twin.Item.IsFinal) continue;
            if (ScheduleMerge.Combine(latest!.Item, twin.Item, now) is { } combined) store.Merge(combined, now);
            store.Merge(twin.Item.Finish(ItemState.Cancelled, now, Policy.Retention), now);
        }
        return latest;
    }
}
