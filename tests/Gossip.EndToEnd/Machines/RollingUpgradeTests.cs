using System.Diagnostics;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.EndToEnd.Machines;

/// <summary>Three nodes of the last release are upgraded one at a time, and their users notice nothing.</summary>
[SystemTest]
public sealed class RollingUpgradeTests
{
    const string Address = "10.96.7.1";

    const string Web = $$"""
        apiVersion: v1
        kind: Service
        metadata: {name: web}
        spec: {clusterIP: {{Address}}, selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          replicas: 3
          selector: {matchLabels: {app: web} }
          template:
            metadata: {labels: {app: web} }
            spec:
              runtimeClassName: process
              topologySpreadConstraints:
              - maxSkew: 1
                topologyKey: kubernetes.io/hostname
                whenUnsatisfiable: DoNotSchedule
                labelSelector: {matchLabels: {app: web} }
              containers:
              - name: main
                command: [/bin/sh, -c, 'cat /proc/sys/kernel/random/uuid >/tmp/index.html; exec /bin/busybox httpd -f -p 8080 -h /tmp']
                resources: {requests: {cpu: "1"} }
                readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1}
        """;

    [Fact]
    public async Task No_write_is_lost_no_call_fails_and_no_pod_restarts()
    {
        var obstacle = Link.Obstacle ?? (Kubectl.IsThere ? null : Kubectl.Absent);
        Assert.SkipWhen(obstacle is not null, obstacle ?? "");
        var release = await Releases.DirectoryAsync(Releases.Latest);
        await using var link = await Link.CreateAsync(3);
        await using var cluster = await MachineCluster.StartAsync(link, earlier: setup => setup with { Release = release });
        await cluster.CreateAsync(Web);
        await UntilOnePodOnEachNodeAsync(cluster);
        var pages = await PagesAsync(link.Machines[0]);
        foreach (var machine in link.Machines.Skip(1)) Assert.Equal(pages, await PagesAsync(machine));
        var pods = await PodsAsync(cluster);

        var began = Stopwatch.GetTimestamp();
        await using var writers = new Writers(cluster);
        await using Callers first = Call(0), second = Call(1), third = Call(2);
        await writers.UntilReplicatedAsync();
        for (var node = 0; node < 3; node++)
        {
            await cluster.UpgradeAsync(node);
            await UntilVersionsAsync(cluster, upgraded: node + 1);
            await writers.UntilReplicatedAsync();
            await Task.WhenAll(first.MoreAsync(40), second.MoreAsync(40), third.MoreAsync(40));
        }

        Assert.All([first, second, third], callers => Assert.Empty(callers.FailedSince(began)));
        Assert.Equal(pods, await PodsAsync(cluster));
        Assert.Equal(pages, await PagesAsync(link.Machines[0]));
        var shown = await cluster.KubectlAsync(0, "get", "nodes", "-o", "wide", "--no-headers");
        Assert.Equal(3, shown.Split('\n').Count(line => line.Contains($"+gossip.{CurrentVersion} ", StringComparison.Ordinal)));
        var members = await link.Machines[0].RunAsync(GossipProgram.With().FileName, "members", "--server", "http://127.0.0.1:8080");
        Assert.Equal(3, members.Split(CurrentVersion).Length - 1);
        Assert.Equal(CurrentVersion, (await GossipProgram.RunAsync("--version")).Output.Trim());
        Assert.All(cluster.Nodes, node => Assert.DoesNotContain("NewerData", node.Said(), StringComparison.Ordinal));

        Callers Call(int machine) => new(link.Machines[machine], Address, 80, rate: 20);
    }

    static string CurrentVersion => Core.Upgrades.Releases.Current;

    /// <summary>Pods that are placed at the same moment can share a node at first. One of them then moves, which is no restart.</summary>
    static Task UntilOnePodOnEachNodeAsync(MachineCluster cluster) => LocalCluster.UntilAsync("each node runs one ready pod", async () =>
    {
        for (var observer = 0; observer < 3; observer++)
        {
            HashSet<string> names = [];
            for (var node = 1; node <= 3; node++)
                if ((await cluster.GetAsync(observer, $"gossip/v1/nodes/node-{node}/pods"))["pods"]!.AsArray() is not [{ } pod]
                    || !(bool)pod["ready"]! || (bool)pod["leaves"]! || !names.Add((string)pod["name"]!)) return false;
        }
        return true;
    });

    /// <summary>Each start of a container serves a page of its own.</summary>
    static async Task<SortedSet<string>> PagesAsync(NetworkNamespace machine)
    {
        SortedSet<string> pages = new(StringComparer.Ordinal);
        await LocalCluster.UntilAsync("three pods respond", async () =>
            pages.Add(await machine.Browser.GetStringAsync($"http://{Address}/")) && pages.Count == 3);
        return pages;
    }

    /// <summary>What changes when a pod or a container is started again.</summary>
    static async Task<string[]> PodsAsync(MachineCluster cluster) =>
    [
        .. from pod in (await cluster.GetAsync(0, "api/v1/namespaces/default/pods"))["items"]!.AsArray()
           let container = pod["status"]!["containerStatuses"]![0]!
           select $"{pod["metadata"]!["uid"]} {pod["spec"]!["nodeName"]} {container["containerID"]} {container["restartCount"]}",
    ];

    /// <summary>Every node sees all three alive and ready, and who runs which version.</summary>
    static async Task UntilVersionsAsync(MachineCluster cluster, int upgraded)
    {
        for (var observer = 0; observer < 3; observer++)
        {
            var expected = Enumerable.Range(0, 3)
                .Select(node => $"Alive [] {(node < upgraded ? CurrentVersion : Core.Upgrades.JoinCheck.OldestPeer)}").ToArray();
            await LocalCluster.UntilAsync($"node {observer + 1} sees {string.Join(", ", expected)}", async () =>
                (await cluster.GetAsync(observer, "gossip/v1/members"))["members"]!.AsArray()
                .Select(member => $"{member!["state"]} {member["conditions"]!.ToJsonString()} {member["version"]}")
                .SequenceEqual(expected));
        }
    }
}
