using Gossip.Runtimes.Processes.Isolation;

namespace Gossip.Runtimes.Processes.Tests;

public sealed class IsolationAdviceTests
{
    const string Sys = "sysfs /sys sysfs rw,nosuid 0 0\n", ReadOnlySys = "sysfs /sys sysfs ro,nosuid 0 0\n";
    const string Cgroups = "cgroup /sys/fs/cgroup cgroup2 rw 0 0\n", ReadOnlyCgroups = "cgroup /sys/fs/cgroup cgroup2 ro 0 0\n";
    const string Hybrid = "tmpfs /sys/fs/cgroup tmpfs ro,mode=755 0 0\ncgroup /sys/fs/cgroup/pids cgroup rw,pids 0 0\n";

    [Theory]
    [InlineData(Sys + Cgroups)]
    [InlineData(Sys + Hybrid)]
    [InlineData(Sys + ReadOnlyCgroups + Cgroups)]
    public void A_node_with_all_rights_gets_none(string mounts) => Assert.Null(Advice(mounts));

    [Fact]
    public void Only_a_container_that_is_not_privileged_is_told_to_be()
    {
        Assert.Matches("CAP_SYS_ADMIN.*--privileged", Advice(ReadOnlySys + ReadOnlyCgroups, hasSysAdmin: false));
        Assert.Matches("read-only.*--privileged", Advice(ReadOnlySys + ReadOnlyCgroups));
        Assert.Matches("^(?!.*--privileged).*read-only volume.*ProtectControlGroups=", Advice(Sys + Cgroups + ReadOnlyCgroups));
        Assert.Matches("^(?!.*--privileged).*rootless", Advice(Sys + Cgroups, users: "0 1000 1\n1 100000 65536\n"));
        Assert.Equal(IsolationAdvice.LoadOverlay, Advice(Sys + Cgroups, types: "nodev\ttmpfs\n"));
    }

    static string? Advice(string mounts, bool hasSysAdmin = true, string users = "0 0 4294967295\n", string types = "nodev\toverlay\n") =>
        IsolationAdvice.For(hasSysAdmin, path => path switch
        {
            "/proc/self/mounts" => mounts,
            "/proc/self/uid_map" => users,
            _ => types,
        });
}
