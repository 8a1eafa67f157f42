using System.Text.Json.Nodes;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.EndToEnd;

[SystemTest]
[Costly("The simulated RebalanceTests")]
public sealed class RebalanceTests
{
    const string Deployments = "apis/apps/v1/namespaces/default/deployments", Pods = "api/v1/namespaces/default/pods";
    const string Reason = "node-1 has 2 of its 2 replicas";

    const string Web = """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          replicas: 2
          minReadySeconds: 1
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec:
              runtimeClassName: process
              terminationGracePeriodSeconds: 1
              containers: [{name: sleep, command: ["sleep", "3600"], resources: {requests: {cpu: 10m, memory: 8Mi}}}]
        """;

    [Fact]
    public async Task A_replica_moves_to_a_new_node_and_the_API_shows_no_gap()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var node = cluster[0];
        (await node.Api.PostAsync(Deployments, new StringContent(Web, null, "application/yaml"))).EnsureSuccessStatusCode();
        await LocalCluster.UntilAsync("both are available", async () => IsWhole(await node.GetAsync($"{Deployments}/web")));
        Assert.Empty(await ColocatedAsync(node));
        await cluster.JoinAsync("node-2");
        await LocalCluster.UntilAsync("a move is possible", async () =>
            await node.GetAsync("gossip/v1/moves/plan?pods=replicas") is var plan
            && plan["obstacle"] is null && plan["moves"] is JsonArray { Count: 1 });
        using (var stream = new StreamReader(await node.Api.GetStreamAsync("gossip/v1/dashboard/stream")))
            Assert.Contains("all 2 replicas run on node-1", await stream.ReadLineAsync());

        Assert.Contains($"can move from node-1 to node-2: {Reason}", await OkAsync(node, "rebalance", "--dry-run"));
        Assert.Single(await ColocatedAsync(node));

        using var deployments = new StreamReader(await node.Api.GetStreamAsync($"{Deployments}?watch=true"));
        using var pods = new StreamReader(await node.Api.GetStreamAsync($"{Pods}?watch=true"));
        var move = Assert.Single(JsonNode.Parse(await OkAsync(node, "rebalance", "--json"))!["moves"]!.AsArray())!;
        Assert.Equal("moved node-2", $"{move["state"]} {move["to"]}");
        Assert.Empty(await ColocatedAsync(node));
        Assert.DoesNotContain("gossip-rebalance", $"{await node.GetAsync("api/v1/configmaps")}");

        var name = $"{move["name"]}";
        await LocalCluster.UntilAsync("the old pod has ended", async () => (await node.GetAsync(Pods))["items"]!.AsArray().Count == 2);
        var why = await OkAsync(node, "why", name);
        Assert.Contains($"moved from node-1 (reason to move: {Reason})", why);
        Assert.Contains("requested: cpu 10m, memory 8Mi", why);
        Assert.Matches($"{name}-[a-z0-9]{{5}} .* 10m +8Mi +node-2 +moved from node-1", await OkAsync(node, "top"));

        Assert.All(await EventsAsync(node, deployments, $"{Deployments}/web"), one => Assert.True(IsWhole(one["object"]!), $"{one}"));
        var next = (await node.GetAsync($"gossip/v1/why/default/{name}"))["pod"]!.ToString().Split('/')[1];
        var changes = from one in await EventsAsync(node, pods, $"{Pods}/{next}")
                      let pod = $"{one["object"]!["metadata"]!["name"]}"
                      where (pod == name || pod == next) && $"{one["type"]}" != "MODIFIED"
                      select $"{one["type"]} {pod} {one["object"]!["spec"]!["nodeName"]}";
        Assert.Equal([$"ADDED {name} node-1", $"ADDED {next} node-2", $"DELETED {name} node-1"], changes);
        var events = (await node.GetAsync($"api/v1/events?fieldSelector=involvedObject.name={name}"))["items"]!.AsArray();
        Assert.Contains(events, one => $"{one!["message"]}" == $"Stopping on node-1: {Reason}");
        Assert.DoesNotContain(events, one => $"{one!["type"]}" == "Warning" && $"{one["reason"]}" != "FailedScheduling");
    }

    /// <summary>With two replicas on one node and one on the other, only their memory gives a reason to move.</summary>
    [Fact]
    public async Task A_node_whose_memory_fills_up_gives_a_replica_away_and_no_request_fails()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        await using var cluster = await LocalCluster.StartAsync(2, node => ["--memory", node == 0 ? "200Mi" : "1Gi"]);
        using var kubectl = new Kubectl(cluster[0].Api.BaseAddress!);
        await kubectl.OkAsync("cordon node-2");
        await cluster.UntilAtEveryNodeAsync(
            "the cordon is known", async node => (await node.GetAsync("api/v1/nodes/node-2"))["spec"]?["unschedulable"] is not null);
        await kubectl.OkAsync("apply -f -", RolloutTests.Manifest("one").Replace("replicas: 3", "replicas: 2")
            .Replace("import http.server, os", "import http.server, os; held = os.urandom(1024) * 102400"));
        await kubectl.OkAsync("rollout status deploy/web --timeout=60s");
        await kubectl.OkAsync("uncordon node-2");
        await kubectl.OkAsync("cordon node-1");
        await kubectl.OkAsync("scale deploy/web --replicas=3");
        await kubectl.OkAsync("rollout status deploy/web --timeout=60s");
        await kubectl.OkAsync("uncordon node-1");
        await LocalCluster.UntilAsync("the overload is measured", async () =>
            $"{await cluster[0].GetAsync("gossip/v1/moves/plan?pods=replicas")}".Contains("node-1 is overloaded"));
        // The other node learns of the load by gossip, a moment later.
        await LocalCluster.UntilAsync("node-2 shows the memory of node-1", async () =>
            (long?)JsonNode.Parse(await OkAsync(cluster[1], "members", "--json"))![0]!["used"]?["memory"] > 180 << 20);

        using var stop = new CancellationTokenSource();
        var client = RolloutTests.AskAllTheTimeAsync(cluster[1].Api, stop.Token);
        await OkAsync(cluster[0], "rebalance");
        await LocalCluster.UntilAsync("the old pod has ended", async () =>
            (await kubectl.OkAsync("get pods -o jsonpath={.items[*].spec.nodeName}")).Split(' ').Order().ToArray()
            is ["node-1", "node-2", "node-2"]);
        await stop.CancelAsync();
        var (asked, failed) = await client;
        Assert.True(asked > 20, $"only {asked} requests");
        Assert.Empty(failed);
    }

    static bool IsWhole(JsonNode deployment) =>
        deployment["status"] is { } status && (int?)status["readyReplicas"] == 2 && (int?)status["availableReplicas"] == 2;

    static async Task<JsonArray> ColocatedAsync(NodeProcess node) => (await node.GetAsync("gossip/v1/moves"))["colocated"]!.AsArray();

    /// <summary>A watch's events so far. A label on one object marks their end.</summary>
    static async Task<List<JsonNode>> EventsAsync(NodeProcess node, StreamReader watch, string path)
    {
        using var mark = new StringContent("""{"metadata": {"labels": {"end": "1"}}}""", null, "application/merge-patch+json");
        (await node.Api.PatchAsync(path, mark)).EnsureSuccessStatusCode();
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        List<JsonNode> events = [];
        do events.Add(JsonNode.Parse((await watch.ReadLineAsync(timeout.Token))!)!);
        while (events[^1]["object"]!["metadata"]!["labels"]?["end"] is null);
        return events;
    }

    static async Task<string> OkAsync(NodeProcess node, params string[] arguments)
    {
        var outcome = await GossipProgram.RunAsync([.. arguments, "--server", $"{node.Api.BaseAddress}"]);
        TestContext.Current.TestOutputHelper?.WriteLine(outcome.Output);
        Assert.True(outcome.ExitCode == 0, outcome.Error);
        return outcome.Output;
    }
}
