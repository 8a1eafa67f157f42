using System.Text.Json.Nodes;

namespace Gossip.EndToEnd.Machines;

/// <summary><c>gossip doctor</c> on a machine that is broken in one way after the other.</summary>
[SystemTest]
public sealed class DoctorTests
{
    public DoctorTests() => Assert.SkipWhen(Link.Obstacle is not null, Link.Obstacle ?? "");

    [Fact]
    public async Task Each_problem_comes_with_its_fix_and_nothing_is_left_behind()
    {
        await using var link = await Link.CreateAsync(1, Link.Internet);
        await using var machine = await FreshMachine.StartAsync(link.Machines[0]);

        var healthy = await machine.JsonAsync("gossip doctor --json");
        Assert.True((bool)healthy["healthy"]!, healthy.ToJsonString());
        Assert.Equal(
            [
                "images", "runc", "cgroups", "kernel", "forwarding", "firewall", "ranges", "ports", "clock", "disk", "volumes", "queues",
                "backups", "dotnet",
            ],
            healthy["checks"]!.AsArray().Select(check => (string)check!["check"]!).Distinct());
        Assert.Equal("", await machine.TracesAsync());

        var broken = await machine.RunAsync("""
            mount --bind /bin/false "$(command -v runc)"
            mount --bind -o ro /proc/sys/net /proc/sys/net
            nft 'add table inet wall; add chain inet wall through { type filter hook forward priority 0; policy drop; }'
            ip link add office up type bridge; ip route add 10.96.5.0/24 dev office
            mkdir /var/lib/gossip; mount -t tmpfs -o size=10m none /var/lib/gossip; fallocate -l 9800k /var/lib/gossip/file
            busybox nc -l -p 6443 >/dev/null 2>&1 &
            until ss -ltn | grep -q :6443; do sleep 0.05; done
            gossip doctor --json
            """);
        Assert.Equal(1, broken.ExitCode);
        var fixes = JsonNode.Parse(broken.Output)!["checks"]!.AsArray().ToLookup(check => (string)check!["check"]!, check => check!["fix"]);
        foreach (var (check, fix) in ((string, string)[])[
            ("runc", "--process-isolation none"), ("forwarding", "privileged"), ("firewall", "nft "), ("ranges", "--service-range"),
            ("ports", "--api"), ("images", "Correct this"), ("disk", "enlarge the disk")])
            Assert.Contains(fix, string.Join('\n', fixes[check]), StringComparison.Ordinal);
        Assert.DoesNotContain("--privileged", broken.Output, StringComparison.Ordinal);
    }
}
