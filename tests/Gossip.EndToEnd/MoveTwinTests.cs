using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.EndToEnd;

/// <summary>The same workload goes through <c>kubectl rollout restart</c> and through <c>gossip drain</c>, under calls.</summary>
[SystemTest]
[Costly("The simulated MoveTwinTests")]
public sealed class MoveTwinTests
{
    const string Pods = "api/v1/namespaces/default/pods";

    /// <summary>A slow starter. It says who it is: a program that elects a leader would take all processes of one name for one.</summary>
    const string Server = """
        import http.server, os, time, uuid
        me = os.environ["POD"] + " " + str(uuid.uuid4())
        class Page(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(200); self.end_headers(); self.wfile.write(me.encode())
            def log_message(self, *of): pass
        time.sleep(3)
        http.server.ThreadingHTTPServer((os.environ["IP"], 8080), Page).serve_forever()
        """;

    static readonly string Manifest = $$$"""
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          replicas: 2
          strategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec:
              runtimeClassName: process
              containers:
              - name: web
                command: [python3, -c, {{{JsonSerializer.Serialize(Server)}}}]
                env:
                - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name} } }
                - {name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP} } }
                readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: web}
        spec: {selector: {app: web}, ports: [{port: 8080}]}
        ---
        apiVersion: policy/v1
        kind: PodDisruptionBudget
        metadata: {name: web}
        spec: {minAvailable: 2, selector: {matchLabels: {app: web}} }
        ---
        apiVersion: v1
        kind: ResourceQuota
        metadata: {name: pods}
        spec: {hard: {pods: "3"}}
        """;

    sealed record Outcome(int MaxPods, int MinReady, int FailedCalls, int MaxProcessesOfOneName);

    [Fact]
    public async Task A_drain_is_as_safe_as_a_rollout_and_scripts_keep_their_pod_names()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        await using var cluster = await LocalCluster.StartAsync(1);
        var node = cluster[0];
        using var kubectl = new Kubectl(node.Api.BaseAddress!);
        await kubectl.OkAsync("apply -f -", Manifest);
        await kubectl.OkAsync("rollout status deploy/web --timeout=120s");
        var rollout = await ObserveAsync(node, async () =>
        {
            await kubectl.OkAsync("rollout restart deploy/web");
            await kubectl.OkAsync("rollout status deploy/web --timeout=120s");
        });
        await LocalCluster.UntilAsync("the old pods have ended", async () => (await ListAsync(node)).Length == 2);
        var name = await kubectl.OkAsync("get pods -o jsonpath={.items[0].metadata.name}");
        await cluster.JoinAsync("node-2");

        var drain = await ObserveAsync(node, () => GossipAsync(node, "drain", "node-1"));

        Assert.Equal(new Outcome(MaxPods: 3, MinReady: 2, FailedCalls: 0, MaxProcessesOfOneName: 1), rollout);
        Assert.Equal(rollout, drain);
        Assert.Equal("node-2 node-2", await kubectl.OkAsync("get pods -o jsonpath={.items[*].spec.nodeName}"));
        Assert.Contains("NotFound", (await kubectl.RunAsync($"get pod {name}")).Error, StringComparison.Ordinal);
        Assert.Matches($"^{name}-[a-z0-9]{{5}}$", (await kubectl.OkAsync($"exec {name} -- printenv POD")).Trim());
        Assert.Matches($"^{name}-[a-z0-9]{{5}}$", (await GossipAsync(node, "exec", name, "--", "printenv", "POD")).Trim());
        await kubectl.OkAsync($"logs {name}");
    }

    static async Task<Outcome> ObserveAsync(NodeProcess node, Func<Task> change)
    {
        using var http = new HttpClient(new SocketsHttpHandler { PooledConnectionLifetime = TimeSpan.Zero });
        var outcome = new Outcome(0, int.MaxValue, 0, 0);
        HashSet<string> processes = [];
        var changing = change();
        for (; !changing.IsCompleted; await Task.Delay(100))
        {
            var pods = (await ListAsync(node)).Where(pod => pod["metadata"]!["deletionTimestamp"] is null).ToList();
            var endpoints = (await node.GetAsync("api/v1/namespaces/default/endpoints/web"))["subsets"]?[0]?["addresses"]?.AsArray() ?? [];
            outcome = outcome with
            {
                MaxPods = Math.Max(outcome.MaxPods, pods.Count),
                MinReady = Math.Min(outcome.MinReady, endpoints.Count),
            };
            foreach (var endpoint in endpoints)
            {
                try
                {
                    processes.Add(await http.GetStringAsync(new Uri($"http://{endpoint!["ip"]}:8080/")));
                }
                catch (HttpRequestException)
                {
                    outcome = outcome with { FailedCalls = outcome.FailedCalls + 1 };
                }
            }
        }
        await changing;
        return outcome with { MaxProcessesOfOneName = processes.CountBy(process => process.Split(' ')[0]).Max(name => name.Value) };
    }

    static async Task<JsonNode[]> ListAsync(NodeProcess node) => [.. (await node.GetAsync(Pods))["items"]!.AsArray().OfType<JsonNode>()];

    static async Task<string> GossipAsync(NodeProcess node, string verb, params string[] arguments)
    {
        var outcome = await GossipProgram.RunAsync([verb, "--server", $"{node.Api.BaseAddress}", .. arguments]);
        Assert.True(outcome.ExitCode == 0, outcome.Error);
        return outcome.Output;
    }
}
