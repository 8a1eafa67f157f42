using Gossip.Testing.Machines;

namespace Gossip.Testing.Driving;

/// <summary>
/// Moves a cluster's clock from one event to the next. A day holds half a million probes and lease renewals that change nothing, so while
/// the cluster is idle the wall clock skips ahead to just before whatever is due next. Used on the driver's thread only.
/// </summary>
sealed class Timekeeper(Driver driver, bool skips)
{
    readonly FakeClock clock = driver.Clock;
    long busyUntil, callsSeen;

    NodeTimings Timings => driver.Sandboxes.Count > 0 ? driver.Sandboxes[^1].Timings : NodeTimings.Lan;

    /// <summary>Runs in full before and after a tick, so that the nodes can set their timers for it and act on it.</summary>
    long Lead => 3 * Timings.ProbeInterval.Ticks;

    /// <summary>A node wrote to its disk, or the app called it. What follows from that happens within a lease.</summary>
    public void OnActivity() => StayBusy(Timings.LeaseTerm.Ticks + Lead);

    /// <summary>A host came or went, or the network changed. The longest reaction is to a lost partition.</summary>
    public void OnFault() => StayBusy((Timings.PartitionGrace + Timings.DeadRetry).Ticks);

    /// <summary>Advances by the duration, or until the condition holds. Returns whether it holds.</summary>
    public bool Advance(TimeSpan duration, Func<bool> condition)
    {
        var end = clock.Wall + Math.Min(duration.Ticks, DateTimeOffset.MaxValue.UtcTicks - clock.Wall);
        OnActivity();
        while (true)
        {
            driver.Settle();
            if (condition()) return true;
            if (clock.Wall >= end) return false;
            if (callsSeen != driver.CallsFromTimers) OnActivity();
            callsSeen = driver.CallsFromTimers;
            var (step, timer) = (long.MaxValue, end);
            foreach (var sandbox in driver.Sandboxes)
                if (!sandbox.IsFrozen)
                    (step, timer) = (Math.Min(step, sandbox.NextStep), Math.Min(timer, sandbox.WallTimers.Next));
            if (!TrySkip(timer, end)) clock.Advance(Math.Max(0, Math.Min(step - clock.Protocol, timer - clock.Wall)));
        }
    }

    bool TrySkip(long timer, long end)
    {
        if (!skips || clock.Protocol < busyUntil) return false;
        var awake = driver.Sandboxes.Where(sandbox => !sandbox.IsFrozen).ToArray();
        if (awake.Any(sandbox => sandbox.HasLongWait))
        {
            StayBusy(Lead);
            return false;
        }
        // What is overdue waits for something other than time, such as a majority.
        var due = awake.SelectMany(sandbox => sandbox.Appointments()).Where(at => at > clock.Wall - Lead).Append(end).Min();
        if (timer >= due - Lead) StayBusy(2 * Lead);
        var (before, skip) = (clock.Wall, Math.Min(timer, due - Lead) - clock.Wall);
        if (skip <= 0) return false;
        clock.Skip(skip);
        var milliseconds = clock.Wall / TimeSpan.TicksPerMillisecond - before / TimeSpan.TicksPerMillisecond;
        foreach (var sandbox in driver.Sandboxes) sandbox.OnSkipped(milliseconds);
        return true;
    }

    void StayBusy(long ticks) => busyUntil = Math.Max(busyUntil, clock.Protocol + ticks);
}
