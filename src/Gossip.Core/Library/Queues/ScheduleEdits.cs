using Gossip.Core.Primitives;

namespace Gossip.Core.Queues;

/// <summary>Users' changes of a schedule.</summary>
static class ScheduleEdits
{
    /// <param name="removed">An earlier schedule with the name, if any.</param>
    public static QueueItem Create(in QueueCall call, Dot key, QueueItem? removed, WallTime now)
    {
        var item = new QueueItem(key, call.Id) { EnqueuedBy = call.Ticket, ChangedBy = call.Ticket, Body = call.Body };
        var given = call.Details.Recurrence!;
        var next = call.Operation == QueueOperation.Restore ? given.Next : FirstTick(given, now);
        return ScheduleQueue.Arm(item, given with { EditedAt = Stamp(removed, now), Next = next }, now);
    }

    /// <returns>Null if nothing changes.</returns>
    public static QueueItem? Apply(in QueueCall call, QueueItem item, WallTime now)
    {
        if (item.ChangedBy == call.Ticket || item.Details.Recurrence is not { } current) return null;
        var next = (call.Operation, call.Details.Recurrence) switch
        {
            // It must not count as a change, or it would win over one that this host has not seen.
            (QueueOperation.SetSchedule, { } same) when IsSame(same, current, now) && call.Body.Span.SequenceEqual(item.Body.Span) => null,

            // With the same timing, a tick that is due stays due: apps set their schedules again at each start.
            (QueueOperation.SetSchedule, { } given) => given with
            {
                IsPaused = current.IsPaused,
                Ticks = current.Ticks,
                Next = given.Timing == current.Timing && current.Next > 0 && current.Next <= now.UnixMilliseconds
                    ? current.Next
                    : FirstTick(given, now),
            },
            (QueueOperation.PauseSchedule, _) => current with { IsPaused = true },
            (QueueOperation.ResumeSchedule, _) when current.IsPaused => current with { IsPaused = false, Next = FirstTick(current, now) },
            _ => null,
        };
        if (next is null) return null;
        var pauseChangedAt = call.Operation == QueueOperation.SetSchedule ? current.PauseOrder : Stamp(item, now);
        next = next with { PauseChangedAt = pauseChangedAt };
        item = item with { ChangedBy = call.Ticket, Body = call.Operation == QueueOperation.SetSchedule ? call.Body : item.Body };
        return ScheduleQueue.Arm(item, next with { EditedAt = Stamp(item, now) }, now);
    }

    /// <summary>It counts as a change, so it also removes what another side of a partition has added earlier.</summary>
    public static QueueItem Remove(QueueItem item, WallTime now) =>
        item.Finish(ItemState.Cancelled, now, ScheduleQueue.Policy.Retention) with
        {
            Details = item.Details with { Recurrence = item.Details.Recurrence! with { EditedAt = Stamp(item, now) } },
        };

    /// <summary>A next tick that a wrong clock or outdated time zone rules have put too late is a difference too.</summary>
    static bool IsSame(Recurrence given, Recurrence current, WallTime now) =>
        given.Timing == current.Timing && given.Missed == current.Missed && given.Queue == current.Queue
        && given.OrderKey == current.OrderKey && given.Priority == current.Priority && current.Next <= FirstTick(given, now);

    static long FirstTick(Recurrence recurrence, WallTime now)
    {
        try
        {
            return recurrence.Timing.Parse().NextAfter(now.UnixMilliseconds) ?? 0;
        }
        catch (FormatException)
        {
            return now.UnixMilliseconds + 1; // The ticker reports the error at once, and later looks for a tick from here.
        }
    }

    static long Stamp(QueueItem? earlier, WallTime now) => Math.Max(now.UnixMilliseconds, (earlier?.EditedAt ?? 0) + 1);
}
