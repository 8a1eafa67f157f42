using Gossip.Cli.Demo;
using Gossip.Runtimes.Processes;

namespace Gossip.EndToEnd;

/// <summary>Nodes without <c>--data</c>, on one machine.</summary>
[SystemTest]
public sealed class DefaultDataTests : IAsyncLifetime
{
    const string Database = """
        apiVersion: apps/v1
        kind: StatefulSet
        metadata: {name: db}
        spec:
          selector: {matchLabels: {app: db}}
          volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 32Mi}}}}]
          template:
            metadata: {labels: {app: db}}
            spec:
              runtimeClassName: process
              terminationGracePeriodSeconds: 1
              nodeSelector: {kubernetes.io/hostname: a}
              containers:
              - name: main
                command: [sh, -c, 'cd $GOSSIP_ROOT/data; echo started >>starts; wc -l <starts; exec sleep 3600']
                volumeMounts: [{name: data, mountPath: /data}]
        """;

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-e2e-");
    readonly List<NodeProcess> started = [];
    readonly int seed = FreePorts.Take();

    string KeyFile => Path.Combine(folder.FullName, "key");

    string[] Directories => Directory.GetDirectories(Path.Combine(folder.FullName, "gossip-nodes"));

    public async ValueTask InitializeAsync() => await GossipProgram.MakeKeyAsync(KeyFile);

    public async ValueTask DisposeAsync()
    {
        foreach (var node in started) await node.DisposeAsync();
        foreach (var directory in Directories) await ProcessPodRuntime.EndAllAsync(directory);
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_claim_outlasts_the_stop_of_all_nodes_and_one_node_takes_over_from_two()
    {
        var a = await StartAsync("a", seed);
        var b = await StartAsync("b", FreePorts.Take());
        await ApplyAsync(a);
        await UntilStartedAsync(a, times: 1);
        Assert.Equal(2, Directories.Length);
        await a.StopAsync();
        await b.StopAsync();

        a = await StartAsync("a", seed);

        await UntilStartedAsync(a, times: 2);
        await LocalCluster.UntilAsync("the other directory is taken over", () => Task.FromResult(Directories.Length == 1));
        await a.StopAsync();
    }

    [Fact]
    public async Task The_pods_of_a_killed_node_are_ended_by_the_next_one_and_its_volume_stays()
    {
        var a = await StartAsync("a", seed);
        await ApplyAsync(a);
        await UntilStartedAsync(a, times: 1);
        await a.KillAsync();

        var b = await StartAsync("b", seed);
        await LocalCluster.UntilAsync("the volume is kept", () => Task.FromResult(b.Said().Contains("it has volumes in")));

        a = await StartAsync("a", FreePorts.Take());
        await UntilStartedAsync(a, times: 2);
        await a.StopAsync();
    }

    [Fact]
    public async Task The_only_node_keeps_an_emptyDir_through_its_stop()
    {
        var a = await StartAsync("a", seed);
        var manifest = Database.Replace("data, mountPath: /data}]", "own, mountPath: /data}]\n      volumes: [{name: own, emptyDir: {}}]");
        await ApplyAsync(a, manifest);
        await UntilStartedAsync(a, times: 1);
        await a.StopAsync();

        a = await StartAsync("a", seed);

        await UntilStartedAsync(a, times: 2);
        await a.StopAsync();
    }

    async Task<NodeProcess> StartAsync(string name, int port)
    {
        var setup = new NodeSetup(name, folder.FullName, KeyFile, port, seed, ["--process-isolation", "none"]) { HasDefaultData = true };
        var node = NodeProcess.Launch(setup);
        started.Add(node);
        await node.UntilReadyAsync();
        return node;
    }

    async Task ApplyAsync(NodeProcess node, string text = Database)
    {
        var manifest = Path.Combine(folder.FullName, "db.yaml");
        await File.WriteAllTextAsync(manifest, text);
        var applied = await GossipProgram.RunAsync("apply", "-f", manifest, "--server", $"{node.Api.BaseAddress}");
        Assert.True(applied.ExitCode == 0, applied.Error);
    }

    static Task UntilStartedAsync(NodeProcess node, int times) => LocalCluster.UntilAsync($"the volume shows {times} starts", async () =>
    {
        using var response = await node.Api.GetAsync("api/v1/namespaces/default/pods/db-0/log");
        return (await response.Content.ReadAsStringAsync()).Trim() == $"{times}";
    });
}
