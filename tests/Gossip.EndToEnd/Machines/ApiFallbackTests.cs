namespace Gossip.EndToEnd.Machines;

/// <summary>Pods reach an API and DNS while their own node's process is not running.</summary>
[SystemTest]
public sealed class ApiFallbackTests
{
    const string Own = "$KUBERNETES_SERVICE_HOST:$KUBERNETES_SERVICE_PORT", Service = "10.96.0.1", Name = "kubernetes.default.svc";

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

    /// <summary>A pod of node-1. It takes its commands from files, because <c>kubectl exec</c> needs its node.</summary>
    sealed record Caller(string Directory)
    {
        public static async Task<Caller> StartAsync(MachineCluster cluster, string name, string spec = "")
        {
            var caller = new Caller(System.IO.Directory.CreateDirectory(Path.Combine(cluster.Folder, name)).FullName);
            await cluster.CreateAsync($$"""
                apiVersion: v1
                kind: Pod
                metadata: {name: {{name}}, labels: {pod: {{name}} } }
                spec:
                  {{spec}}
                  runtimeClassName: process
                  nodeName: node-1
                  volumes: [{name: box, hostPath: {path: {{caller.Directory}} } }]
                  containers:
                  - name: main
                    image: none
                    command: [sh, -c, "cd /box; while sleep 0.1; do [ -e in ] || continue; sh in >part 2>&1; rm in; mv part out; done"]
                    volumeMounts: [{name: box, mountPath: /box}]
                """);
            await caller.UntilReachesAsync(Own);
            return caller;
        }

        /// <summary>Calls with the pod's token, and verifies the server with its ca.crt. A token that is not accepted gives 401.</summary>
        /// <returns>The status code, or curl's error.</returns>
        public Task<string> CallAsync(string server) => RunAsync($$"""
            account=/var/run/secrets/kubernetes.io/serviceaccount
            curl -sS --noproxy '*' --connect-timeout 8 --cacert $account/ca.crt -H "Authorization: Bearer $(cat $account/token)" \
              -o /dev/null -w '%{http_code}' https://{{server}}/api
            """);

        public Task UntilReachesAsync(string server) => LocalCluster.UntilAsync($"{Directory} reaches {server}", async () =>
            await CallAsync(server) is var result && (result == "200" ? true : throw new CommandFailed(result)));

        public async Task AssertReachesAsync(params string[] servers)
        {
            foreach (var server in servers) Assert.Equal($"{Directory} {server} 200", $"{Directory} {server} {await CallAsync(server)}");
        }

        public async Task<string> RunAsync(string script)
        {
            var output = Path.Combine(Directory, "out");
            File.Delete(output);
            await File.WriteAllTextAsync(Path.Combine(Directory, "next"), script);
            File.Move(Path.Combine(Directory, "next"), Path.Combine(Directory, "in"));
            await LocalCluster.UntilAsync($"{Directory} responds", () => Task.FromResult(File.Exists(output)));
            return await File.ReadAllTextAsync(output);
        }
    }

    static Task<MachineCluster> StartAsync(Link link, Func<NodeSetup, NodeSetup>? earlier = null) =>
        MachineCluster.StartAsync(link, _ => ["--docker", "none", "--api", "0.0.0.0:8080"], earlier: earlier, hasUsers: true);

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
        var adopted = await Caller.StartAsync(cluster, "adopted");
        await cluster.UpgradeAsync(0);
        await cluster.CreateAsync(Policies);
        var isolated = await Caller.StartAsync(cluster, "isolated");
        var onlyDns = await Caller.StartAsync(cluster, "only-dns");
        var onHost = await Caller.StartAsync(cluster, "on-host", "hostNetwork: true\n  dnsPolicy: ClusterFirstWithHostNet");
        await UntilFallbacksAsync(machine, "to-api-0", "to-dns-0");

        await cluster.Nodes[0].StopAsync();

        foreach (var caller in (Caller[])[adopted, onlyDns, onHost]) await caller.AssertReachesAsync(Name, Own, Service);
        await isolated.AssertReachesAsync(Own, Service);
        Assert.Contains("Could not resolve", await isolated.CallAsync(Name), StringComparison.Ordinal);
        Assert.Contains("Failed to connect", await isolated.CallAsync($"{link.Machines[1].Address}:8080"), StringComparison.Ordinal);
        foreach (var administrator in link.Machines)
            await Assert.ThrowsAsync<IOException>(() => administrator.ConnectAsync(machine.Address, 8080));

        await cluster.RestartAsync(0);
        await LocalCluster.UntilAsync("the node takes the calls again", async () =>
            !(await machine.RunAsync("nft", "list", "set", "ip", "gossip-fallback", "down")).Contains("elements", StringComparison.Ordinal));
        await link.PlugAsync(1, isIn: false);
        foreach (var caller in (Caller[])[adopted, onHost]) await caller.AssertReachesAsync(Own, Service, Name);
    }

    [Fact]
    public async Task After_a_crash_pods_pass_over_a_stopped_fallback_and_a_dead_one()
    {
        Assert.SkipWhen(WebPods.Obstacle is not null, WebPods.Obstacle ?? "");
        await using var link = await Link.CreateAsync(3);
        await using var cluster = await StartAsync(link);
        var caller = await Caller.StartAsync(cluster, "caller");
        await UntilFallbacksAsync(link.Machines[0], "to-api-1", "to-dns-1");

        await cluster.Nodes[0].KillAsync();
        await caller.AssertReachesAsync(Own, Service, Name);
        await LocalCluster.UntilAsync("the others take the node for dead", () =>
            Task.FromResult(cluster.Nodes.Skip(1).All(node => node.Said().Contains("node-1: Dead", StringComparison.Ordinal))));
        await caller.AssertReachesAsync(Own, Service, Name);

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

    [Fact]
    public async Task Without_another_node_a_call_is_refused()
    {
        Assert.SkipWhen(WebPods.Obstacle is not null, WebPods.Obstacle ?? "");
        await using var link = await Link.CreateAsync(1);
        await using var cluster = await StartAsync(link);
        var caller = await Caller.StartAsync(cluster, "caller");

        await cluster.Nodes[0].StopAsync();

        Assert.StartsWith("curl: (7)", await caller.CallAsync(Own), StringComparison.Ordinal);
    }
}
