using Gossip.Core.Primitives;

namespace Gossip.Core.Shutdown;

/// <summary>Divides a host's two settings, <c>LeaveWithin</c> and its shutdown timeout, among the parts of a shutdown.</summary>
sealed class ShutdownTimeouts
{
    public static readonly TimeSpan DefaultLeaveWithin = TimeSpan.FromSeconds(10);

    /// <summary>For cancelled jobs to end, and for the node to leave.</summary>
    static readonly TimeSpan MaxHostReserve = TimeSpan.FromSeconds(5);

    /// <summary>In place of an infinite timeout. A job that runs until it is cancelled must not keep its host for ever.</summary>
    static readonly TimeSpan FallbackHostTimeout = TimeSpan.FromSeconds(30);

    /// <summary>A timer takes at most 49 days.</summary>
    static readonly TimeSpan MaxHostTimeout = TimeSpan.FromDays(45);

    /// <summary>A short tick ends by itself during a shutdown, so a deployment does not make it run twice.</summary>
    static readonly TimeSpan MaxTickTime = TimeSpan.FromSeconds(2);

    /// <param name="hostTimeout">The generic host's shutdown timeout. Null without such a host.</param>
    public ShutdownTimeouts(TimeSpan leaveWithin, TimeSpan? hostTimeout, TimeSpan gossipInterval)
    {
        Check.That(leaveWithin >= TimeSpan.Zero);
        LeaveWithin = leaveWithin;
        Linger = 4 * gossipInterval;

        // An app that has shortened LeaveWithin has asked for a quick stop.
        var usesHostTimeout = hostTimeout is not null && leaveWithin >= DefaultLeaveWithin;
        Jobs = usesHostTimeout ? Max(LessReserve(hostTimeout!.Value), Reserve) : Reserve;
        Check.That(Jobs >= Reserve);
    }

    public TimeSpan LeaveWithin { get; }

    /// <summary>The part of <see cref="LeaveWithin"/> that is kept for the node to leave, and for its pods to stop.</summary>
    public TimeSpan Reserve => LeaveWithin / 4;

    /// <summary>For the app's code to end, and for other hosts to take over its roles.</summary>
    public TimeSpan Work => LeaveWithin - Reserve;

    /// <summary>From the announcement until running jobs are cancelled.</summary>
    public TimeSpan Jobs { get; }

    /// <summary>From the announcement, for requests to instances. The other half is for the runs to end, and their state to move.</summary>
    public TimeSpan Requests => Jobs / 2;

    /// <summary>From the announcement until running ticks of schedules are cancelled.</summary>
    public TimeSpan Ticks => Min(MaxTickTime, Reserve);

    /// <summary>A goodbye is a datagram. If it is lost, the gossip update behind it still arrives within a few rounds.</summary>
    public TimeSpan Linger { get; }

    public static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;

    public static TimeSpan Max(TimeSpan a, TimeSpan b) => a > b ? a : b;

    static TimeSpan LessReserve(TimeSpan hostTimeout)
    {
        var isInfinite = hostTimeout < TimeSpan.Zero || hostTimeout > MaxHostTimeout;
        var timeout = isInfinite ? FallbackHostTimeout : hostTimeout;
        return timeout - Min(timeout / 2, MaxHostReserve);
    }
}
