using System.Globalization;

namespace Gossip.Core.Ports;

/// <summary>Reads a cgroup's <c>memory.stat</c>, of version 1 or 2.</summary>
/// <param name="valueOf">The value of a line; null if there is none.</param>
readonly struct MemoryStat(Func<string, long?> valueOf)
{
    /// <summary>
    /// What the kernel cannot reclaim without swap: the programs' own memory, shared memory, files in a tmpfs and locked pages.
    /// </summary>
    public long? Unreclaimable => Total("active_anon") + Total("inactive_anon") + (Total("unevictable") ?? 0);

    /// <summary>The programs' own memory.</summary>
    public long? Anonymous => valueOf("total_rss") ?? valueOf("anon");

    public long? Cache => valueOf("total_cache") ?? valueOf("file");

    public long? InactiveFiles => Total("inactive_file");

    public long? ActiveFiles => Total("active_file");

    public static MemoryStat Parse(string text)
    {
        Dictionary<string, long> fields = []; // looked up only
        foreach (var line in text.Split('\n'))
            if (line.Split(' ') is [var name, var value] && long.TryParse(value, CultureInfo.InvariantCulture, out var bytes))
                fields[name] = bytes;
        return new MemoryStat(name => fields.TryGetValue(name, out var bytes) ? bytes : null);
    }

    /// <summary>In version 1, only the lines with this prefix include the groups below.</summary>
    long? Total(string name) => valueOf($"total_{name}") ?? valueOf(name);
}
