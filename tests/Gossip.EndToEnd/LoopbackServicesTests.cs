namespace Gossip.EndToEnd;

/// <summary>An application of two tiers, as plain processes on nodes that use no privilege for the network.</summary>
[SystemTest]
public sealed class LoopbackServicesTests
{
    const string Store = "/usr/bin/redis-server", Client = "/usr/bin/redis-cli";

    /// <summary>The caller says where its variables led it, once the store answered there.</summary>
    const string Manifest = $$$"""
        apiVersion: v1
        kind: Service
        metadata: {name: store}
        spec: {selector: {app: store}, ports: [{port: 6379}]}
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: store}
        spec:
          replicas: 2
          selector: {matchLabels: {app: store}}
          template:
            metadata: {labels: {app: store}}
            spec:
              runtimeClassName: process
              containers:
              - {name: main, command: [{{{Store}}}, --bind, $(POD_IP), --save, "", --protected-mode, "no"]}
        ---
        apiVersion: v1
        kind: Pod
        metadata: {name: caller}
        spec:
          runtimeClassName: process
          restartPolicy: Never
          containers:
          - name: main
            command:
            - /bin/sh
            - -c
            - 'until {{{Client}}} -h $STORE_SERVICE_HOST ping | grep PONG; do sleep 0.1; done; echo at $STORE_SERVICE_HOST'
        """;

    [Fact]
    public async Task A_pod_finds_a_service_by_its_variables_without_any_privilege()
    {
        Assert.SkipUnless(File.Exists(Store) && File.Exists(Client), "redis-server and redis-cli are not installed");
        await using var cluster = await LocalCluster.StartAsync(2, _ => ["--network", "loopback", "--process-isolation", "none"]);
        var file = Path.Combine(cluster.Folder, "store.yaml");
        await File.WriteAllTextAsync(file, Manifest);
        var server = cluster[0].Api.BaseAddress!.ToString();
        Assert.Equal(0, (await GossipProgram.RunAsync("apply", "-f", file, "--server", server)).ExitCode);
        await LocalCluster.UntilAsync("the caller got an answer", async () =>
            (await cluster[0].GetAsync("api/v1/namespaces/default/pods/caller"))["status"]!["phase"]!.GetValue<string>() == "Succeeded");
        var said = await GossipProgram.RunAsync("logs", "caller", "--server", server);
        Assert.Contains("PONG\nat 127.96.", said.Output, StringComparison.Ordinal);
    }
}
