using Gossip.Tests.Engines;

namespace Gossip.EndToEnd.Machines;

/// <summary>Pods reach an API and DNS while their own node's process is not running.</summary>
[SystemTest]
public sealed class ApiFallbackTests
{
    const string Own = ApiCaller.Own, Service = "10.96.0.1", Name = "kubernetes.default.svc";

    const string Policies = """
        apiVersion: networking.k8s.io/v1
        kind: NetworkPolicy
        metadata: {name: isolated}
        spec: {podSelector: {matchLabels: {pod: isolated}}, policyTypes: [Egress]}
        ---
        apiVersion: networking.k8s.io/v1
        kind: NetworkPolicy
        metadata: {name: only-dns}
        spec:
          podSelector: {matchLabels: {pod: only-dns}}
          policyTypes: [Egress]
          egress: [{to: [{namespaceSelector: {}, podSelector: {matchLabels: {k8s-app: kube-dns}}}], ports: [{protocol: UDP, port: 53}]}]
        """;

    static Task<MachineCluster> StartAsync(Link link, Func<NodeSetup, NodeSetup>? earlier = null, Func<int, string[]>? more = null) =>
        MachineCluster.StartAsync(
            link, node => ["--api", "0.0.0.0:8080", .. more?.Invoke(node) ?? ["--docker", "none"]], earlier: earlier, hasUsers: true);

    static Task UntilFallbacksAsync(NetworkNamespace machine, params string[] chains) =>
        LocalCluster.UntilAsync("the fallback rules are written", async () =>
            await machine.RunAsync("nft", "list", "table", "ip", "gossip-fallback") is var rules && chains.All(rules.Contains));

    [Fact]
    public async Task Pods_reach_another_API_while_their_node_is_stopped_and_their_own_when_it_is_back()
    {
        Assert.SkipWhen(WebPods.Obstacle is not null, WebPods.Obstacle ?? "");
        var release = await Releases.DirectoryAsync(Releases.Latest);
        await using var link = await Link.CreateAsync(2);
        var machine = link.Machines[0];
        await machine.RunAsync("ip", "route", "delete", "default");
        await using var cluster = await StartAsync(link, setup => setup.Name == "node-1" ? setup with { Release = release } : setup);
        var adopted = await ApiCaller.StartAsync(cluster, "adopted");
        await cluster.UpgradeAsync(0);
        await cluster.CreateAsync(Policies);
        var isolated = await ApiCaller.StartAsync(cluster, "isolated");
        var onlyDns = await ApiCaller.StartAsync(cluster, "only-dns");
        var onHost = await ApiCaller.StartAsync(cluster, "on-host", spec: "hostNetwork: true\n  dnsPolicy: ClusterFirstWithHostNet");
        await UntilFallbacksAsync(machine, "to-api-0", "to-dns-0");

        await cluster.Nodes[0].StopAsync();

        Assert.Equal("200", await adopted.CallAsync(Own, ApiCaller.PodToken));
        foreach (var caller in (ApiCaller[])[adopted, onlyDns, onHost]) await caller.AssertReachesAsync(Name, Own, Service);
        await isolated.AssertReachesAsync(Own, Service);
        Assert.Contains("Could not resolve", await isolated.CallAsync(Name), StringComparison.Ordinal);
        Assert.Contains("Failed to connect", await isolated.CallAsync($"{link.Machines[1].Address}:8080"), StringComparison.Ordinal);
        foreach (var administrator in link.Machines)
            await Assert.ThrowsAsync<IOException>(() => administrator.ConnectAsync(machine.Address, 8080));

        await cluster.RestartAsync(0);
        await LocalCluster.UntilAsync("the node takes the calls again", async () =>
            !(await machine.RunAsync("nft", "list set ip gossip-fallback down")).Contains("elements", StringComparison.Ordinal));
        await link.PlugAsync(1, isIn: false);
        foreach (var caller in (ApiCaller[])[adopted, onHost]) await caller.AssertReachesAsync(Own, Service, Name);
    }

    [Fact]
    public async Task After_a_crash_pods_pass_over_a_stopped_fallback_and_a_dead_one()
    {
        Assert.SkipWhen(WebPods.Obstacle is not null, WebPods.Obstacle ?? "");
        await using var link = await Link.CreateAsync(3);
        await using var cluster = await StartAsync(link);
        var caller = await ApiCaller.StartAsync(cluster, "caller");
        await UntilFallbacksAsync(link.Machines[0], "to-api-1", "to-dns-1");

        await cluster.Nodes[0].KillAsync();
        await caller.AssertReachesAsync(Own, Service, Name);
        await LocalCluster.UntilAsync("the others take the node for dead", () =>
            Task.FromResult(cluster.Nodes.Skip(1).All(node => node.Said().Contains("node-1: Dead", StringComparison.Ordinal))));
        await caller.AssertReachesAsync(Own, Service, Name);
        await LocalCluster.UntilAsync("the token of the lost pod is rejected", async () =>
            await caller.CallAsync(Own, ApiCaller.PodToken) == "401");

        await cluster.Nodes[1].StopAsync();
        await caller.AssertReachesAsync(Own, Service);
        await caller.UntilReachesAsync(Name);

        // The last one that worked dies silently, and the one that had failed is back.
        await cluster.RestartAsync(1);
        await link.PlugAsync(2, isIn: false);
        await caller.UntilReachesAsync(Own);
        await caller.UntilReachesAsync(Name);
        await caller.AssertReachesAsync(Own, Service, Name, Own, Service, Name);
    }

    /// <summary>Docker's machine has only VXLAN, and those of the OCI runtime and Podman have WireGuard between them.</summary>
    [Fact]
    public async Task Containers_of_every_runtime_reach_another_API_through_tunnels()
    {
        var obstacle = WebPods.Obstacle ?? DockerEngine.Obstacle ?? PodmanEngine.CurrentObstacle ?? TunnelsTests.NoWireGuard;
        Assert.SkipWhen(obstacle is not null, obstacle ?? "");
        await using var link = await Link.CreateAsync(3);
        foreach (var machine in link.Machines) await machine.MoveAsync(machine.Address, isAlone: true);
        await Task.WhenAll(link.Machines[0].SeparateRunAsync(), link.Machines[2].SeparateRunAsync()); // for their WireGuard keys
        await using var docker = new DockerEngine(link.Machines[1].Enter);
        await using var podman = new PodmanEngine(link.Machines[2].Enter) { IsCurrent = true };
        await Task.WhenAll(docker.StartAsync(), podman.StartAsync());
        string[][] runtimes =
        [
            ["--encrypt", "--docker", "none"],
            ["--docker", $"{docker.Endpoint}"],
            ["--encrypt", "--docker", "none", "--podman", $"{podman.Endpoint}"],
        ];
        await using var cluster = await StartAsync(link, more: node => runtimes[node]);
        await ApiCaller.PushImageAsync(cluster);
        var callers = await Task.WhenAll(runtimes.Select((_, node) => ApiCaller.StartAsync(cluster, $"c{node}", node, isContainer: true)));

        for (var node = 0; node < callers.Length; node++)
        {
            await UntilFallbacksAsync(link.Machines[node], "to-api-1", "to-dns-1");
            await cluster.Nodes[node].StopAsync();
            await callers[node].AssertReachesAsync(Name, Own, Service);
            await cluster.RestartAsync(node);
        }
    }

    [Fact]
    public async Task Without_another_node_a_call_is_refused()
    {
        Assert.SkipWhen(WebPods.Obstacle is not null, WebPods.Obstacle ?? "");
        await using var link = await Link.CreateAsync(1);
        await using var cluster = await StartAsync(link);
        var caller = await ApiCaller.StartAsync(cluster, "caller");

        await cluster.Nodes[0].StopAsync();

        Assert.StartsWith("curl: (7)", await caller.CallAsync(Own), StringComparison.Ordinal);
    }
}
