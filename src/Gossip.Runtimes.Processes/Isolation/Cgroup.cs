using System.Collections.Immutable;
using System.Globalization;
using Gossip.Core.Ports;
using Gossip.Runtimes.Processes.Kernel;

namespace Gossip.Runtimes.Processes.Isolation;

/// <summary>The control group of a pod or of one of its containers. Its folders are made and removed; the kernel does the rest.</summary>
sealed class Cgroup(CgroupTree tree, string name)
{
    const long PeriodMicroseconds = 100_000;
    const long MinShares = 2, MaxShares = 262_144, MaxWeight = 10_000; // the kernel's limits: shares in v1, weights in v2

    // What the lowest weight of v2 is worth. With the 2 shares of v1, a pod beside a busy one takes seconds to serve a small request.
    const long MinPodMilliCpu = 26;

    const int KilledWithin = 10_000; // ms; what sleeps in the kernel itself (state D) cannot be killed

    /// <summary>Below the root of each hierarchy.</summary>
    public string Path => tree.PathOf(name);

    public IEnumerable<string> Folders => tree.Folders(name);

    /// <summary>Its processes are listed in this directory and in those below.</summary>
    public string MembersFolder => tree.Folder(tree.Membership, name);

    public void Create()
    {
        foreach (var folder in Folders)
            for (var tries = 3; ; tries--)
                try
                {
                    Directory.CreateDirectory(folder);
                    break;
                }
                catch (DirectoryNotFoundException) when (tries > 0)
                {
                    // The folder above was empty just now, and taken away.
                }
        tree.PassOn(name);
    }

    /// <summary>The controllers whose limits this group, which must exist, cannot enforce.</summary>
    public ImmutableArray<string> MissingControllers() =>
        [.. CgroupTree.Limiting.Where(controller => controller == "cpu" ? !HasCpuQuota : !tree.Has(controller))];

    /// <summary>A kernel without CONFIG_CFS_BANDWIDTH has the cpu controller, but only its weights.</summary>
    bool HasCpuQuota => tree.Has("cpu") && File.Exists(At("cpu", tree.IsUnified ? "cpu.max" : "cpu.cfs_quota_us"));

    public void LimitProcesses(int most)
    {
        if (tree.Has("pids")) Write("pids", "pids.max", most);
    }

    public void LimitMemory(long bytes)
    {
        if (!tree.Has("memory")) return;
        Write("memory", tree.IsUnified ? "memory.max" : "memory.limit_in_bytes", bytes);
        // Without swap: a limit is a limit. Not every kernel counts it.
        var (swap, most) = tree.IsUnified ? ("memory.swap.max", 0L) : ("memory.memsw.limit_in_bytes", bytes);
        if (File.Exists(At("memory", swap))) Write("memory", swap, most);
    }

    public void Limit(Resources requests, Resources limits)
    {
        if (limits.Memory.Value > 0 && tree.Has("memory"))
        {
            LimitMemory(limits.Memory.Value);
            if (tree.IsUnified) Write("memory", "memory.oom.group", 1);
        }
        if (!tree.Has("cpu")) return;
        if (limits.Cpu.Value > 0 && HasCpuQuota)
        {
            var quota = Math.Max(1000, limits.Cpu.Value * PeriodMicroseconds / 1000);
            if (tree.IsUnified)
                File.WriteAllText(At("cpu", "cpu.max"), string.Create(CultureInfo.InvariantCulture, $"{quota} {PeriodMicroseconds}"));
            else Write("cpu", "cpu.cfs_quota_us", quota); // the period is 100 ms by itself
        }
        WriteWeight(requests.Cpu.Value);
    }

    /// <summary>A weight counts only among siblings, so a pod's group needs one as well as its containers' groups.</summary>
    public void SetWeight(MilliCpu request) => WriteWeight(Math.Max(request.Value, MinPodMilliCpu));

    void WriteWeight(long milliCpu)
    {
        if (!tree.Has("cpu")) return;
        var shares = Math.Clamp(milliCpu * 1024 / 1000, MinShares, MaxShares);
        var weight = 1 + (shares - MinShares) * (MaxWeight - 1) / (MaxShares - MinShares); // Kubernetes' own conversion
        Write("cpu", WeightFile, tree.IsUnified ? weight : shares);
    }

    /// <summary>Gives the group the sum of its children's weights, if it has any.</summary>
    public void SumWeights()
    {
        if (!tree.Has("cpu")) return;
        var sum = Children(tree.Folder("cpu", name)).Sum(child => Number("cpu", $"{System.IO.Path.GetFileName(child)}/{WeightFile}"));
        if (sum > 0) Write("cpu", WeightFile, Math.Min(sum, tree.IsUnified ? MaxWeight : MaxShares));
    }

    string WeightFile => tree.IsUnified ? "cpu.weight" : "cpu.shares";

    /// <summary>How often the kernel killed for want of memory. Version 1 counts that only in the victim's own group.</summary>
    public long OutOfMemoryKills => !tree.Has("memory") ? 0
        : tree.IsUnified ? Field(At("memory", "memory.events"), "oom_kill")
        : Subtree(tree.Folder("memory", name)).Sum(folder => Field($"{folder}/memory.oom_control", "oom_kill"));

    /// <summary>Null if the kernel does not count it. In version 2 it does so even without the cpu controller.</summary>
    public TimeSpan? Cpu => tree.IsUnified ? TimeSpan.FromMicroseconds(Field(At(tree.Membership, "cpu.stat"), "usage_usec"))
        : tree.Has("cpuacct") ? TimeSpan.FromMicroseconds(Number("cpuacct", "cpuacct.usage") / 1000)
        : null;

    /// <summary>What the kernel cannot reclaim, also of groups below that were removed. Null without the memory controller.</summary>
    public Bytes? Memory => tree.Has("memory") ? new Bytes(ReadMemoryStat().Unreclaimable ?? 0) : null;

    MemoryStat ReadMemoryStat() => MemoryStat.Parse(Read(At("memory", "memory.stat")));

    /// <summary>Adds what the group's controllers count.</summary>
    public ContainerStatistics AddTo(ContainerStatistics known)
    {
        if (tree.Has("cpu") && Read(At("cpu", "cpu.stat")) is var cpu && FieldOf(cpu, "nr_periods") is > 0 and var periods)
        {
            var throttled = TimeSpan.FromMicroseconds(FieldOf(cpu, "throttled_usec") ?? FieldOf(cpu, "throttled_time") / 1000 ?? 0);
            known = known with { Throttling = new CpuThrottling(periods, FieldOf(cpu, "nr_throttled") ?? 0, throttled) };
        }
        if (!tree.Has("memory")) return known;
        var memory = ReadMemoryStat();
        var all = Number("memory", tree.IsUnified ? "memory.current" : "memory.usage_in_bytes");
        return known with
        {
            Memory = all,
            WorkingSet = Math.Max(0, all - (memory.InactiveFiles ?? 0)),
            Anonymous = memory.Anonymous,
            Cache = memory.Cache,
            OomKills = OutOfMemoryKills,
        };
    }

    /// <summary>As this machine numbers them, also those in groups that a container has made below. Empty if there is no group.</summary>
    public List<int> Processes()
    {
        HashSet<int> pids = []; // one that moves down meanwhile is listed twice
        foreach (var folder in Subtree(MembersFolder))
            foreach (var line in Read($"{folder}/cgroup.procs").Split('\n', StringSplitOptions.RemoveEmptyEntries))
                pids.Add(int.Parse(line, CultureInfo.InvariantCulture));
        return [.. pids];
    }

    /// <summary>
    /// The first process of a container, which is number 1 in its own namespace, or the oldest where it is in the machine's or another
    /// container's; null when there is none (any more).
    /// </summary>
    public int? First
    {
        get
        {
            var pids = Processes();
            foreach (var pid in pids)
            {
                var status = Read(string.Create(CultureInfo.InvariantCulture, $"/proc/{pid}/status")).Split('\n');
                if (ValuesOf(status, "NSpid:") is not [_, .., "1"] || ValuesOf(status, "PPid:") is not [var parent]) continue;
                // A container inside this one has a number 1 too, but its parent is in the group.
                if (!pids.Contains(int.Parse(parent, CultureInfo.InvariantCulture))) return pid;
            }
            return ProcessTable.Oldest(pids.Select(ProcessTable.Find).OfType<ProcessStat>())?.Pid;
        }
    }

    /// <summary>Kills all in it and in those below, and what they fork meanwhile, and waits until they are gone.</summary>
    /// <returns>False when something could not be killed in time.</returns>
    public async Task<bool> KillAsync()
    {
        for (var waited = 0; ; waited += 5)
        {
            var processes = Processes().FindAll(pid => ProcessTable.Find(pid) is { IsAlive: true });
            if (processes.Count == 0) return true;
            if (waited > KilledWithin) return false;
            foreach (var pid in processes) Libc.Signal(pid, Libc.Kill);
            Thaw();
            await Task.Delay(waited == 0 ? 1 : 5).ConfigureAwait(false);
        }
    }

    /// <summary>In version 1 a frozen process, such as one of a paused container inside this one, dies only once it is thawed.</summary>
    void Thaw()
    {
        if (!tree.Has("freezer")) return;
        foreach (var folder in Subtree(tree.Folder("freezer", name)))
            try
            {
                if (Read($"{folder}/freezer.self_freezing") == "1\n") File.WriteAllText($"{folder}/freezer.state", "THAWED");
            }
            catch (IOException)
            {
                // The group has just been removed.
            }
    }

    /// <summary>With those below. Empty groups only; false when one is not.</summary>
    public bool Remove()
    {
        var gone = true;
        foreach (var folder in Folders.SelectMany(Subtree).Reverse()) gone &= !Directory.Exists(folder) || Libc.RemoveFolder(folder);
        return gone;
    }

    /// <summary>Parents first. Children are listed after their parent was visited, so a process that moves down is not missed.</summary>
    static IEnumerable<string> Subtree(string folder)
    {
        yield return folder;
        foreach (var below in Children(folder).SelectMany(Subtree)) yield return below;
    }

    static string[] Children(string folder)
    {
        try
        {
            return Directory.GetDirectories(folder);
        }
        catch (IOException)
        {
            return []; // it does not exist, or a container that manages groups of its own has just removed it
        }
    }

    string At(string controller, string file) => $"{tree.Folder(controller, name)}/{file}";
    void Write(string controller, string file, long number) =>
        File.WriteAllText(At(controller, file), number.ToString(CultureInfo.InvariantCulture));
    long Number(string controller, string file) =>
        long.TryParse(Read(At(controller, file)).AsSpan().Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : 0;

    /// <summary>Of a line of /proc/PID/status. <c>NSpid</c> has the process's number in each namespace, this one first.</summary>
    static string[] ValuesOf(string[] status, string field) =>
        Array.Find(status, line => line.StartsWith(field, StringComparison.Ordinal))?.Split('\t')[1..] ?? [];

    static long Field(string path, string field) => FieldOf(Read(path), field) ?? 0;

    static long? FieldOf(string lines, string field)
    {
        foreach (var line in lines.Split('\n'))
            if (line.Split(' ') is [var key, var text] && key == field
                && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
                return number;
        return null;
    }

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
