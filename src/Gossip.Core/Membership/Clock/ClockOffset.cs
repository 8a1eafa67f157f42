using Gossip.Core.Primitives;

namespace Gossip.Core.Membership;

/// <summary>Converts the machine's time to the cluster's. It is immutable, so any thread may use it.</summary>
/// <param name="Origin">The machine's <see cref="OriginOf"/> when this was made. If that changes, its wall clock was stepped.</param>
/// <param name="Ahead">Milliseconds by which the machine's wall clock was ahead of the cluster's time.</param>
/// <param name="IgnoresSteps">False on a node that has never had a peer.</param>
sealed record ClockOffset(long Origin, long Ahead, bool IgnoresSteps)
{
    /// <summary>A clock within this many milliseconds is right. It is also the bound of hybrid timestamps.</summary>
    public const long Tolerance = 500;

    public static readonly ClockOffset None = new(0, 0, IgnoresSteps: false);

    /// <summary>The wall time at which the monotonic clock showed zero. Unlike the time itself, it stays the same as time passes.</summary>
    public static long OriginOf(WallTime wall, Instant at) => wall.UnixMilliseconds - (at.Ticks / TimeSpan.TicksPerMillisecond);

    public Now Apply(Now machine)
    {
        var step = OriginOf(machine.Wall, machine.Monotonic) - Origin;
        var ahead = IgnoresSteps && Math.Abs(step) > Tolerance ? Ahead + step : Ahead;
        return new Now(machine.Monotonic, new WallTime(machine.Wall.UnixMilliseconds - ahead)) { MachineAhead = ahead };
    }
}
