using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Gossip;

/// <summary>
/// A monotonic clock that goes on while the machine sleeps, as the other hosts' clocks do. On Linux and macOS <see cref="Stopwatch"/> stops
/// then, so a lease would outlast its term. On Windows it goes on.
/// </summary>
static partial class BootClock
{
    const int LinuxBootTime = 7; // CLOCK_BOOTTIME
    const int MacMonotonicRaw = 4; // CLOCK_MONOTONIC_RAW, which is mach_continuous_time

    /// <summary>Null where the system has no such clock, or a sandbox hides it.</summary>
    static readonly int? id = FindClock();

    public static TimeSpan SinceBoot()
    {
        if (id is not { } clock) return Stopwatch.GetElapsedTime(0);
        Span<nint> time = stackalloc nint[2];
        _ = ClockGetTime(clock, time);
        return TimeSpan.FromTicks((time[0] * TimeSpan.TicksPerSecond) + (time[1] / TimeSpan.NanosecondsPerTick));
    }

    static int? FindClock()
    {
        if (!OperatingSystem.IsLinux() && !OperatingSystem.IsMacOS()) return null;
        var clock = OperatingSystem.IsLinux() ? LinuxBootTime : MacMonotonicRaw;
        return ClockGetTime(clock, stackalloc nint[2]) == 0 ? clock : null;
    }

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int ClockGetTime(int clock, Span<nint> time);
}
