using System.Globalization;
using Gossip.Kubernetes.Tests.Api;
using Gossip.Tests.Engines;

namespace Gossip.EndToEnd.Machines;

/// <summary>A cluster of ee97c85 is upgraded one node at a time. Each node has a pod of another runtime.</summary>
[SystemTest]
public sealed class FormatOneUpgradeTests
{
    static readonly string[] Pods = ["isolated", "plain", "docker"];

    /// <summary>Tells this run's pods from all other processes of the machine.</summary>
    readonly int run = Random.Shared.Next(100_000, 1_000_000);

    [Fact]
    public async Task Its_data_is_migrated_and_its_pods_are_adopted()
    {
        var obstacle = Link.Obstacle ?? DockerEngine.Obstacle ?? (Kubectl.IsThere ? null : Kubectl.Absent);
        Assert.SkipWhen(obstacle is not null, obstacle ?? "");
        var release = await Releases.DirectoryAsync(Releases.FormatOne);
        await using var link = await Link.CreateAsync(3);
        await using var engine = new DockerEngine(link.Machines[2].Enter);
        await engine.StartAsync();
        await engine.Client.ImportToolsAsync();
        string[][] flags = [["--docker", "none"], ["--docker", "none", "--process-isolation", "none"], ["--docker", $"{engine.Endpoint}"]];
        await using var cluster = await MachineCluster.StartAsync(link, node => flags[node], earlier: setup => setup with
        {
            Release = release,
            Words = [.. setup.Words!.Where(word => word is not ("--network" or "kernel" or "--insecure-api"))],
        });
        await cluster.CreateAsync(string.Join("\n---\n", Enumerable.Range(0, 3).Select(Manifest).Prepend(Settings)));
        await LocalCluster.UntilAsync("the pods are ready", async () => (await cluster.ReadyPodsAsync()).Length == 3);
        var (pods, pids) = (await cluster.ReadyPodsAsync(), await PidsAsync());
        Assert.Equal(3, pids.Length);

        await Task.WhenAll(cluster.Nodes.Select(node => node.StopAsync()));
        await Task.WhenAll(Enumerable.Range(0, 3).Select(node => cluster.UpgradeAsync(node, "--insecure-api")));
        Assert.All(cluster.Nodes, node => Assert.True(File.Exists(Path.Combine(node.Setup.Data, "format-1", "log"))));
        await using (var writers = new Writers(cluster)) await writers.UntilReplicatedAsync();

        await Task.WhenAll(Pods.Select(pod => AssertUsableAsync(cluster, pod)));
        Assert.Equal(pids, await PidsAsync());
        Assert.Equal(pods, await cluster.ReadyPodsAsync());
        Assert.Equal("1000\nkept", await ExecAsync(cluster, "isolated", "id -u; cat /settings/word"));
        Assert.Equal("1000\nkept", await ExecAsync(cluster, "docker", "id -u; cat /settings/word"));
        Assert.Equal("CapBnd:\t0000000000000000\n", await ExecAsync(cluster, "isolated", "grep CapBnd /proc/self/status"));

        // An adopted container that ends restarts in its pod, with its volume, and a deleted pod leaves no process.
        await Command.OkAsync("kill", ["-KILL", .. pids]);
        await LocalCluster.UntilAsync("the containers restart", async () => (await PidsAsync()).Except(pids).Count() == 3);
        foreach (var pod in Pods)
            await LocalCluster.UntilAsync($"{pod} kept its files", async () => await ExecAsync(cluster, pod, "wc -l <starts") == "2\n");
        await cluster.KubectlAsync(0, "delete", "pods", "--all", "--wait=false");
        await LocalCluster.UntilAsync("the pods have ended", async () => (await PidsAsync()).Length == 0);
    }

    /// <summary>Its exec probe keeps passing, and its log is still there.</summary>
    static async Task AssertUsableAsync(MachineCluster cluster, string pod)
    {
        async Task<int> ProbesAsync() => int.Parse(await ExecAsync(cluster, pod, "wc -l <probes"), CultureInfo.InvariantCulture);
        var before = await ProbesAsync();
        await LocalCluster.UntilAsync($"{pod} is probed", async () => await ProbesAsync() >= before + 3);
        Assert.Equal("started with kept\n", await cluster.KubectlAsync(0, "logs", pod));
    }

    static Task<string> ExecAsync(MachineCluster cluster, string pod, string script) =>
        cluster.KubectlAsync(0, "exec", pod, "--", "sh", "-c", script);

    async Task<string[]> PidsAsync() =>
        (await Command.RunAsync("pgrep", "-fx", $"sleep {run}[0-2]")).Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    const string Settings = """
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: settings}
        data: {word: kept}
        """;

    /// <remarks>A node of ee97c85 does not announce its restart, so the pods have a grace that lasts on a busy machine.</remarks>
    string Manifest(int node) => $$"""
        apiVersion: v1
        kind: Pod
        metadata: {name: {{Pods[node]}}, annotations: {gossip.dev/loss-grace: 60s} }
        spec:
          nodeName: node-{{node + 1}}
          runtimeClassName: {{(Pods[node] == "docker" ? "docker" : "process")}}
          terminationGracePeriodSeconds: 1
          volumes: [{name: data, emptyDir: {} }, {name: settings, configMap: {name: settings} }]
          containers:
          - name: main
            image: {{TestImage.Tools}}
            command: [sh, -c, 'echo started with $word; echo >>starts; exec sleep {{run}}{{node}}']
            envFrom: [{configMapRef: {name: settings} }]
            readinessProbe: {exec: {command: [sh, -c, 'echo >>probes']}, periodSeconds: 1, timeoutSeconds: 10}
        """ + (Pods[node] == "plain" ? "" : """

            workingDir: /data
            volumeMounts: [{name: data, mountPath: /data}, {name: settings, mountPath: /settings}]
            securityContext: {runAsUser: 1000, capabilities: {drop: [ALL]}}
        """);
}
