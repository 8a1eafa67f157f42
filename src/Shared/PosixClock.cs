using System.Runtime.InteropServices;

namespace Gossip;

/// <summary>The clocks of clock_gettime(2), on Linux and macOS.</summary>
static partial class PosixClock
{
    /// <summary>Null where the system has no such clock, or a sandbox hides it.</summary>
    public static TimeSpan? Read(int clock)
    {
        Span<nint> time = stackalloc nint[2];
        if (ClockGetTime(clock, time) != 0) return null;
        return TimeSpan.FromTicks((time[0] * TimeSpan.TicksPerSecond) + (time[1] / TimeSpan.NanosecondsPerTick));
    }

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int ClockGetTime(int clock, Span<nint> time);
}
