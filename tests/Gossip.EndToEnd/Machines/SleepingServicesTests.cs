using System.Collections.Concurrent;
using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace Gossip.EndToEnd.Machines;

/// <summary>Two machines with nodes and Ingresses. GOSSIP_SLEEP_REQUESTS gives a longer run of random requests.</summary>
[SystemTest]
public sealed class SleepingServicesTests
{
    const int NodePorts = 30_000, PublishedPorts = 9_000;

    readonly ITestOutputHelper output;

    public SleepingServicesTests(ITestOutputHelper output)
    {
        this.output = output;
        Assert.SkipWhen(WebPods.Obstacle is not null, WebPods.Obstacle ?? "");
    }

    /// <summary>The server listens a moment after its start, and has no readiness probe. Its page differs for each run.</summary>
    /// <param name="number">Of its cluster IP and its ports.</param>
    /// <param name="script">What <c>/cgi-bin/run</c> does.</param>
    static string Sleeper(string name, int number, string node = "", string script = "true") => $$"""
        apiVersion: v1
        kind: Service
        metadata: {name: {{name}}, annotations: {gossip.dev/published: "true"} }
        spec:
          type: LoadBalancer
          clusterIP: 10.96.1.{{number}}
          selector: {app: {{name}} }
          ports: [{port: {{PublishedPorts + number}}, targetPort: 8000, nodePort: {{NodePorts + number}} }]
        ---
        apiVersion: networking.k8s.io/v1
        kind: Ingress
        metadata: {name: {{name}} }
        spec: {rules: [{host: {{name}}, http: {paths: [
          {path: /, pathType: Prefix, backend: {service: {name: {{name}}, port: {number: {{PublishedPorts + number}} } } } }]} }]}
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: {{name}} }
        data: {SCRIPT: '{{script}}'}
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: {{name}}, annotations: {gossip.dev/idle-timeout: 1s} }
        spec:
          selector: {matchLabels: {app: {{name}} } }
          template:
            metadata: {labels: {app: {{name}} } }
            spec:
              runtimeClassName: process
              nodeName: "{{node}}"
              terminationGracePeriodSeconds: 3
              containers:
              - name: main
                envFrom: [{configMapRef: {name: {{name}} } }]
                livenessProbe: {httpGet: {port: 8000}, periodSeconds: 1, failureThreshold: 60}
                command:
                - /bin/sh
                - -ec
                - |
                  mkdir -p cgi-bin; printf '#!/bin/sh\necho\n%s\n' "$SCRIPT" >cgi-bin/run; chmod +x cgi-bin/run
                  cat /proc/sys/kernel/random/uuid >index.html; sleep 0.1; exec /bin/busybox httpd -f -p $POD_IP:8000
        ---

        """;

    [Fact]
    public async Task Every_address_wakes_it_and_only_connections_keep_it_awake()
    {
        await using var link = await Link.CreateAsync(2);
        await using var cluster = await StartAsync(link);
        var near = link.Machines[0];
        await cluster.CreateAsync(Sleeper("web", 1, "node-2"));
        await near.RunAsync(GossipProgram.Executable, "address", "add", "10.0.2.50", "--server", "http://127.0.0.1:8080");
        HashSet<string> runs = [];
        foreach (var (host, port) in new[] { ("10.96.1.1", 9001), ("10.0.2.2", 30001), ("127.0.0.1", 9001), ("10.0.2.2", 80) })
        {
            await UntilAsleepAsync(cluster, "web");
            Assert.True(runs.Add(await GetAsync(near, host, port, "web")));
        }
        await UntilAsleepAsync(cluster, "web");
        await Command.OkAsync("nsenter", [.. link.EnterOutside[1..], "curl", "-fsm30", "--noproxy", "*", "10.0.2.50:9001"]);

        // The first is held and then proxied. The second takes the kernel's path.
        await UntilAsleepAsync(cluster, "web");
        using var held = await near.ConnectAsync("10.96.1.1", 9001);
        var run = await GetAsync(near, "10.96.1.1", 9001);
        await Task.Delay(TimeSpan.FromSeconds(3));
        using var direct = await near.ConnectAsync("10.96.1.1", 9001);
        await Callers.AskAsync(held, default);
        held.Close();
        await Task.Delay(TimeSpan.FromSeconds(3));
        Assert.Equal(run, await GetAsync(near, "10.96.1.1", 9001));
        await Callers.AskAsync(direct, default);
        direct.Close();

        await UntilAsleepAsync(cluster, "web");
        await cluster.Nodes[0].StopAsync();
        var duringRestart = GetAsync(near, "10.96.1.1", 9001);
        await cluster.RestartAsync(0);
        Assert.NotEqual(run, await duringRestart);

        await UntilAsleepAsync(cluster, "web");
        Assert.Empty(await cluster.NetworkProblemsAsync());
        await cluster.KubectlAsync(1, "patch", "configmap", "web", "-p", """{"data":{"SCRIPT":"\u0000"}}""");
        var failure = await Assert.ThrowsAsync<IOException>(() => GetAsync(near, "10.0.2.1", 80, "web"));
        Assert.Contains("cannot start (CreateContainerConfigError)", failure.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<IOException>(() => GetAsync(near, "10.96.1.1", 9001));
        Assert.Contains("FailedWake", await cluster.KubectlAsync(0, "get", "events"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Held_connections_keep_their_affinity_and_the_cli_wakes_it_and_names_its_callers()
    {
        await using var link = await Link.CreateAsync(2);
        await using var cluster = await StartAsync(link);
        var near = link.Machines[0];
        await cluster.CreateAsync(Sleeper("web", 1)
            .Replace("  type: LoadBalancer", "  type: LoadBalancer\n  sessionAffinity: ClientIP", StringComparison.Ordinal)
            .Replace("  template:", "  replicas: 3\n  template:", StringComparison.Ordinal));
        await UntilAsleepAsync(cluster, "web");

        // One program opens them all at once, so that none comes after the wake and takes the kernel's path.
        var pages = await near.RunAsync(
            ["curl", "-fsZm60", "--parallel-immediate", "--noproxy", "*", .. Enumerable.Repeat("10.96.1.1:9001", 12)]);
        Assert.Equal(12, Assert.Single(pages.Split('\n', StringSplitOptions.RemoveEmptyEntries).CountBy(page => page)).Value);

        await UntilAsleepAsync(cluster, "web");
        Assert.Contains("awake", await GossipAsync("exec", "web", "--", "echo", "awake"), StringComparison.Ordinal);
        using var open = await near.ConnectAsync("10.0.2.2", 30001);
        await LocalCluster.UntilAsync("why names the caller", async () =>
            (await GossipAsync("why", "web")).Contains("kept awake by 10.0.2.1 through node node-2", StringComparison.Ordinal));

        Task<string> GossipAsync(string verb, params string[] words) =>
            near.RunAsync([GossipProgram.Executable, verb, "--server", "http://127.0.0.1:8080", .. words]);
    }

    [Fact]
    public async Task An_app_wakes_its_database_and_those_whom_policies_forbid_do_not()
    {
        const string Query = """echo $POD_IP; curl -sm30 --noproxy "*" 10.96.1.1:9001/cgi-bin/run || echo failed""";
        await using var link = await Link.CreateAsync(2);
        await using var cluster = await StartAsync(link);
        await cluster.CreateAsync("""
            apiVersion: networking.k8s.io/v1
            kind: NetworkPolicy
            metadata: {name: db}
            spec:
              podSelector: {matchLabels: {app: db}}
              ingress:
              - {from: [{podSelector: {matchExpressions: [{key: app, operator: In, values: [far, near, mute]}]}}], ports: [{port: 8000}]}
            ---
            apiVersion: networking.k8s.io/v1
            kind: NetworkPolicy
            metadata: {name: far}
            spec: {podSelector: {matchLabels: {app: far}}, policyTypes: [Egress], egress: [{to: [{podSelector: {matchLabels: {app: db}}}]}]}
            ---
            apiVersion: networking.k8s.io/v1
            kind: NetworkPolicy
            metadata: {name: mute}
            spec: {podSelector: {matchLabels: {app: mute}}, policyTypes: [Egress]}
            ---
            {apiVersion: v1, kind: Service, metadata: {name: alias}, spec: {type: ExternalName, externalName: 10.96.1.1}}
            ---
            apiVersion: networking.k8s.io/v1
            kind: Ingress
            metadata: {name: alias}
            spec: {defaultBackend: {service: {name: alias, port: {number: 9001}}}}
            ---

            """ + Sleeper("db", 1, "node-2", "echo $REMOTE_ADDR") + Sleeper("far", 2, "node-1", Query) + Sleeper("near", 3, "node-2", Query)
            + Sleeper("mute", 4, "node-2", Query) + Sleeper("stranger", 5, "node-2", Query));
        var machine = link.Machines[0];
        await UntilAsleepAsync(cluster, "db");

        Assert.Equal("failed", (await QueryThroughAsync(4))[1]);
        Assert.Equal("failed", (await QueryThroughAsync(5))[1]);
        await Assert.ThrowsAsync<IOException>(() => GetAsync(machine, "10.0.2.2", 30001));
        await Assert.ThrowsAsync<IOException>(() => GetAsync(machine, "10.0.2.2", 80, "db"));
        await Assert.ThrowsAsync<IOException>(() => GetAsync(machine, "10.0.2.2", 80, "alias"));
        Assert.DoesNotContain("Woke", await EventsOfAsync(cluster, "db"), StringComparison.Ordinal);

        foreach (var app in (int[])[2, 3])
        {
            await UntilAsleepAsync(cluster, "db");
            var lines = await QueryThroughAsync(app);
            Assert.Equal(lines[0], lines[1]); // the database sees the app's address
        }

        async Task<string[]> QueryThroughAsync(int app) =>
            (await GetAsync(machine, "10.0.2.1", NodePorts + app, path: "/cgi-bin/run")).Split('\n');
    }

    [Theory]
    [InlineData("kernel")]
    [InlineData("loopback")]
    public async Task No_request_is_lost_at_gaps_around_the_timeout_with_deploys_in_between(string network)
    {
        var requests = int.Parse(Environment.GetEnvironmentVariable("GOSSIP_SLEEP_REQUESTS") ?? "150", CultureInfo.InvariantCulture);
        var numbers = Enumerable.Range(1, requests < 1000 ? 4 : 16).ToArray();
        await using var link = await Link.CreateAsync(2);
        await using var cluster = await StartAsync(link, network);
        await cluster.CreateAsync(string.Concat(numbers.Select(number => Sleeper($"web-{number}", number))));
        foreach (var number in numbers) await UntilAsleepAsync(cluster, $"web-{number}");
        ConcurrentBag<string> pages = [], failures = [];
        var sent = 0;
        var deploys = 0;

        await Task.WhenAll(numbers.Select(async number =>
        {
            var random = new Random(number);
            for (var round = number; Volatile.Read(ref sent) < requests; round++)
            {
                var deploy = round % 10 == 0 ? DeployAsync(number) : Task.CompletedTask;
                await Task.WhenAll(Enumerable.Range(0, random.Next(1, 8)).Select(_ => CallAsync(number, random)).Append(deploy));
                await Task.Delay(random.Next(900, 2000));
            }
        }));

        output.WriteLine($"{pages.Count} responses from {pages.Distinct().Count()} runs, {deploys} deploys, {failures.Count} failures");
        Assert.True(failures.IsEmpty, string.Join('\n', failures));
        if (requests >= 1000) Assert.True(pages.Distinct().Count() > 2 * deploys + numbers.Length, "too few fell asleep between requests");
        foreach (var number in numbers) await UntilAsleepAsync(cluster, $"web-{number}");

        // More at once than a node relays for another machine.
        await Task.WhenAll(Enumerable.Range(0, 120).Select(index => GetAsync(link.Machines[index % 2], "127.0.0.1", PublishedPorts + 1)));

        Task DeployAsync(int number) =>
            cluster.KubectlAsync(number % 2, "set", "env", $"deploy/web-{number}", $"VERSION={Interlocked.Increment(ref deploys)}");

        async Task CallAsync(int number, Random random)
        {
            if (Interlocked.Increment(ref sent) > requests) return;
            var machine = link.Machines[random.Next(2)];
            var (host, port) = random.Next(network == "kernel" ? 4 : 3) switch
            {
                0 => ($"{(network == "kernel" ? 10 : 127)}.96.1.{number}", PublishedPorts + number),
                1 => (link.Machines[random.Next(2)].Address, NodePorts + number),
                2 => ("127.0.0.1", PublishedPorts + number),
                _ => (machine.Address, 80),
            };
            await Task.Delay(random.Next(200));
            try
            {
                pages.Add(await GetAsync(machine, host, port, $"web-{number}"));
            }
            catch (Exception failed) when (failed is IOException or OperationCanceledException)
            {
                failures.Add($"{DateTime.UtcNow:T} web-{number} at {host}:{port} from {machine.Address}: {failed.Message}");
            }
        }
    }

    static Task<MachineCluster> StartAsync(Link link, string network = "kernel") => MachineCluster.StartAsync(
        link,
        _ => ["--docker", "none", "--ingress", "0.0.0.0:80", .. network == "kernel" ? [] : (string[])["--process-isolation", "none"]],
        network);

    static async Task<string> EventsOfAsync(MachineCluster cluster, string name) =>
        (await cluster.GetAsync(1, $"api/v1/namespaces/default/events?fieldSelector=involvedObject.name={name}")).ToJsonString();

    static Task UntilAsleepAsync(MachineCluster cluster, string name) => LocalCluster.UntilAsync($"{name} is asleep", async () =>
        (await EventsOfAsync(cluster, name)).Contains("Asleep", StringComparison.Ordinal)
        && (await cluster.GetAsync(1, $"api/v1/namespaces/default/pods?labelSelector=app={name}"))["items"]!.AsArray().Count == 0);

    /// <summary>Unlike an HTTP client, it never tries again.</summary>
    static async Task<string> GetAsync(NetworkNamespace machine, string address, int port, string host = "any", string path = "/")
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using var socket = await machine.ConnectAsync(address, port, cancel: timeout.Token);
        await using var stream = new NetworkStream(socket);
        await stream.WriteAsync(Encoding.ASCII.GetBytes($"GET {path} HTTP/1.0\r\nHost: {host}\r\n\r\n"), timeout.Token);
        using var reader = new StreamReader(stream);
        var response = (await reader.ReadToEndAsync(timeout.Token)).ReplaceLineEndings("\n");
        return response.Split(' ') is [_, "200", ..] ? response.Split("\n\n", 2)[1] : throw new IOException($"response: {response}");
    }
}
