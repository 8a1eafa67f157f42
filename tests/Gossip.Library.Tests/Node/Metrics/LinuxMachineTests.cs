using Gossip.Core.Primitives;
using Gossip.Node.Metrics;

namespace Gossip.Node.Tests.Metrics;

public sealed class LinuxMachineTests
{
    const string Group = "/sys/fs/cgroup";

    readonly Dictionary<string, string> files = new()
    {
        ["/proc/stat"] = """
            cpu  600 20 200 9000 700 30 50 400 0 0
            cpu0 500 10 100 4000 300 20 20 200 0 0
            cpu1 100 10 100 5000 400 10 30 200 0 0
            intr 1 2 3 4 5 6 7 8 9
            """,
        ["/proc/meminfo"] = """
            MemTotal:        8000 kB
            MemFree:         1000 kB
            Active:          2000 kB
            Inactive:        4500 kB
            Inactive(anon):   500 kB
            Inactive(file):  4000 kB
            Unevictable:       60 kB
            """,
    };

    [Fact]
    public void Idle_time_and_inactive_files_are_not_use() => Assert.Equal((9, 2, 2560 << 10, 8000 << 10), Read());

    [Fact]
    public void Nodes_on_one_kernel_share_a_machine_unless_each_has_limits_of_its_own()
    {
        Assert.Equal(MachineOf("first", "a"), MachineOf("first", "b"));
        Assert.NotEqual(MachineOf("first", "a"), MachineOf("second", "a"));

        foreach (var unit in (string[])["a", "b"])
        {
            files[$"{Group}/{unit}/memory.max"] = "4096\n";
            files[$"{Group}/{unit}/memory.current"] = "1000\n";
            files[$"{Group}/{unit}/memory.stat"] = "anon 1\ninactive_file 100\n";
        }
        Assert.NotEqual(MachineOf("first", "a"), MachineOf("first", "b"));

        ulong MachineOf(string boot, string unit)
        {
            files["/proc/sys/kernel/random/boot_id"] = boot;
            files["/proc/self/cgroup"] = $"0::/{unit}\n";
            return new LinuxMachine(files.GetValueOrDefault, includesOwnGroup: true).Read()!.Usage.Machine;
        }
    }

    [Fact]
    public void Only_the_cores_that_the_node_may_use_count()
    {
        files["/proc/self/status"] = "Name:\tgossip\nCpus_allowed:\t2\nCpus_allowed_list:\t1-3,8\n";

        Assert.Equal((2.5, 1, 2560 << 10, 8000 << 10), Read());
    }

    [Theory]
    [InlineData("50000 100000\n", "4096\n", 3, 0.5, 900, 4096)]
    [InlineData("max 100000\n", "4096\n", 9, 2, 900, 4096)]
    [InlineData("max 100000\n", "max\n", 9, 2, 2560 << 10, 8000 << 10)]
    public void A_container_is_the_machine_for_what_it_limits(string cpu, string memory, double busy, double cores, long used, long total)
    {
        (files[$"{Group}/cpu.max"], files[$"{Group}/cpu.stat"]) = (cpu, "usage_usec 3000000\nuser_usec 1\n");
        (files[$"{Group}/memory.max"], files[$"{Group}/memory.current"]) = (memory, "1000\n");
        files[$"{Group}/memory.stat"] = "anon 1\ninactive_file 100\n";

        Assert.Equal((busy, cores, used, total), Read());
    }

    [Theory]
    [InlineData("150000\n", "4096\n", 4, 1.5, 700, 4096)]
    [InlineData("-1\n", "9223372036854771712\n", 9, 2, 2560 << 10, 8000 << 10)]
    public void So_it_is_with_cgroup_v1(string quota, string memory, double busy, double cores, long used, long total)
    {
        (files[$"{Group}/cpu/cpu.cfs_quota_us"], files[$"{Group}/cpu/cpu.cfs_period_us"]) = (quota, "100000\n");
        files[$"{Group}/cpuacct/cpuacct.usage"] = "4000000000\n";
        (files[$"{Group}/memory/memory.limit_in_bytes"], files[$"{Group}/memory/memory.usage_in_bytes"]) = (memory, "1000\n");
        files[$"{Group}/memory/memory.stat"] = "inactive_file 1\ntotal_inactive_file 300\n";

        Assert.Equal((busy, cores, used, total), Read());
    }

    [Fact]
    public void The_tightest_limit_of_a_unit_and_its_slice_counts()
    {
        files["/proc/self/cgroup"] = "0::/apps.slice/shop.service\n";
        files[$"{Group}/apps.slice/cpu.max"] = "25000 100000\n";
        files[$"{Group}/apps.slice/cpu.stat"] = "usage_usec 1\n";
        LimitMemory("/apps.slice", 9000, used: 0);
        LimitMemory("/apps.slice/shop.service", 4000, used: 0);

        Assert.Equal(new Load(250, 4000), Sample(includesOwnGroup: true).Size);
        Assert.Equal(new Load(2000, 8000 << 10), Sample().Size);
    }

    [Theory]
    [InlineData("150000", 1500)]
    [InlineData("800000", 2000)]
    public void A_nested_v1_quota_counts_up_to_the_cores(string quota, long cpu)
    {
        files["/proc/self/cgroup"] = "3:cpuset:/\n2:cpu,cpuacct:/shop\n0::/other\n";
        files[$"{Group}/cpu/shop/cpu.cfs_quota_us"] = quota;
        files[$"{Group}/cpu/shop/cpu.cfs_period_us"] = "100000";

        Assert.Equal(cpu, Sample(includesOwnGroup: true).Size.Cpu);
    }

    [Theory]
    [InlineData("MemAvailable: 102399 kB", 0, 0, true)]
    [InlineData("MemAvailable: 102400 kB", 0, 0, false)]
    [InlineData("", 950, 0, false)]
    [InlineData("", 951, 0, true)]
    [InlineData("", 1000, 500, false)]
    public void Memory_is_low_below_100_MiB_or_5_percent(string machine, int used, int cache, bool isLow)
    {
        files["/proc/meminfo"] = $"MemTotal: 8000000 kB\nActive: 1 kB\nInactive(anon): 1 kB\n{machine}";
        LimitMemory("", 1000, used, cache);

        Assert.Equal(isLow, Sample().IsMemoryLow);
    }

    [Theory]
    [InlineData("1,5")]
    [InlineData("4,5")]
    [InlineData("0-1")]
    public void The_renumbered_cores_of_LXC_all_count(string allowed)
    {
        files["/proc/self/status"] = $"Cpus_allowed_list:\t{allowed}\n";

        Assert.Equal((9, 2, 2560 << 10, 8000 << 10), Read());
    }

    [Theory]
    [InlineData("", 3000)]
    [InlineData("size 4 2048000\nc_min 4 1024000\nmemory_all_bytes 4 8192000", 2000)]
    [InlineData("size 4 2048000\nc_min 4 1024000\nmemory_all_bytes 4 99000000", 3000)]
    public void Cache_that_the_kernel_or_ZFS_would_give_back_is_not_use(string zfs, long kibibytes)
    {
        files["/proc/meminfo"] = "MemTotal: 8000 kB\nMemAvailable: 5000 kB\nActive: 7000 kB\nInactive(anon): 0 kB";
        files["/proc/spl/kstat/zfs/arcstats"] = zfs;

        Assert.Equal(kibibytes << 10, Sample().Usage.Memory.Value);
    }

    [Theory]
    [InlineData("", "memory.max", "memory.current", "")]
    [InlineData("/memory", "memory.limit_in_bytes", "memory.usage_in_bytes", "total_")]
    public void A_container_uses_the_same_memory_on_cgroup_v1_and_v2(string controller, string limit, string usage, string prefix)
    {
        files[$"{Group}{controller}/{limit}"] = "4096";
        files[$"{Group}{controller}/{usage}"] = "4000";
        string[] lines = ["active_anon 600", "inactive_anon 300", "unevictable 50", "active_file 2000", "inactive_file 1000"];
        files[$"{Group}{controller}/memory.stat"] = string.Join('\n', lines.Select(line => prefix + line));

        Assert.Equal(950, Sample().Usage.Memory.Value);
    }

    [Fact]
    public void Without_proc_nothing_is_made_up() => Assert.Null(new LinuxMachine(_ => null).Read());

    void LimitMemory(string path, int limit, int used, int cache = 0)
    {
        files[$"{Group}{path}/memory.max"] = $"{limit}";
        files[$"{Group}{path}/memory.current"] = $"{used}";
        files[$"{Group}{path}/memory.stat"] = $"inactive_file 0\nactive_file {cache}\n";
    }

    MachineSample Sample(bool includesOwnGroup = false) => new LinuxMachine(files.GetValueOrDefault, includesOwnGroup).Read()!;

    (double, double, long, long) Read()
    {
        var sample = Sample();
        return (sample.Cpu.TotalSeconds, sample.Cores, sample.WorkingSet, sample.Memory);
    }
}
