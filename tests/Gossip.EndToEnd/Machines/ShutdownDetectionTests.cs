namespace Gossip.EndToEnd.Machines;

/// <summary>Service managers send SIGTERM for a restart and for a shutdown. Real systemd is in <c>tests/VirtualMachine</c>.</summary>
[SystemTest]
public sealed class ShutdownDetectionTests
{
    const string Job = """
        gossip apply -f - <<'END'
        apiVersion: batch/v1
        kind: Job
        metadata: {name: long}
        spec:
          backoffLimit: 1
          template:
            spec:
              runtimeClassName: process
              restartPolicy: Never
              containers:
              - name: main
                command: [sh, -c, 'trap "printf saved, >>/var/log/pod; exit 0" TERM; printf started, >>/var/log/pod; sleep 3600 & wait']
        END
        """;

    [Fact]
    public async Task A_lone_node_stops_its_pods_only_if_the_service_manager_says_that_the_machine_shuts_down()
    {
        Assert.SkipWhen(Link.Obstacle is not null, Link.Obstacle ?? "");
        await using var link = await Link.CreateAsync(1);
        await using var machine = await FreshMachine.StartAsync(link.Machines[0]);
        await machine.OkAsync($"touch /var/log/pod; gossip init --docker none --oci off --process-isolation none --network none; {Job}");
        await machine.UntilAsync("cat /var/log/pod", "started,");

        Assert.Equal("started,", await RestartAsync(machine, Systemd("running")));
        Assert.Equal("started,saved,", await RestartAsync(machine, Systemd("stopping")));
        await machine.UntilAsync("cat /var/log/pod", "started,saved,started,");
        var log = await RestartAsync(machine, "mkdir /run/openrc; printf shutdown >/run/openrc/softlevel");
        Assert.Equal("started,saved,started,saved,", log);
        await machine.UntilAsync("cat /var/log/pod", $"{log}started,");
    }

    static string Systemd(string state) =>
        $"mkdir -p /run/systemd/system; printf '#!/bin/sh\\necho {state}' >/run/bin/systemctl; chmod +x /run/bin/systemctl";

    /// <returns>The pod's log while the node was down.</returns>
    static Task<string> RestartAsync(FreshMachine machine, string serviceManager) => machine.OkAsync($"""
        {serviceManager}
        node=$(cat /var/lib/gossip/lock.pid); kill $node; while kill -0 $node 2>/dev/null; do sleep 0.05; done
        cat /var/log/pod
        rm -rf /run/systemd /run/openrc; gossip init >/dev/null
        """);
}
