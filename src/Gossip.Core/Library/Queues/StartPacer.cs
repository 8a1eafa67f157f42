namespace Gossip.Core.Queues;

/// <summary>
/// Spaces the starts of a queue evenly, as the generic cell rate algorithm does. Its whole state is the time of the last start, which a
/// new owner finds in the items' histories. Times are Unix milliseconds.
/// </summary>
sealed class StartPacer
{
    /// <summary>Timers are late and coarse, so starts may catch up by this much. The interval is stretched to pay for it.</summary>
    const double MaxSlack = 20;

    double interval, slack, last;

    /// <param name="rate">0 for no limit.</param>
    /// <param name="extraBurst">So many unused starts are saved up, as in a token bucket.</param>
    public void Limit(int rate, long period, int extraBurst = 0)
    {
        slack = Math.Min(MaxSlack, period / 50.0);
        interval = rate == 0 ? 0 : (period + slack) / rate;
        slack += extraBurst * interval;
    }

    public void Resume(long lastStart) => last = Math.Max(last, lastStart);

    /// <param name="unsent">Grants that are decided, and wait for the disks.</param>
    /// <returns>Null if one more may start now.</returns>
    public long? WaitUntil(long now, int unsent)
    {
        if (interval == 0) return null;
        last = Math.Min(last, now); // The clock may have gone back.
        var next = Next(now) + (unsent * interval);
        return next <= now ? null : (long)Math.Ceiling(next);
    }

    public void OnStarted(int count, long now)
    {
        if (count > 0) last = Next(now) + ((count - 1) * interval);
    }

    double Next(long now) => Math.Max(last + interval, now - slack);
}
