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
        // A sandbox may hide the clock. Wall time is never less.
        if (!OperatingSystem.IsWindows()) return PosixClock.Read(Clock) ?? BootClock.SinceBoot();
        _ = GetThreadTimes(CurrentThread, out _, out _, out var kernel, out var user);
        return TimeSpan.FromTicks(kernel + user);
    }

    [LibraryImport("kernel32")]
    private static partial int GetThreadTimes(nint thread, out long created, out long exited, out long kernel, out long user);
}
