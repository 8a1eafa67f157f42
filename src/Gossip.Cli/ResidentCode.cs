using System.Globalization;
using System.Runtime.InteropServices;

namespace Gossip.Cli;

/// <summary>
/// Keeps the code that a node has run in memory. A machine that is short of memory would drop it and read it again so often that the node
/// stands still: the others would call it dead, and systemd's watchdog would kill it.
/// </summary>
static partial class ResidentCode
{
    /// <summary>MLOCK_ONFAULT: a page takes no memory until it is used.</summary>
    const uint OnFault = 1;

    /// <summary>Does nothing where the process may not lock memory.</summary>
    public static void Lock()
    {
        if (!OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess) return;
        try
        {
            foreach (var (start, length) in ReadOnlyFiles(File.ReadAllLines("/proc/self/maps"))) _ = LockMemory(start, length, OnFault);
        }
        catch (Exception unable) when (unable is IOException or EntryPointNotFoundException or DllNotFoundException)
        {
            // The node works without it.
        }
    }

    /// <summary>Not the heap or a JIT compiler's code: the runtime could not give locked pages back.</summary>
    /// <param name="maps">Lines with a range, permissions, offset, device, inode and path.</param>
    internal static IEnumerable<(nuint Start, nuint Length)> ReadOnlyFiles(IEnumerable<string> maps)
    {
        foreach (var line in maps)
        {
            var fields = line.Split(' ', 6, StringSplitOptions.RemoveEmptyEntries);
            if (fields is not [var range, "r--p" or "r-xp", _, _, _, ['/', ..]]) continue;
            var ends = Array.ConvertAll(range.Split('-'), end => nuint.Parse(end, NumberStyles.HexNumber, CultureInfo.InvariantCulture));
            yield return (ends[0], ends[1] - ends[0]);
        }
    }

    [LibraryImport("libc", EntryPoint = "mlock2")]
    private static partial int LockMemory(nuint start, nuint length, uint flags);
}
