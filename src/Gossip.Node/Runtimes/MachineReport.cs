using System.Globalization;
using System.Runtime.InteropServices;
using Gossip.Core.Ports;
using Gossip.Core.View;

namespace Gossip.Node.Runtimes;

/// <summary>What a node's status says about its machine.</summary>
static class MachineReport
{
    /// <summary>The kubelet's default threshold.</summary>
    const long MinAvailableKiB = 100 << 10;

    static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    public static MachineInfo Read() => new(
        RuntimeInformation.OSDescription,
        OperatingSystem.IsLinux() ? TextOf("/proc/sys/kernel/osrelease").Trim() : Environment.OSVersion.Version.ToString());

    /// <summary>Sets and clears the condition MemoryPressure until it is disposed. Null where memory is not measured.</summary>
    public static IDisposable? WatchMemory(Action<NodeCondition> set, TimeProvider time) => OperatingSystem.IsLinux()
        ? time.CreateTimer(_ => set(MemoryCondition(TextOf("/proc/meminfo"))), null, Interval, Interval)
        : null;

    /// <summary>Without a message while there is enough.</summary>
    public static NodeCondition MemoryCondition(string meminfo)
    {
        var line = meminfo.Split('\n').FirstOrDefault(one => one.StartsWith("MemAvailable:", StringComparison.Ordinal));
        var isLow = line?.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [_, var number, ..]
            && long.TryParse(number, CultureInfo.InvariantCulture, out var available) && available < MinAvailableKiB;
        return new("MemoryPressure", "True", "MemoryLow", isLow ? "less than 100 MiB of memory is available: stop or limit some pods" : "");
    }

    static string TextOf(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
