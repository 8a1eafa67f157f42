using static Gossip.Formats.Tests.Compose.ComposeFile;

namespace Gossip.Formats.Tests.Compose;

public class ProcessSettingsTests
{
    [Theory]
    [InlineData("tty: true", "gossip.dev~cluster-variables", "'false'")]
    [InlineData("init: true", "init.gossip.dev~web", "'true'")]
    [InlineData("ulimits: {memlock: -1, nofile: {soft: 1, hard: 2}}", "ulimits.gossip.dev~web", "'memlock=-1:-1,nofile=1:2'")]
    [InlineData("tmpfs: ['/a:uid=5,gid=6,mode=750', /b]", "gossip.dev~tmpfs", "'a-0=5:6:750,b-1=0:0:1777'")]
    [InlineData("volumes: [{type: tmpfs, target: /a, tmpfs: {mode: 0700}}]", "gossip.dev~tmpfs", "'a-0=0:0:700'")]
    public void A_key_becomes_an_annotation(string keys, string annotation, string expected)
    {
        var converted = Web(keys);
        Assert.Equal(expected, converted.Template().At($"metadata/annotations/{annotation}"));
        Assert.Empty(converted.Warnings);
    }

    [Theory]
    [InlineData("ulimits: {nofile: {soft: -1, hard: 2}}", "no lower")]
    [InlineData("ulimits: {nofile: '1,core=1'}", "whole number")]
    [InlineData("ulimits: {files: 1}", "is not a limit")]
    public void A_limit_that_the_kernel_would_reject_is_an_error(string keys, string message) =>
        Assert.Contains(message, Assert.Single(Web(keys).Errors), StringComparison.Ordinal);

    [Fact]
    public void Only_a_value_that_asks_for_something_is_rejected()
    {
        Assert.Empty(Web("runtime: runc, isolation: default, cgroup: private, userns_mode: host, ipc: private").Errors);
        Assert.Empty(Web("cpuset: '', uts: '', cpu_count: 0, storage_opt: {}, device_cgroup_rules: []").Errors);
        Assert.Equal(4, Web("runtime: runsc, cgroup: host, cpuset: '0', cpu_count: 1").Errors.Count());
    }

    [Fact]
    public void A_container_gets_no_real_time_priority()
    {
        var converted = Web("ulimits: {rtprio: 99}");
        Assert.Equal("", converted.Template().At("metadata/annotations/ulimits.gossip.dev~web"));
        Assert.Contains("SYS_NICE", Assert.Single(converted.Warnings), StringComparison.Ordinal);
    }
}
