using Gossip.Runtimes.Processes.Isolation;

namespace Gossip.Runtimes.Processes.Tests;

public sealed class CgroupTreeTests
{
    const string Unified = "cgroup2 /sys/fs/cgroup cgroup2 rw,nsdelegate 0 0\n";

    const string HybridWithoutMemory = """
        tmpfs /sys/fs/cgroup tmpfs ro,mode=755 0 0
        cgroup2 /sys/fs/cgroup/unified cgroup2 rw 0 0
        cgroup /sys/fs/cgroup/cpu,cpuacct cgroup rw,cpu,cpuacct 0 0
        cgroup /sys/fs/cgroup/devices cgroup rw,devices 0 0
        cgroup /sys/fs/cgroup/pids cgroup rw,pids 0 0

        """;

    [Theory]
    [InlineData(Unified, "cpuset cpu io memory pids\n", true, "cpu memory pids")]
    [InlineData(Unified, "cpuset cpu io pids\n", true, "cpu pids")] // Raspberry Pi OS
    [InlineData(Unified, "cpuset\n", true, "")]
    [InlineData("none /run/cilium/cgroupv2 cgroup2 rw 0 0\n" + Unified, "memory\n", true, "memory")]
    [InlineData(HybridWithoutMemory, "memory\n", false, "cpu pids")]
    [InlineData(HybridWithoutMemory + Unified, "pids\n", true, "pids")]
    public void A_missing_controller_costs_only_itself(string mounts, string offered, bool isUnified, string controllers)
    {
        var tree = CgroupTree.Find(mounts, "n", _ => offered)!;

        Assert.Equal((isUnified, controllers), (tree.IsUnified, string.Join(' ', CgroupTree.Limiting.Where(tree.Has))));
        Assert.Equal(isUnified ? "/sys/fs/cgroup/gossip/n/p" : "/sys/fs/cgroup/pids/gossip/n/p", tree.Folder(tree.Membership, "p"));
    }

    [Fact]
    public void Without_a_hierarchy_that_runc_uses_there_is_no_tree() =>
        Assert.Null(CgroupTree.Find("tmpfs /sys/fs/cgroup tmpfs rw 0 0\ncgroup /sys/fs/cgroup/systemd cgroup rw,name=systemd 0 0\n", "n"));

    [Fact]
    public void The_condition_names_the_limit_and_the_remedy()
    {
        Assert.Null(new IsolationSupport(null, []).LimitsProblem);
        Assert.Matches("^memory limits .* cgroup_enable=memory", new IsolationSupport(null, ["memory"]).LimitsProblem);
        Assert.Matches("^cpu limits .* container .*Delegate=", new IsolationSupport(null, ["cpu"]) { IsInContainer = true }.LimitsProblem);
    }
}
