using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.EndToEnd;

/// <summary>
/// Workloads whose nodes are killed on the way. The pods note what they do in a folder that all nodes share, so that it counts what really
/// ran, and not what any node says.
/// </summary>
[SystemTest]
[Costly("WorkloadsTests, and the simulated RolloutTests")]
public sealed class WorkloadFaultsTests
{
    [Fact]
    public async Task A_Job_is_done_and_counts_each_completion_once_while_nodes_die()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        await using var cluster = await LocalCluster.StartWithQuickFailoverAsync(5);
        var ran = Path.Combine(Shared(cluster), "ran");
        using var first = new Kubectl(cluster[0].Api.BaseAddress!);
        await first.OkAsync("apply -f -", $$$"""
            apiVersion: batch/v1
            kind: Job
            metadata: {name: parts}
            spec:
              completions: 100
              parallelism: 10
              completionMode: Indexed
              template:
                spec:
                  runtimeClassName: process
                  restartPolicy: Never
                  volumes: [{name: shared, hostPath: {path: {{{Shared(cluster)}}} } }]
                  containers:
                  - name: main
                    command: [sh, -c, "echo $JOB_COMPLETION_INDEX >> $GOSSIP_ROOT/shared/ran"]
                    volumeMounts: [{name: shared, mountPath: /shared}]
            """);

        var keeper = await KeeperAsync(cluster, first, "job/parts");
        var (other, asked) = ((keeper + 1) % 5, (keeper + 2) % 5);
        await LocalCluster.UntilAsync("a few parts ran", () => Task.FromResult(Lines(ran).Length >= 10));
        await cluster[keeper].KillAsync();
        await LocalCluster.UntilAsync("more of them ran", () => Task.FromResult(Lines(ran).Length >= 30));
        await cluster[other].KillAsync();
        await cluster.RestartAsync(keeper);

        foreach (var node in (int[])[asked, keeper])
        {
            using var kubectl = new Kubectl(cluster[node].Api.BaseAddress!);
            await kubectl.OkAsync("wait job/parts --for=condition=Complete --timeout=55s");
            var status = (await cluster[node].GetAsync("apis/batch/v1/namespaces/default/jobs/parts"))["status"]!;
            Assert.Equal((100, "0-99", null), ((int?)status["succeeded"], (string?)status["completedIndexes"], (int?)status["failed"]));
        }
        Assert.Equal(Enumerable.Range(0, 100), Lines(ran).Select(line => int.Parse(line, CultureInfo.InvariantCulture)).Distinct().Order());
    }

    [Fact]
    public async Task A_StatefulSet_keeps_its_data_and_no_ordinal_runs_twice_while_each_node_dies_and_comes_back()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        Assert.SkipUnless(Kubectl.Has("redis-server") && Kubectl.Has("redis-cli"), "redis-server and redis-cli are not installed");
        await using var cluster = await LocalCluster.StartWithQuickFailoverAsync(3);
        using (var kubectl = new Kubectl(cluster[0].Api.BaseAddress!))
        {
            await kubectl.OkAsync("apply -f -", Redis(cluster));
            await kubectl.OkAsync("rollout status sts/db --timeout=55s");
            foreach (var pod in Ordinals)
                await LocalCluster.UntilAsync($"{pod} takes a value", async () => await AskAsync(kubectl, pod, $"set name {pod}") == "OK");
        }

        for (var node = 0; node < 3; node++)
        {
            using var kubectl = new Kubectl(cluster[(node + 1) % 3].Api.BaseAddress!);
            await kubectl.OkAsync("wait sts/db --for=jsonpath={.status.readyReplicas}=3 --timeout=55s");
            if (node == 0) await cluster[node].KillAsync(); // its pod goes on without it
            else await cluster[node].LoseAsync();
            await kubectl.OkAsync("wait sts/db --for=jsonpath={.status.readyReplicas}=2 --timeout=55s"); // the others know
            await cluster.RestartAsync(node);
            foreach (var pod in Ordinals)
                await LocalCluster.UntilAsync($"{pod} has its value", async () => await AskAsync(kubectl, pod, "get name") == pod);
        }
        Assert.Equal(
            Ordinals.Select(pod => $"{pod}.lock"), // and no file "twice"
            Directory.GetFiles(Shared(cluster)).Select(path => Path.GetFileName(path)).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_rollout_goes_on_and_fails_no_request_when_the_node_that_keeps_it_is_killed()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        await using var cluster = await LocalCluster.StartWithQuickFailoverAsync(3);
        using var first = new Kubectl(cluster[0].Api.BaseAddress!);
        await first.OkAsync("apply -f -", RolloutTests.Manifest("one"));
        await first.OkAsync("rollout status deploy/web --timeout=55s");
        var keeper = await KeeperAsync(cluster, first, "deploy/web");
        var other = cluster[(keeper + 1) % 3];
        using var kubectl = new Kubectl(other.Api.BaseAddress!);
        await kubectl.OkAsync("rollout status deploy/web --timeout=55s"); // this node has heard of the endpoints, too
        using var stop = new CancellationTokenSource();
        var client = RolloutTests.AskAllTheTimeAsync(other.Api, stop.Token);

        await kubectl.OkAsync("apply -f -", RolloutTests.Manifest("two"));
        await LocalCluster.UntilAsync("it is halfway", async () =>
            (int?)(await other.GetAsync("apis/apps/v1/namespaces/default/deployments/web"))["status"]?["updatedReplicas"] >= 2);
        await cluster[keeper].KillAsync();
        await kubectl.OkAsync("rollout status deploy/web --timeout=55s");
        await stop.CancelAsync();

        var (asked, failed) = await client;
        Assert.True(asked > 20, $"only {asked} requests");
        Assert.Equal([], failed);
    }

    static readonly string[] Ordinals = ["db-0", "db-1", "db-2"];

    /// <summary>One on each node. Whoever starts while another of its name runs finds its lock taken, and notes that.</summary>
    static string Redis(LocalCluster cluster) => $$$"""
        apiVersion: apps/v1
        kind: StatefulSet
        metadata: {name: db}
        spec:
          replicas: 3
          serviceName: db
          selector: {matchLabels: {app: db}}
          volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce]}}]
          template:
            metadata: {labels: {app: db}}
            spec:
              runtimeClassName: process
              terminationGracePeriodSeconds: 1
              affinity:
                podAntiAffinity:
                  requiredDuringSchedulingIgnoredDuringExecution:
                  - topologyKey: kubernetes.io/hostname
                    labelSelector: {matchLabels: {app: db}}
              volumes: [{name: shared, hostPath: {path: {{{Shared(cluster)}}} } }]
              containers:
              - name: redis
                command:
                - sh
                - -c
                - |
                  cd $GOSSIP_ROOT/shared
                  exec 9> $HOSTNAME.lock
                  flock --nonblock 9 || echo $HOSTNAME >> twice
                  exec redis-server --bind $POD_IP --protected-mode no --dir $GOSSIP_ROOT/data --save "" --appendonly yes
                volumeMounts: [{name: data, mountPath: /data}, {name: shared, mountPath: /shared}]
        """;

    /// <summary>What redis answers, or nothing while it cannot be asked.</summary>
    static async Task<string> AskAsync(Kubectl kubectl, string pod, string command) =>
        (await kubectl.RunAsync($"exec {pod} -- sh -c \"redis-cli -h $POD_IP {command}\"")).Out.Trim();

    static string Shared(LocalCluster cluster) => Directory.CreateDirectory(Path.Combine(cluster.Folder, "shared")).FullName;

    static string[] Lines(string path) => File.Exists(path) ? File.ReadAllLines(path) : [];

    /// <summary>Index of the node that sees to an object while all live: the first on the ring from the object's point on.</summary>
    static async Task<int> KeeperAsync(LocalCluster cluster, Kubectl kubectl, string what)
    {
        var point = Keepership.PointOf(Uid.TryParse(await kubectl.OkAsync($"get {what} -o jsonpath={{.metadata.uid}}"))!.Value);
        var ring = Enumerable.Range(0, cluster.Nodes.Count).OrderBy(index => NodeId.Of(cluster[index].Name)).ToArray();
        return ring.FirstOrDefault(index => NodeId.Of(cluster[index].Name).Value >= point, ring[0]);
    }
}
