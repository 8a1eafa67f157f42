using System.ComponentModel;
using System.Diagnostics;

namespace Gossip.Mutants;

/// <summary>Core never waits, so a mutant that hangs uses the processor. By the wall clock, a starved one would count as caught.</summary>
internal static class ProcessorTimeout
{
    /// <param name="progress">The timeout starts again when this changes.</param>
    /// <returns>False if the process still runs.</returns>
    public static bool WaitForExit(Process process, TimeSpan timeout, Func<int> progress, CancellationToken cancel)
    {
        var deadline = timeout;
        for (var seen = 0; !process.WaitForExit(TimeSpan.FromSeconds(1));)
        {
            if (TimeOf(process) is not { } used) continue;
            var current = progress();
            if (current != seen) deadline = used + timeout;
            seen = current;
            if (used > deadline || cancel.IsCancellationRequested) return false;
        }
        return true;
    }

    /// <summary>Null if it has just ended.</summary>
    static TimeSpan? TimeOf(Process process)
    {
        try
        {
            return process.TotalProcessorTime;
        }
        catch (Exception gone) when (gone is InvalidOperationException or Win32Exception)
        {
            return null;
        }
    }
}
