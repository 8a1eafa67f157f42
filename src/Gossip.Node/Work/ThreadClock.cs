using System.Runtime.InteropServices;

namespace Gossip.Node.Work;

/// <summary>The CPU time of the calling thread. .NET has only that of the whole process.</summary>
static partial class ThreadClock
{
    /// <summary>CLOCK_THREAD_CPUTIME_ID.</summary>
    static readonly int Clock = OperatingSystem.IsMacOS() ? 16 : 3;

    const nint CurrentThread = -2;

    public static TimeSpan CpuTime()
    {
        if (OperatingSystem.IsWindows())
        {
            _ = GetThreadTimes(CurrentThread, out _, out _, out var kernel, out var user);
            return TimeSpan.FromTicks(kernel + user);
        }
        Span<nint> time = stackalloc nint[2];
        _ = ClockGetTime(Clock, time);
        return TimeSpan.FromTicks((time[0] * TimeSpan.TicksPerSecond) + (time[1] / TimeSpan.NanosecondsPerTick));
    }

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int ClockGetTime(int clock, Span<nint> time);

    [LibraryImport("kernel32")]
    private static partial int GetThreadTimes(nint thread, out long created, out long exited, out long kernel, out long user);
}
