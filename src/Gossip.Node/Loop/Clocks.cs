using System.Diagnostics;
using Gossip.Core.Primitives;

namespace Gossip.Node.Loop;

/// <summary>Both clocks of this process. The monotonic one begins with the first use.</summary>
static class Clocks
{
    const int MaxTries = 3;

    static readonly TimeSpan MaxSkew = TimeSpan.FromMilliseconds(10);
    static readonly long origin = Stopwatch.GetTimestamp();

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
        new((time == TimeProvider.System ? Stopwatch.GetElapsedTime(origin) : time.GetElapsedTime(0)).Ticks);

    public static Now Read(TimeProvider time) => time == TimeProvider.System
        ? Read()
        : new(ReadMonotonic(time), new WallTime(time.GetUtcNow().ToUnixTimeMilliseconds()));
}
