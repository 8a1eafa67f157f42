using System.Runtime.InteropServices;
using Gossip.Core.Ports;
using Gossip.Core.View;

namespace Gossip.Node.Runtimes;

/// <summary>What a node's status says about its machine.</summary>
static class MachineReport
{
    public static MachineInfo Read() => new(
        RuntimeInformation.OSDescription,
        OperatingSystem.IsLinux() ? TextOf("/proc/sys/kernel/osrelease").Trim() : Environment.OSVersion.Version.ToString());

    /// <summary>Without a message while there is enough.</summary>
    public static NodeCondition MemoryCondition(bool isLow) =>
        new("MemoryPressure", "True", "MemoryLow", isLow ? "less than 100 MiB of memory is available: stop or limit some pods" : "");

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
