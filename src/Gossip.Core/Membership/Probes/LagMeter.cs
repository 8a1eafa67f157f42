using Gossip.Core.Primitives;

namespace Gossip.Core.Membership;

/// <summary>The node's lag: the longest that an input or a timer has waited for its turn in the last 15 to 30 seconds.</summary>
sealed class LagMeter
{
    /// <summary>Shorter waits are normal, and every timeout allows for them.</summary>
    public static readonly TimeSpan Unit = TimeSpan.FromMilliseconds(250);

    /// <summary>Bounds what timeouts allow for lag, and so the time to detect a real death.</summary>
    public static readonly TimeSpan Max = TimeSpan.FromSeconds(8);

    /// <summary>Longer than <see cref="Max"/>, so that a starved node does not forget one gap before the next.</summary>
    static readonly TimeSpan Window = TimeSpan.FromSeconds(15);

    /// <summary>One pause, however long, is not yet an overload. Each further one may raise the lag fourfold.</summary>
    static readonly TimeSpan FirstLimit = TimeSpan.FromSeconds(1);

    /// <summary>A process stalls at its start, while its code is compiled. That must not slow every failover for half a minute.</summary>
    static readonly TimeSpan WindowAtStart = TimeSpan.FromSeconds(2);

    TimeSpan windowPeak, limit;
    Instant windowEnds;
    Instant? raisedAt;

    /// <summary>When the node took its first turn.</summary>
    public Instant? StartedAt { get; set; }

    /// <summary>The exact value, up to <see cref="Max"/>.</summary>
    public TimeSpan Peak { get; private set; }

    /// <summary>Zero on a healthy node, else rounded up to 0.5, 1, 2, 4 or 8 s. It is gossiped, so it must change rarely.</summary>
    public TimeSpan Lag { get; private set; }

    /// <summary>The lag, if it was already known at that time. Timeouts that were set then have allowed for it.</summary>
    public TimeSpan KnownAt(Instant time) => raisedAt >= time ? TimeSpan.Zero : Lag;

    public void Add(TimeSpan wait, Instant now)
    {
        if (now >= windowEnds)
        {
            SetPeak(windowPeak, now);
            windowPeak = TimeSpan.Zero;
            windowEnds = now + (now - StartedAt < Window ? (Lag > WindowAtStart ? Lag : WindowAtStart) : Window);
        }
        if (wait <= windowPeak) return;

        // One pause makes many inputs wait.
        var isSamePause = raisedAt >= now - wait;
        if (!isSamePause) limit = new TimeSpan(Math.Clamp(4 * Lag.Ticks, FirstLimit.Ticks, Max.Ticks));
        windowPeak = wait < limit ? wait : limit;
        if (windowPeak > Peak) SetPeak(windowPeak, now);
    }

    void SetPeak(TimeSpan peak, Instant now)
    {
        var rounded = Unit;
        while (rounded < peak) rounded *= 2;
        if (rounded == Unit) rounded = TimeSpan.Zero;
        if (rounded > Lag) raisedAt = now;
        Peak = peak;
        Lag = rounded;
    }
}
