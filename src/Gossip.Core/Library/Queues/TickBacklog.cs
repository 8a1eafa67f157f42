using Gossip.Core.Primitives;
using Gossip.Core.Schedules;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>
/// Finds out whether a schedule's jobs pile up in their queue. A job that has not started then stands for the later ticks too. It is kept
/// rather than replaced, because a new one would go to the end of the queue each time.
/// </summary>
sealed class TickBacklog(OwnerCalls calls)
{
    /// <summary>After a failover, the late ticks are enqueued together. They get this long to start.</summary>
    const long CatchUpTime = 5000;

    /// <param name="then">Told whether the next tick is missed. In doubt it is not.</param>
    public void Check(Recurrence schedule, Turn turn, Action<bool, Turn> then)
    {
        var open = Array.FindAll(schedule.Ticks, tick => tick.Outcome is null && tick.Job.Queue == schedule.Queue);
        if (schedule.Missed == MissedTickRule.RunAll || open is not [var last, ..])
        {
            then(false, turn);
            return;
        }
        Find(last, (job, obstacle, later) =>
        {
            if (job is null) then(false, later);
            else if (IsStuck(job, obstacle, interval: schedule.Next - last.At, later.Wall)) then(true, later);
            else if (open.Length < QueueLimits.KeptRuns) then(false, later);
            // The last job of a frequent schedule is always young, however slow its handlers are.
            else Find(open[^1], (oldest, _, at) => then(oldest is not null && AgeOf(oldest, at.Wall) >= CatchUpTime, at));
        });
    }

    static bool IsStuck(QueueItem job, QueueObstacle obstacle, long interval, WallTime now) =>
        obstacle is QueueObstacle.Paused or QueueObstacle.NoHandler or QueueObstacle.TooLarge
        || AgeOf(job, now) >= ScheduleSpec.MissedAfter
        || (job.Details.IsHeld && AgeOf(job, now) >= interval / 2);

    static long AgeOf(QueueItem job, WallTime now) => now.UnixMilliseconds - job.Since.UnixMilliseconds;

    /// <param name="then">Gets the job only if it has never started.</param>
    void Find(TickRecord tick, Action<QueueItem?, QueueObstacle, Turn> then) =>
        calls.Start(tick.Job.Call(QueueOperation.Find), (reply, turn) =>
        {
            if (reply is QueueReply { Result: { Items: [{ State: ItemState.Waiting, Details.Runs: [] } job] } found })
                then(job, found.Obstacle, turn);
            else then(null, QueueObstacle.None, turn);
        });
}
