using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.EndToEnd.Machines;

/// <summary>Ways between machines without a link in common, as in many clouds: VXLAN, and WireGuard where asked for.</summary>
[SystemTest]
public sealed class TunnelsTests
{
    /// <summary>More than fits one packet, so that packets of full length are tried.</summary>
    const int PageLength = 300_000;

    static readonly string Pods = $$"""
        apiVersion: apps/v1
        kind: DaemonSet
        metadata: {name: web}
        spec:
          selector: {matchLabels: {app: web} }
          template:
            metadata: {labels: {app: web} }
            spec:
              runtimeClassName: process
              terminationGracePeriodSeconds: 1
              containers:
              - name: main
                command:
                - /bin/sh
                - -c
                - |
                  head -c {{PageLength}} /dev/zero >/tmp/page
                  cat /proc/sys/kernel/random/uuid >/tmp/life
                  exec /bin/busybox httpd -f -p 8080 -h /tmp
        """;

    internal static readonly string? NoWireGuard = ((string[])["wg", "wireguard-go"])
        .FirstOrDefault(tool => !File.Exists($"/usr/bin/{tool}")) is { } missing ? $"'{missing}' is not installed" : null;

    [Fact]
    public async Task Machines_encrypt_as_soon_as_both_do_while_their_pods_run_on()
    {
        await using var link = await SeparateMachinesAsync();
        await using var cluster = await MachineCluster.StartAsync(link);
        var pods = await StartPodsAsync(cluster);
        await UntilWaysAreAsync(cluster, pods, "vxlan vxlan vxlan");
        // As in 0.5.0, the machine calls from its own address, which a peer of that release relies on.
        var route = await link.Machines[0].RunAsync("ip", "route", "get", pods[1].Ip);
        Assert.Contains($"src {link.Machines[0].Address} ", route, StringComparison.Ordinal);

        await cluster.RestartAsync(0, words => [.. words, "--encrypt"]);
        await UntilWaysAreAsync(cluster, pods, "vxlan vxlan vxlan"); // nobody else does yet
        await cluster.RestartAsync(1, words => [.. words, "--encrypt"]);
        await UntilWaysAreAsync(cluster, pods, "wg vxlan vxlan");
        var before = await HeardAsync(link.Machines[0]);
        Assert.Equal(PageLength, await ReadAsync(cluster, pods[0], pods[1]));
        Assert.InRange(await HeardAsync(link.Machines[0]) - before, PageLength, 2 * PageLength);
        // What the machine itself calls comes back by the same way.
        Assert.Equal(PageLength, (await link.Machines[0].Browser.GetByteArrayAsync($"http://{pods[1].Ip}:8080/page")).Length);
        Assert.InRange(await HeardAsync(link.Machines[0]) - before, 2 * PageLength, 3 * PageLength);
        Assert.Contains("10.0.2.2, encrypted", (await GossipProgram.RunAsync(
            link.Machines[0].Around(GossipProgram.With("net", "--server", "http://127.0.0.1:8080")))).Output, StringComparison.Ordinal);

        Assert.Contains(
            Ipv4Range.Around(Ipv4.TryParse(pods[1].Ip)!.Value, 23).ToString(),
            await link.Machines[0].RunAsync("ip", "route", "show", "type", "unreachable"), StringComparison.Ordinal);
        await link.Machines[0].RunAsync("ip", "link", "delete", "gsp-wg");
        await UntilWaysAreAsync(cluster, pods, "wg vxlan vxlan");

        await cluster.RestartAsync(1, words => words.Where(word => word != "--encrypt"));
        await UntilWaysAreAsync(cluster, pods, "vxlan vxlan vxlan");
        Assert.DoesNotContain("gsp-wg", await link.Machines[1].RunAsync("ip", "link"), StringComparison.Ordinal);
        Assert.Equal(pods, await PodsAsync(cluster));
    }

    [Fact]
    [Costly("The test above, and RollingUpgradeTests")]
    public async Task WireGuard_works_after_each_step_of_an_upgrade_a_rollback_and_a_second_upgrade()
    {
        await using var link = await SeparateMachinesAsync();
        var release = await Releases.DirectoryAsync(Releases.Latest);
        await using var cluster = await MachineCluster.StartAsync(
            link, more: _ => ["--encrypt"], earlier: setup => setup with { Release = release });
        var pods = await StartPodsAsync(cluster);
        await UntilWaysAreAsync(cluster, pods, "wg wg wg");

        foreach (var isUpgrade in (bool[])[true, false, true])
        {
            for (var node = 0; node < 3; node++)
            {
                await (isUpgrade ? cluster.UpgradeAsync(node) : cluster.RollBackAsync(node, release));
                await UntilWaysAreAsync(cluster, pods, "wg wg wg");
            }
        }

        Assert.Equal(pods, await PodsAsync(cluster));
    }

    static async Task<Link> SeparateMachinesAsync()
    {
        var obstacle = Link.Obstacle ?? (Kubectl.IsThere ? null : Kubectl.Absent) ?? NoWireGuard;
        Assert.SkipWhen(obstacle is not null, obstacle ?? "");
        var link = await Link.CreateAsync(3);
        foreach (var machine in link.Machines)
        {
            await machine.SeparateRunAsync();
            await machine.MoveAsync(machine.Address, isAlone: true);
        }
        return link;
    }

    static async Task<Pod[]> StartPodsAsync(MachineCluster cluster)
    {
        await cluster.CreateAsync(Pods);
        await LocalCluster.UntilAsync("every node has its pod", async () => (await PodsAsync(cluster)).Length == 3);
        return await PodsAsync(cluster);
    }

    /// <param name="Life">Another one if its container started again.</param>
    readonly record struct Pod(string Name, string Ip, string Life);

    /// <summary>Those that answer, in order of node.</summary>
    static async Task<Pod[]> PodsAsync(MachineCluster cluster) =>
        await Task.WhenAll((await cluster.ReadyPodsAsync()).Select(async pod => new Pod(
            pod.Name, pod.Ip, await cluster.Link.Machines[0].Browser.GetStringAsync($"http://{pod.Ip}:8080/life"))));

    /// <summary>Between machines 1 and 2, 2 and 3, and 3 and 1; by each a pod reads a whole page.</summary>
    static Task UntilWaysAreAsync(MachineCluster cluster, Pod[] pods, string ways) =>
        LocalCluster.UntilAsync($"the ways are {ways}", async () =>
        {
            var found = new List<string>();
            for (var i = 0; i < 3; i++)
            {
                var (here, there) = (i, (i + 1) % 3);
                string[] both = [await WayAsync(cluster, here, pods[there]), await WayAsync(cluster, there, pods[here])];
                if (both[0] != both[1] || await ReadAsync(cluster, pods[here], pods[there]) != PageLength) return false;
                found.Add(both[0]);
            }
            return string.Join(' ', found) == ways;
        });

    static async Task<string> WayAsync(MachineCluster cluster, int machine, Pod to) =>
        JsonNode.Parse(await cluster.Link.Machines[machine].RunAsync("ip", "-j", "route", "get", to.Ip))![0]!["dev"]!.GetValue<string>()
            .Replace("gsp-", "", StringComparison.Ordinal);

    /// <summary>How much of its page one pod gets from another, bytes; 0 also while the reader's node looks for its pods.</summary>
    static async Task<int> ReadAsync(MachineCluster cluster, Pod reader, Pod from)
    {
        var machine = cluster.Link.Machines[2];
        var (code, output, _) = await Command.RunAsync(machine.Enter[0],
        [
            .. machine.Enter[1..], "kubectl", "exec", reader.Name, "--", "bash", "-c", $$"""
            exec 2>/dev/null 3<>/dev/tcp/{{from.Ip}}/8080 && printf 'GET /page HTTP/1.0\r\n\r\n' >&3
            timeout 3 cat <&3 | sed '1,/^\r$/d' | wc -c
            """,
        ]);
        return code == 0 ? int.Parse(output) : 0;
    }

    /// <summary>How much a machine has got by encrypted ways, bytes.</summary>
    static async Task<long> HeardAsync(NetworkNamespace machine) =>
        (await machine.RunAsync("wg", "show", "gsp-wg", "transfer")).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Sum(line => long.Parse(line.Split('\t')[1]));
}
