using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.EndToEnd;

/// <summary>A Deployment's template changes under plain kubectl, while a client asks its service all the time.</summary>
[SystemTest]
public sealed class RolloutTests
{
    /// <summary>Answers each connection with its version; told to end, it ends at once, as many programs do.</summary>
    const string Server = """
        import http.server, os
        class Page(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(200); self.end_headers(); self.wfile.write(os.environ["VERSION"].encode())
            def log_message(self, *of): pass
        http.server.ThreadingHTTPServer((os.environ["GOSSIP_POD_IP"], 8080), Page).serve_forever()
        """;

    /// <summary>Three, or as many as GOSSIP_ROLLOUTS says.</summary>
    static int Rollouts => Rounds.Of("GOSSIP_ROLLOUTS", 3);

    /// <param name="probed">8080 is where it answers.</param>
    /// <param name="deadline">Seconds without progress after which the rollout has failed.</param>
    internal static string Manifest(string version, int probed = 8080, int deadline = 60) => string.Create(
        CultureInfo.InvariantCulture, $$$"""
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          replicas: 3
          progressDeadlineSeconds: {{{deadline}}}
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
                - {name: VERSION, value: "{{{version}}}"}
                - name: GOSSIP_POD_IP
                  valueFrom: {fieldRef: {fieldPath: status.podIP} }
                readinessProbe: {httpGet: {port: {{{probed}}} }, periodSeconds: 1}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: web}
        spec: {selector: {app: web}, ports: [{port: 8080}]}
        """);

    [Fact]
    public async Task A_rollout_fails_no_request_also_during_a_drain_and_can_be_undone()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        await using var cluster = await LocalCluster.StartAsync(2);
        using var first = new Kubectl(cluster[0].Api.BaseAddress!);
        using var last = new Kubectl(cluster[1].Api.BaseAddress!);
        await first.OkAsync("apply -f -", Manifest("one"));
        await UntilKnownAsync(cluster, "one");
        await last.OkAsync("rollout status deploy/web --timeout=60s");
        using var stop = new CancellationTokenSource();
        var client = AskAllTheTimeAsync(cluster[1].Api, stop.Token);

        await first.OkAsync("apply -f -", Manifest("two"));
        await UntilKnownAsync(cluster, "two");
        await last.OkAsync("rollout status deploy/web --timeout=60s");
        await last.OkAsync("rollout undo deploy/web");
        await UntilKnownAsync(cluster, "one");
        await first.OkAsync("rollout status deploy/web --timeout=60s");
        await first.OkAsync("create pdb web --selector=app=web --min-available=2");
        await first.OkAsync("rollout restart deploy/web");
        await first.OkAsync("drain node-1 --timeout=55s");
        await first.OkAsync("rollout status deploy/web --timeout=60s");
        var history = await first.OkAsync("rollout history deploy/web");
        await first.OkAsync("uncordon node-1");
        for (var done = 3; done < Rollouts; done++)
        {
            await first.OkAsync($"set env deploy/web ROUND={done}");
            await first.OkAsync("rollout status deploy/web --timeout=60s");
        }
        await stop.CancelAsync();

        var (asked, failed) = await client;
        TestContext.Current.TestOutputHelper?.WriteLine($"{Rollouts} rollouts, {asked} requests, {failed.Count} failed");
        Assert.True(asked > 20, $"only {asked} requests");
        Assert.Equal([], failed);
        Assert.Equal("one", await first.OkAsync("get deploy web -o jsonpath={.spec.template.spec.containers[0].env[0].value}"));
        Assert.Equal(["2", "3", "4"], history.Split('\n')
            .Select(line => line.Split(' ')[0]).Where(word => word.Length > 0 && char.IsDigit(word[0])));
    }

    [Fact]
    public async Task Pods_that_never_get_ready_take_no_working_ones_away_and_the_rollout_says_that_it_failed_and_turns_back_if_it_may()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        await using var cluster = await LocalCluster.StartAsync(1);
        using var kubectl = new Kubectl(cluster[0].Api.BaseAddress!);
        await kubectl.OkAsync("apply -f -", Manifest("one"));
        await kubectl.OkAsync("rollout status deploy/web --timeout=60s");
        await kubectl.OkAsync("apply -f -", Manifest("two", probed: 8081, deadline: 5));
        var waited = await kubectl.RunAsync("rollout status deploy/web --timeout=60s");
        Assert.Contains("exceeded its progress deadline", waited.Error, StringComparison.Ordinal);
        Assert.Equal("3/1", await kubectl.OkAsync("get deploy web -o jsonpath={.status.availableReplicas}/{.status.updatedReplicas}"));

        await kubectl.OkAsync("annotate deploy/web gossip.dev/auto-rollback=true");
        await kubectl.OkAsync("wait deploy/web --for=jsonpath={.spec.template.spec.containers[0].env[0].value}=one --timeout=55s");
        await kubectl.OkAsync("wait deploy/web --for=jsonpath={.status.updatedReplicas}=3 --timeout=55s");

        await kubectl.OkAsync("apply -f -", Manifest("three", deadline: 8)
            .Replace("[python3,", "[sh, -c, 'echo no database; exit 1',", StringComparison.Ordinal));
        await LocalCluster.UntilAsync("an event tells the log of what crashed", async () =>
            Regex.IsMatch((await cluster[0].GetAsync("api/v1/events")).ToJsonString(), "Rolled back to [^\"]*no database"));
    }

    /// <summary>A node that has not heard of a change says that the rollout is complete.</summary>
    static Task UntilKnownAsync(LocalCluster cluster, string version) => cluster.UntilAtEveryNodeAsync($"{version} is wanted", async node =>
        (await node.GetAsync("apis/apps/v1/namespaces/default/deployments/web"))["spec"]!["template"]!["spec"]!["containers"]![0] is { } web
        && (string?)web["env"]![0]!["value"] == version);

    /// <summary>Takes the service's endpoints as a node tells them, and asks them at once: as a balancer that is up to date does.</summary>
    internal static async Task<(int Asked, List<string> Failed)> AskAllTheTimeAsync(HttpClient api, CancellationToken stop)
    {
        using var http = new HttpClient(new SocketsHttpHandler { PooledConnectionLifetime = TimeSpan.Zero });
        var failed = new List<string>();
        var asked = 0;
        while (!stop.IsCancellationRequested)
        {
            var endpoints = JsonNode.Parse(await api.GetStringAsync("api/v1/namespaces/default/endpoints/web", CancellationToken.None));
            var addresses = endpoints!["subsets"]?[0]?["addresses"]?.AsArray() ?? [];
            foreach (var address in addresses.Select(one => one!["ip"]))
            {
                asked++;
                try
                {
                    await http.GetStringAsync(new Uri($"http://{address}:8080/"), CancellationToken.None);
                }
                catch (Exception broken) when (broken is HttpRequestException or TaskCanceledException)
                {
                    failed.Add($"{address}: {broken.Message}");
                }
            }
            if (addresses.Count == 0) failed.Add("the service had no endpoint");
        }
        return (asked, failed);
    }
}
