using System.Globalization;
using Gossip.Core.Ports;

namespace Gossip.Node.Metrics;

/// <summary>
/// Measures a Linux machine. A node in a container with a CPU or memory limit offers that limit to pods, so for that resource the
/// container is the machine. The container's cgroup is the root of the hierarchy that the node sees.
/// </summary>
/// <param name="file">The text of a file; null if there is none.</param>
/// <param name="includesOwnGroup">Limits further down count too, on the way to this process's cgroup: a systemd unit or slice.</param>
sealed class LinuxMachine(Func<string, string?> file, bool includesOwnGroup = false)
{
    /// <param name="Available">Free, or file cache that the kernel can drop.</param>
    sealed record Memory(long WorkingSet, long Unreclaimable, long Total, long? Available)
    {
        /// <summary>The kubelet's default threshold, but at most 5 %, or a small container would always be low.</summary>
        public bool IsLow => Available < Math.Min(100 << 20, Total / 20);
    }

    sealed record Cpu(TimeSpan Busy, double Cores);

    const string Root = "/sys/fs/cgroup";
    const double TicksPerSecond = 100; // USER_HZ

    readonly string[] ownGroups = includesOwnGroup ? file("/proc/self/cgroup")?.Split('\n') ?? [] : [];

    /// <summary>Null if /proc is missing or hidden.</summary>
    public MachineSample? Read()
    {
        var allCores = WholeCpu();
        var cpu = Groups("cpu").Select(LimitedCpu).Append(allCores).OfType<Cpu>().MinBy(one => one.Cores);
        if (cpu is null || WholeMemory() is not { } whole) return null;
        Memory[] levels = [whole, .. Groups("memory").Select(group => LimitedMemory(group, whole.Total)).OfType<Memory>()];
        var memory = levels.MinBy(level => level.Total)!;
        var isLimited = cpu != allCores || memory != whole;
        var limitedPart = isLimited ? $"{Environment.MachineName} {string.Join(' ', ownGroups)}" : "";
        return new MachineSample(cpu.Busy, memory.WorkingSet, cpu.Cores, memory.Total)
        {
            Identity = file("/proc/sys/kernel/random/boot_id") + limitedPart,
            Unreclaimable = memory.Unreclaimable,
            IsMemoryLow = levels.Any(level => level.IsLow),
        };
    }

    /// <summary>The paths of the cgroups whose limits count, from the root down. Version 2 names no controller (cgroups(7)).</summary>
    IEnumerable<string> Groups(string controller)
    {
        var path = "";
        yield return path;
        foreach (var part in (PathIn(controller) ?? PathIn("") ?? "").Split('/', StringSplitOptions.RemoveEmptyEntries))
            yield return path += $"/{part}";

        string? PathIn(string hierarchy) => ownGroups.Select(line => line.Split(':', 3))
            .FirstOrDefault(fields => fields.Length == 3 && fields[1].Split(',').Contains(hierarchy, StringComparer.Ordinal))?[2];
    }

    /// <summary>Of the cores that the node may run on. Idle, waiting for I/O and stolen time are not use (proc_stat(5)).</summary>
    Cpu? WholeCpu()
    {
        var allowed = Words(file("/proc/self/status"), "Cpus_allowed_list:") is [_, var list] ? list : null;
        List<(long Core, long Ticks)> all = [];
        foreach (var line in (file("/proc/stat") ?? "").Split('\n').TakeWhile(line => line.StartsWith("cpu", StringComparison.Ordinal)))
        {
            if (line.Split(' ') is not [var name, var user, var nice, var system, _, _, var irq, var softIrq, ..]) continue;
            if (Number(name[3..]) is not { } core) continue;
            all.Add((core, Number(user) + Number(nice) + Number(system) + Number(irq) + Number(softIrq) ?? 0));
        }

        // In LXC, the file has only the container's cores, numbered from 0, while the list has the machine's numbers.
        var own = allowed is null ? all : all.FindAll(one => Contains(allowed, one.Core));
        var isRenumbered = allowed is not null && (own.Count == 0 || CountOf(allowed) == all.Count);
        var cores = isRenumbered ? all : own;
        return cores.Count == 0 ? null : new Cpu(TimeSpan.FromSeconds(cores.Sum(one => one.Ticks) / TicksPerSecond), cores.Count);
    }

    Cpu? LimitedCpu(string group)
    {
        if (file($"{Root}{group}/cpu.max")?.Split(' ') is [var max, var period] && (double?)Number(max) / Number(period) is { } cores)
            return Field(file($"{Root}{group}/cpu.stat"), "usage_usec") is { } used ? new(TimeSpan.FromMicroseconds(used), cores) : null;
        if (Number(file($"{Root}/cpu{group}/cpu.cfs_quota_us")) is not { } quota
            || (double)quota / Number(file($"{Root}/cpu{group}/cpu.cfs_period_us")) is not { } share) return null;
        // Where cpuacct is mounted apart from cpu, it may lack the group. This process is then all that is known to be in it.
        var nanoseconds = Number(file($"{Root}/cpuacct{group}/cpuacct.usage"));
        return new Cpu(nanoseconds is null ? Environment.CpuUsage.TotalTime : TimeSpan.FromMicroseconds(nanoseconds.Value / 1000), share);
    }

    /// <summary>The working set is the kubelet's: anonymous memory and files, but for the inactive files.</summary>
    Memory? WholeMemory()
    {
        var info = file("/proc/meminfo");
        var workingSet = (Field(info, "Active:") + Field(info, "Inactive(anon):") + (Field(info, "Unevictable:") ?? 0)) << 10;
        if (workingSet is null || Field(info, "MemTotal:") << 10 is not { } total) return null;
        var available = (Field(info, "MemAvailable:") << 10) + ZfsCache(total);
        return new Memory(workingSet.Value, Math.Max(0, total - available ?? workingSet.Value), total, available);
    }

    /// <summary>What ZFS would give back. The kernel does not count it as available.</summary>
    long ZfsCache(long total)
    {
        var stats = file("/proc/spl/kstat/zfs/arcstats");

        // In LXC, these figures are the machine's, and none of it is in the container's memory.
        var isOfThisMachine = Value("memory_all_bytes") is not { } all || all <= total + (total / 10);
        return isOfThisMachine ? Math.Max(0, Value("size") - Value("c_min") ?? 0) : 0;

        long? Value(string name) => Words(stats, name) is [_, _, var value] ? Number(value) : null;
    }

    Memory? LimitedMemory(string group, long machine)
    {
        return Read($"{Root}{group}", "memory.max", "memory.current")
            ?? Read($"{Root}/memory{group}", "memory.limit_in_bytes", "memory.usage_in_bytes");

        Memory? Read(string directory, string max, string usage)
        {
            if (Number(file($"{directory}/{max}")) is not { } limit || limit >= machine) return null;
            var stat = MemoryStat.Parse(file($"{directory}/memory.stat") ?? "");
            if (Number(file($"{directory}/{usage}")) - stat.InactiveFiles is not { } used) return null;
            var withoutFiles = Math.Max(0, used - (stat.ActiveFiles ?? 0));
            return new Memory(Math.Max(0, used), stat.Unreclaimable ?? withoutFiles, limit, limit - withoutFiles);
        }
    }

    /// <param name="list">Such as <c>0-3,8</c>.</param>
    static bool Contains(string list, long core) =>
        list.Split(',').Select(range => range.Split('-')).Any(range => Number(range[0]) <= core && core <= Number(range[^1]));

    static long CountOf(string list) =>
        list.Split(',').Select(range => range.Split('-')).Sum(range => Number(range[^1]) - Number(range[0]) + 1 ?? 0);

    static long? Field(string? text, string name) => Words(text, name) is [_, var value, ..] ? Number(value) : null;

    /// <summary>Of the line that begins with a word.</summary>
    static string[]? Words(string? text, string first) => text?.Split('\n')
        .Where(line => line.StartsWith(first, StringComparison.Ordinal))
        .Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)).FirstOrDefault(words => words[0] == first);

    /// <summary>Null for no number, and for <c>max</c> and <c>-1</c>, which mean no limit.</summary>
    static long? Number(string? text) =>
        long.TryParse(text.AsSpan().Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
