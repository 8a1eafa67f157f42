using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.EndToEnd.Machines;
using Gossip.Kubernetes.Tests.Api;
using Gossip.Tests.Images;

namespace Gossip.EndToEnd.Comparison;

/// <summary>A node with one pod of each kind falls silent while its pods run on. Both systems replace the same kinds.</summary>
[SystemTest]
public sealed class CutComparisonTests
{
    static readonly string[] Replaced = ["deployment", "job-with-retries"];
    static readonly string[] All = ["cronjob-forbid", "deployment", "job-with-retries", "job-without-retries", "pod-never", "statefulset"];

    [Fact]
    public async Task Gossip_replaces_only_what_may_run_twice()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        await using var cluster = await LocalCluster.StartAsync(3);
        using var kubectl = new Kubectl(cluster[0].Api.BaseAddress!);
        await kubectl.OkAsync("cordon node-1 node-2");
        await cluster.UntilAtEveryNodeAsync("the cordons are known", async node =>
            (await node.GetAsync("api/v1/nodes"))["items"]!.AsArray().Count(one => one!["spec"]?["unschedulable"] is not null) == 2);
        await kubectl.OkAsync("apply -f -", Manifest("none", "@every 2s", "runtimeClassName: process,"));
        Task<JsonNode[]> PodsAsync() => ListAsync(kubectl.OkAsync("get pods -o json"));
        async Task<string[]> RunningElsewhereAsync() =>
            KindsOf((await PodsAsync()).Where(pod => IsRunning(pod) && NodeOf(pod) != "node-3"));
        await LocalCluster.UntilAsync("all run", async () => KindsOf((await PodsAsync()).Where(IsRunning)).SequenceEqual(All));
        await kubectl.OkAsync("uncordon node-1 node-2");

        var silent = cluster[2].ProcessId.ToString(CultureInfo.InvariantCulture);
        await Command.OkAsync("sh", "-c", "kill -STOP $0", silent);
        try
        {
            await LocalCluster.UntilAsync("each kind is replaced, has failed or says what it waits for", async () =>
                await PodsAsync() is var pods && (await RunningElsewhereAsync()).Length >= Replaced.Length
                && KindsOf(pods.Where(pod => ReasonOf(pod) == "NodeLost")).Intersect(["job-without-retries", "pod-never"]).Count() == 2
                && KindsOf(pods.Where(pod => ReasonOf(pod) == "WaitingForLostNode")) is ["cronjob-forbid", "statefulset"]);
            Assert.Equal(Replaced, await RunningElsewhereAsync());
            Assert.Contains("kubectl delete node node-3", await kubectl.OkAsync("describe pod statefulset-0"));
            await kubectl.OkAsync("wait job/job-without-retries --for=condition=Failed --timeout=60s");

            await kubectl.OkAsync("delete node node-3");
            await LocalCluster.UntilAsync("what waited runs", async () =>
                await RunningElsewhereAsync() is ["cronjob-forbid", "deployment", "job-with-retries", "statefulset"]);
        }
        finally
        {
            await Command.OkAsync("sh", "-c", "kill -CONT $0", silent);
        }
    }

    /// <summary>It has only one node, so a replacement is a new pod that stays Pending.</summary>
    [Fact]
    [Costly("Gossip's half of the comparison")]
    public async Task Kubernetes_replaces_the_same()
    {
        Assert.SkipWhen(RealKubernetes.Obstacle is not null, RealKubernetes.Obstacle ?? "");
        await using var link = await Link.CreateAsync(1, Link.Internet);
        await using var registry = await FakeRegistry.StartAsync();
        using var forward = link.Machines[0].Forward(registry.Url.Port);
        var files = new TarBuilder().File("sleep", await File.ReadAllBytesAsync("/bin/busybox"), "755");
        var image = registry.Add("sleep", "1", BuiltImage.Of([BuiltLayer.Of(files)], """{"Env": ["PATH=/"]}"""));
        await using var kubernetes = new RealKubernetes(link.Machines[0], registry);
        await kubernetes.UntilReadyAsync();
        var folder = Directory.CreateTempSubdirectory("gossip-cut-");
        await File.WriteAllTextAsync($"{folder}/all.yaml", Manifest(image, "* * * * *", ""));
        await kubernetes.KubectlAsync("apply", "-f", folder.FullName);
        folder.Delete(recursive: true);
        Task<JsonNode[]> PodsAsync() => ListAsync(kubernetes.KubectlAsync("get", "pods", "-o", "json"));
        await UntilNextTickAsync();
        await LocalCluster.UntilAsync("all run", async () => KindsOf((await PodsAsync()).Where(IsRunning)).SequenceEqual(All));

        await kubernetes.SignalKubeletAsync("STOP");
        await kubernetes.KubectlAsync("wait", "node/node-1", "--for=condition=Ready=Unknown", "--timeout=90s");

        // Kubernetes evicts nothing while all its nodes are silent. This is what it does five minutes after it has lost one of several.
        await kubernetes.KubectlAsync("taint", "node", "node-1", "example.com/lost:NoExecute");
        await LocalCluster.UntilAsync("all are evicted", async () =>
            KindsOf((await PodsAsync()).Where(pod => pod["metadata"]!["deletionTimestamp"] is not null)).SequenceEqual(All));
        await UntilNextTickAsync();
        await LocalCluster.UntilAsync("the replacements are there", async () =>
            KindsOf((await PodsAsync()).Where(pod => NodeOf(pod) is null)).Length >= Replaced.Length);

        Assert.Equal(Replaced, KindsOf((await PodsAsync()).Where(pod => NodeOf(pod) is null)));
        await kubernetes.KubectlAsync("wait", "job/job-without-retries", "--for=condition=FailureTarget", "--timeout=60s");
    }

    /// <summary>Kubernetes has no schedule that is shorter than a minute.</summary>
    static Task UntilNextTickAsync() => Task.Delay(TimeSpan.FromSeconds(65 - DateTime.UtcNow.Second));

    static async Task<JsonNode[]> ListAsync(Task<string> json) => [.. JsonNode.Parse(await json)!["items"]!.AsArray().OfType<JsonNode>()];

    static string[] KindsOf(IEnumerable<JsonNode> pods) =>
        [.. pods.Select(pod => $"{pod["metadata"]!["labels"]!["kind"]}").Distinct().Order(StringComparer.Ordinal)];

    static bool IsRunning(JsonNode pod) => (string?)pod["status"]!["phase"] == "Running";

    static string? NodeOf(JsonNode pod) => (string?)pod["spec"]!["nodeName"];

    static string? ReasonOf(JsonNode pod) => (string?)pod["status"]!["reason"];

    static string Manifest(string image, string schedule, string runtime)
    {
        string Spec(string policy) => $$"""
            { {{runtime}} restartPolicy: {{policy}}, terminationGracePeriodSeconds: 1,
              containers: [{name: main, image: "{{image}}", command: [sleep, "3600"]}] }
            """;
        string Template(string kind, string policy) => $$"""template: {metadata: {labels: {kind: {{kind}} } }, spec: {{Spec(policy)}} }""";
        string Replicas(string kind) => $$"""selector: {matchLabels: {kind: {{kind}} } }, {{Template(kind, "Always")}}""";
        string Job(string kind, int retries) => $$"""{backoffLimit: {{retries}}, {{Template(kind, "Never")}} }""";
        string Object(string apiVersion, string kind, string name, string spec) =>
            $$"""{apiVersion: {{apiVersion}}, kind: {{kind}}, metadata: {name: {{name}}, labels: {kind: {{name}} } }, spec: {{spec}} }""";
        var cron = $$"""{schedule: "{{schedule}}", concurrencyPolicy: Forbid, jobTemplate: {spec: {{Job("cronjob-forbid", 0)}} } }""";
        return "---\n" + string.Join(
            "\n---\n",
            Object("apps/v1", "Deployment", "deployment", $"{{ {Replicas("deployment")} }}"),
            Object("apps/v1", "StatefulSet", "statefulset", $"{{serviceName: db, {Replicas("statefulset")} }}"),
            Object("batch/v1", "Job", "job-with-retries", Job("job-with-retries", 3)),
            Object("batch/v1", "Job", "job-without-retries", Job("job-without-retries", 0)),
            Object("batch/v1", "CronJob", "cronjob-forbid", cron),
            Object("v1", "Pod", "pod-never", Spec("Never")));
    }
}
