using System.Globalization;

namespace Gossip.Node.Metrics;

/// <summary>
/// Measures a Linux machine. A node in a container with a CPU or memory limit offers that limit to pods, so for that resource the
/// container is the machine. The container's cgroup is the root of the hierarchy that the node sees.
/// </summary>
/// <param name="file">The text of a file; null if there is none.</param>
sealed class LinuxMachine(Func<string, string?> file)
{
    const string Group = "/sys/fs/cgroup";
    const double TicksPerSecond = 100; // USER_HZ

    /// <summary>Null if /proc is missing or hidden.</summary>
    public MachineSample? Read() => (LimitedCpu() ?? WholeCpu(), WholeMemory()) is ({ } cpu, { } whole)
        && (LimitedMemory(whole.Total) ?? whole) is var memory
        ? new MachineSample(cpu.Busy, memory.WorkingSet, cpu.Cores, memory.Total)
        : null;

    /// <summary>Of the cores that the node may run on. Idle, waiting for I/O and stolen time are not use (proc_stat(5)).</summary>
    (TimeSpan Busy, double Cores)? WholeCpu()
    {
        var allowed = Words(file("/proc/self/status"), "Cpus_allowed_list:") is [_, var list] ? list : null;
        var (ticks, cores) = (0L, 0);
        foreach (var line in (file("/proc/stat") ?? "").Split('\n').TakeWhile(line => line.StartsWith("cpu", StringComparison.Ordinal)))
        {
            if (line.Split(' ') is not [var name, var user, var nice, var system, _, _, var irq, var softIrq, ..]) continue;
            if (Number(name[3..]) is not { } core || allowed is not null && !Contains(allowed, core)) continue;
            ticks += Number(user) + Number(nice) + Number(system) + Number(irq) + Number(softIrq) ?? 0;
            cores++;
        }
        return cores == 0 ? null : (TimeSpan.FromSeconds(ticks / TicksPerSecond), cores);
    }

    (TimeSpan Busy, double Cores)? LimitedCpu()
    {
        if (file($"{Group}/cpu.max")?.Split(' ') is [var max, var period] && (double?)Number(max) / Number(period) is { } cores)
            return Field(file($"{Group}/cpu.stat"), "usage_usec") is { } used ? (TimeSpan.FromMicroseconds(used), cores) : null;
        return (double?)Number(file($"{Group}/cpu/cpu.cfs_quota_us")) / Number(file($"{Group}/cpu/cpu.cfs_period_us")) is { } share
            && Number(file($"{Group}/cpuacct/cpuacct.usage")) is { } nanoseconds
            ? (TimeSpan.FromMicroseconds(nanoseconds / 1000), share)
            : null;
    }

    /// <summary>As the kubelet has it: anonymous memory and files, but for the inactive files.</summary>
    (long WorkingSet, long Total)? WholeMemory()
    {
        var info = file("/proc/meminfo");
        return Field(info, "Active:") + Field(info, "Inactive(anon):") + (Field(info, "Unevictable:") ?? 0) is { } used
            && Field(info, "MemTotal:") is { } total
            ? (used << 10, total << 10)
            : null;
    }

    (long WorkingSet, long Total)? LimitedMemory(long machine)
    {
        return Read(Group, "memory.max", "memory.current", "inactive_file")
            ?? Read($"{Group}/memory", "memory.limit_in_bytes", "memory.usage_in_bytes", "total_inactive_file");

        (long, long)? Read(string group, string max, string usage, string inactive) =>
            Number(file($"{group}/{max}")) is { } limit && limit < machine
            && Number(file($"{group}/{usage}")) - Field(file($"{group}/memory.stat"), inactive) is { } used
                ? (Math.Max(0, used), limit)
                : null;
    }

    /// <param name="list">Such as <c>0-3,8</c>.</param>
    static bool Contains(string list, long core) =>
        list.Split(',').Select(range => range.Split('-')).Any(range => Number(range[0]) <= core && core <= Number(range[^1]));

    static long? Field(string? text, string name) => Words(text, name) is [_, var value, ..] ? Number(value) : null;

    /// <summary>Of the line that begins with a word.</summary>
    static string[]? Words(string? text, string first) => text?.Split('\n')
        .Where(line => line.StartsWith(first, StringComparison.Ordinal))
        .Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)).FirstOrDefault(words => words[0] == first);

    /// <summary>Null for no number, and for <c>max</c> and <c>-1</c>, which mean no limit.</summary>
    static long? Number(string? text) =>
        long.TryParse(text.AsSpan().Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
