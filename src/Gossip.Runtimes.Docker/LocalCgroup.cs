using Gossip.Core.Ports;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Docker;

/// <summary>The memory cgroup of an engine's container, if that runs on this machine.</summary>
/// <param name="directory">Null if it does not.</param>
/// <param name="pid">Of its first process.</param>
sealed class LocalCgroup(string? directory, int pid)
{
    /// <param name="pid">Of its first process. If the engine is on another machine, it means another process here.</param>
    public static LocalCgroup Find(string container, int pid) =>
        new(DirectoryOf(container, Read(FormattableString.Invariant($"/proc/{pid}/cgroup"))), pid);

    /// <summary>The group that is named after the container. The process may be in one below it.</summary>
    /// <param name="groups">The process's file <c>cgroup</c>.</param>
    public static string? DirectoryOf(string container, string groups)
    {
        var lines = Array.ConvertAll(groups.Split('\n'), line => line.Split(':', 3));
        var ofVersion1 = Array.Find(lines, line => line is [_, var controllers, _] && controllers.Split(',').Contains("memory"));
        if ((ofVersion1 ?? Array.Find(lines, line => line is ["0", "", _])) is not [_, _, var path]) return null;

        var parts = path.Split('/');
        var named = Array.FindIndex(parts, part => part.Contains(container, StringComparison.Ordinal));
        return named < 0 ? null : $"/sys/fs/cgroup{(ofVersion1 is null ? "" : "/memory")}{string.Join('/', parts[..(named + 1)])}";
    }

    /// <summary>The container runs on this machine, and this process sees it.</summary>
    public bool IsHere => directory is not null;

    public MemoryStat ReadMemory() => MemoryStat.Parse(directory is null ? "" : Read($"{directory}/memory.stat"));

    /// <summary>The bytes in the container's <c>/dev/shm</c>; 0 if this process cannot see it.</summary>
    public long MeasureShm() => directory is null ? 0 : MemoryMounts.UsedIn(FormattableString.Invariant($"/proc/{pid}/root/dev/shm"));

    static string Read(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
