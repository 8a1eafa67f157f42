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
    public void Without_proc_nothing_is_made_up() => Assert.Null(new LinuxMachine(_ => null).Read());

    (double, double, long, long) Read()
    {
        var sample = new LinuxMachine(files.GetValueOrDefault).Read()!;
        return (sample.Cpu.TotalSeconds, sample.Cores, sample.WorkingSet, sample.Memory);
    }
}
