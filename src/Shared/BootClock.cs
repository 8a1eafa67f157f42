using System.Diagnostics;

namespace Gossip;

/// <summary>
/// A monotonic clock that goes on while the machine sleeps, as the other hosts' clocks do. On Linux and macOS <see cref="Stopwatch"/> stops
/// then, so a lease would outlast its term. On Windows it goes on.
/// </summary>
static class BootClock
{
    const int LinuxBootTime = 7; // CLOCK_BOOTTIME
    const int MacMonotonicRaw = 4; // CLOCK_MONOTONIC_RAW, which is mach_continuous_time

    /// <summary>Null where the system has no such clock, or a sandbox hides it.</summary>
    static readonly int? id = FindClock();

    public static TimeSpan SinceBoot() => id is { } clock ? PosixClock.Read(clock).GetValueOrDefault() : Stopwatch.GetElapsedTime(0);

    static int? FindClock()
    {
        if (!OperatingSystem.IsLinux() && !OperatingSystem.IsMacOS()) return null;
        var clock = OperatingSystem.IsLinux() ? LinuxBootTime : MacMonotonicRaw;
        return PosixClock.Read(clock) is null ? null : clock;
    }
}
