using System.Diagnostics;

namespace Gossip.EndToEnd.Machines;

/// <summary>A real systemd-resolved, with a bus of its own.</summary>
[SystemTest]
public sealed class MachineResolverTests
{
    static readonly string? Resolved = Array.Find(["/lib/systemd/systemd-resolved", "/usr/local/bin/systemd-resolved"], File.Exists);

    [Fact]
    public async Task Programs_of_the_machine_find_the_clusters_names()
    {
        var obstacle = FaultyMachines.Obstacle ?? (Resolved is null ? "systemd-resolved is not installed" : null);
        Assert.SkipWhen(obstacle is not null, obstacle ?? "");
        await using var link = await Link.CreateAsync(1);
        var machine = link.Machines[0];
        await machine.SeparateRunAsync();
        // udev gives a new bridge a MAC address, after which it has no carrier.
        await machine.RunAsync("sh", "-ec", "ip link add gossip0 type bridge; ip link set gossip0 address 02:00:00:00:00:01");
        using var daemons = TestProcess.Start(machine.Around(new ProcessStartInfo("sh", ["-ec", $"""
            mkdir /run/dbus /run/systemd
            printf 'root:x:0:0::/:\nsystemd-resolve:x:0:0::/:\n' >/run/passwd && mount --bind /run/passwd /etc/passwd
            bus=$(dbus-daemon --session --address=unix:path=/run/dbus/system_bus_socket --fork --print-pid)
            {Resolved} 2>/dev/null &
            read end || kill $! $bus
            """]) { RedirectStandardInput = true }))!;
        await using var keepsThemAlive = daemons.StandardInput;
        await using var cluster = await MachineCluster.StartAsync(link);

        await cluster.KubectlAsync(0, "create", "service", "clusterip", "web", "--tcp=80");

        await LocalCluster.UntilAsync("the machine's resolver knows it", () => machine.ResolvesAsync("web", "127.0.0.53"));
        Assert.EndsWith(": no\n", await machine.RunAsync("resolvectl", "default-route", "gossip0"), StringComparison.Ordinal);
    }
}
