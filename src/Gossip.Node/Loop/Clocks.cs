using Gossip.Core.Primitives;

namespace Gossip.Node.Loop;

/// <summary>Both clocks of this process. The monotonic one begins with the first use, and goes on while the machine sleeps.</summary>
static class Clocks
{
    const int MaxTries = 3;

    static readonly TimeSpan MaxSkew = TimeSpan.FromMilliseconds(10);
    static readonly TimeSpan origin = BootClock.SinceBoot();

    /// <summary>A wait does not count the time that the machine sleeps. So this is how late a timer can be after that.</summary>
    static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(250);

    /// <summary>Lets <c>gossip chaos</c> step the wall clock of one node, and not that of the machine.</summary>
    public static TimeSpan InjectedStep { get; set; }

    public static Now Read()
    {
        // A thread that is descheduled between the two clocks would see a step of the wall clock.
        for (var tries = 1; ; tries++)
        {
            var monotonic = ReadMonotonic(TimeProvider.System);
            var wall = new WallTime((DateTimeOffset.UtcNow + InjectedStep).ToUnixTimeMilliseconds());
            if (tries == MaxTries || ReadMonotonic(TimeProvider.System) - monotonic < MaxSkew) return new Now(monotonic, wall);
        }
    }

    public static Instant ReadMonotonic(TimeProvider time) =>
        new((time == TimeProvider.System ? BootClock.SinceBoot() - origin : time.GetElapsedTime(0)).Ticks);

    public static Now Read(TimeProvider time) => time == TimeProvider.System
        ? Read()
        : new(ReadMonotonic(time), new WallTime(time.GetUtcNow().ToUnixTimeMilliseconds()));

    /// <summary>Blocks until the signal is set or the monotonic clock has reached that time.</summary>
    public static void WaitUntil(Instant due, WaitHandle signal, TimeProvider time)
    {
        while (due - ReadMonotonic(time) is var left && left > TimeSpan.Zero)
        {
            // Rounded up: a wait that ends a part of a millisecond early would only begin again.
            if (signal.WaitOne((int)Math.Ceiling(Math.Min(left.TotalMilliseconds, MaxWait.TotalMilliseconds)))) return;
        }
    }
}
