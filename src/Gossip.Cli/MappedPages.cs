using System.Globalization;
using System.Runtime.InteropServices;

namespace Gossip.Cli;

/// <summary>
/// Unmaps the pages of the executable and its libraries that a start or a burst of requests has touched. They stay in the page cache,
/// where the kernel can reclaim them first, and those that the process uses again are mapped again.
/// </summary>
static partial class MappedPages
{
    const int DontNeed = 4; // MADV_DONTNEED

    /// <summary>Only for a native executable on Linux: the JIT runtime writes to mappings that are read-only at other times.</summary>
    public static void Release()
    {
        try
        {
            foreach (var (start, end) in Unchanged(File.ReadAllLines("/proc/self/smaps"))) _ = Advise(start, end - start, DontNeed);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            // No /proc.
        }
    }

    /// <summary>Read-only mappings of files, without those that the loader has relocated: their changes would be lost.</summary>
    /// <param name="smaps">The lines of <c>/proc/PID/smaps</c>; see proc(5).</param>
    internal static IEnumerable<(nuint Start, nuint End)> Unchanged(IEnumerable<string> smaps)
    {
        string? range = null;
        var hasAnonymous = false;
        foreach (var fields in smaps.Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)))
            if (fields is [[.., not ':'] addresses, var access, _, _, var inode, ..])
                range = access is "r--p" or "r-xp" && inode != "0" ? addresses : null;
            else if (fields is ["Anonymous:", var resident, _]) hasAnonymous = resident != "0";
            else if (fields is ["Swap:", "0", _] && !hasAnonymous && range?.Split('-') is [var start, var end])
                yield return (Address(start), Address(end));
    }

    static nuint Address(string hex) => nuint.Parse(hex, NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    [LibraryImport("libc", EntryPoint = "madvise")]
    private static partial int Advise(nuint start, nuint length, int advice);
}
