using System.Runtime.InteropServices;

namespace Gossip.Node.Metrics;

/// <summary>Asks the operating system what the whole machine uses. It keeps nothing between two calls.</summary>
static partial class MachineMeter
{
    const string LibSystem = "/usr/lib/libSystem.dylib";

    /// <summary>Null if the system does not tell.</summary>
    /// <param name="includesOwnGroup">See <see cref="LinuxMachine"/>.</param>
    public static MachineSample? Read(bool includesOwnGroup = false) =>
        OperatingSystem.IsLinux() ? new LinuxMachine(ReadFile, includesOwnGroup).Read()
        : OperatingSystem.IsWindows() ? ReadWindows()
        : OperatingSystem.IsMacOS() ? ReadMacOS()
        : null;

    static string? ReadFile(string path)
    {
        try
        {
            return File.Exists(path) ? File.ReadAllText(path) : null;
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    static MachineSample? ReadWindows()
    {
        Span<long> memory = [64, 0, 0, 0, 0, 0, 0, 0]; // MEMORYSTATUSEX: its length, then total and available physical bytes
        if (!GetSystemTimes(out var idle, out var kernel, out var user) || !GlobalMemoryStatusEx(memory)) return null;
        var busy = TimeSpan.FromTicks(kernel - idle + user); // the kernel's time includes the idle time
        return new MachineSample(busy, memory[1] - memory[2], Environment.ProcessorCount, memory[1]);
    }

    static MachineSample? ReadMacOS()
    {
        const int CpuLoadInfo = 3, User = 0, System = 1, Nice = 3; // host_cpu_load_info, in hundredths of a second
        const int VmInfo64 = 4, Active = 1, Wired = 3, Compressed = 32; // vm_statistics64 as 32-bit words, in pages
        Span<uint> ticks = stackalloc uint[4], pages = stackalloc uint[38];
        var (host, tickWords, pageWords) = (mach_host_self(), ticks.Length, pages.Length);
        if (host_statistics(host, CpuLoadInfo, ticks, ref tickWords) != 0 || host_statistics64(host, VmInfo64, pages, ref pageWords) != 0)
            return null;
        return new MachineSample(
            TimeSpan.FromMilliseconds(10 * ((long)ticks[User] + ticks[System] + ticks[Nice])),
            ((long)pages[Active] + pages[Wired] + pages[Compressed]) * Environment.SystemPageSize,
            Environment.ProcessorCount, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);
    }

    [LibraryImport("kernel32")]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool GetSystemTimes(out long idle, out long kernel, out long user);

    [LibraryImport("kernel32")]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool GlobalMemoryStatusEx(Span<long> status);

    [LibraryImport(LibSystem)]
    private static partial uint mach_host_self();

    [LibraryImport(LibSystem)]
    private static partial int host_statistics(uint host, int flavor, Span<uint> info, ref int words);

    [LibraryImport(LibSystem)]
    private static partial int host_statistics64(uint host, int flavor, Span<uint> info, ref int words);
}
