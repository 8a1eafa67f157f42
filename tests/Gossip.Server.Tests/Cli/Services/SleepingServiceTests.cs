using System.IO.Pipelines;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Fixtures;

namespace Gossip.Cli.Tests.Services;

/// <summary>What users see of a service that sleeps, on a real node.</summary>
public sealed class SleepingServiceTests : IDisposable
{
    const string Asleep = "asleep until the next connection";

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("gossip-sleep-");
    readonly ScriptedContainers containers = new();
    readonly ScriptedServer server = new();

    public void Dispose()
    {
        server.Dispose();
        directory.Delete(recursive: true);
    }

    [Theory, InlineData("Deployment"), InlineData("StatefulSet")]
    public async Task Every_command_shows_that_it_sleeps_and_only_a_new_version_or_a_request_wakes_it(string kind)
    {
        await using var node = await StartAsync();
        var file = Write(kind);
        await OkAsync(node, "apply", "-f", file, "--wait");
        await UntilAsleepAsync(node);

        Assert.Matches("web +asleep +0/1", await OkAsync(node, "ps"));
        Assert.Contains(Asleep, await OkAsync(node, "why", "web"));
        Assert.Contains("\"asleep\": true", await OkAsync(node, "net", "--json"));
        Assert.Contains(Asleep, await OkAsync(node, "top"));
        Assert.Contains("is asleep", (await node.RunAsync("logs", "web")).Error);
        Assert.Contains("0 pods would be placed", await OkAsync(node, "plan", "-f", file));
        Assert.Contains(Asleep, await OkAsync(node, "apply", "-f", file, "--wait"));
        var status = (await node.GetAsync($"apis/apps/v1/namespaces/default/{kind.ToLowerInvariant()}s/web"))["status"]!;
        Assert.All(["readyReplicas", "availableReplicas", "updatedReplicas"], count => Assert.Equal(1, (int)status[count]!));
        Assert.All(status["conditions"]!.AsArray(), condition => Assert.Equal("True", (string?)condition!["status"]));
        Assert.Equal("asleep", (string?)(await node.GetAsync($"gossip/v1/dashboard/workloads/{kind}/default/web"))["state"]);
        var view = await node.Node.LookAsync();
        Assert.Equal("web", Assert.Single(Core.View.SleepingPods.All(view)).Owner.Name);
        Assert.Equal(1, containers.Starts["main"]);

        await OkAsync(node, "apply", "-f", Write(kind, container: "next"), "--wait");
        Assert.Equal(1, containers.Starts["next"]);
        await UntilAsleepAsync(node);

        using var body = new StreamReader(await node.Client.StreamAsync("api/v1/namespaces/default/services/web/proxy/", default));
        Assert.Equal("hi", await body.ReadToEndAsync());
        Assert.Equal(2, containers.Starts["next"]);
    }

    [Fact]
    public async Task A_forwarded_connection_counts_as_use_until_it_ends()
    {
        await using var node = await StartAsync();
        await OkAsync(node, "apply", "-f", Write(timeout: "60m"), "--wait");
        await ServedNode.UntilAsync(async () => (await OkAsync(node, "why", "web")).Contains("sleeps after 1h", StringComparison.Ordinal));
        var input = new Pipe();
        var pod = Assert.Single((await node.Node.LookAsync()).Pods);

        var forward = node.Node.Pods.ForwardAsync("default", pod.Name, server.Port, input.Reader.AsStream(), Stream.Null);
        await ServedNode.UntilAsync(() => Task.FromResult(Connections() == 1));
        Assert.Contains("kept awake by an exec, cp or port-forward session", await OkAsync(node, "why", "web"));
        await input.Writer.CompleteAsync();
        await forward;

        Assert.Equal(0, Connections());

        int Connections() => node.Node.Current!.Traffic.Counters.LoadOf(new("Service", "default", "web"), default).Connections;
    }

    [Fact]
    public async Task Setting_the_timeout_names_what_does_not_wake_it()
    {
        await using var node = await StartAsync();
        var file = Write();
        await File.WriteAllTextAsync(file, """
            apiVersion: v1
            kind: Service
            metadata: {name: peers}
            spec: {clusterIP: None, selector: {app: web}, ports: [{port: 53, protocol: UDP}]}
            ---

            """ + await File.ReadAllTextAsync(file));
        var output = await OkAsync(node, "apply", "-f", file);
        Assert.All(["headless Service peers", "to port 53", "kubectl exec"], way => Assert.Contains(way, output));
        Assert.DoesNotContain("wake", await OkAsync(node, "apply", "-f", Write(container: "next")));
    }

    [Fact]
    public async Task After_a_drain_it_does_not_wake_on_that_node()
    {
        await using var node = await StartAsync();
        await OkAsync(node, "apply", "-f", Write(), "--wait");
        await UntilAsleepAsync(node);
        var only = Assert.Single(await NodesAsync());
        Assert.Contains("it is asleep, and no other node runs pods", (await node.RunAsync("drain", only)).Error);
        await OkAsync(node, "drain", Assert.Single(await NodesAsync()), "--stop-first");
        Assert.Empty(await NodesAsync());

        async Task<IEnumerable<string>> NodesAsync() => Assert.Single((await node.Node.LookAsync()).Sleepers.All).Nodes;
    }

    [SystemTest]
    [Theory, InlineData("ssd", true), InlineData("hdd", false)]
    public async Task A_drain_checks_that_another_node_could_wake_it(string otherDisk, bool canWake)
    {
        await using var node = await ServedNode.StartAsync(configure: options => Configure(options, "ssd"));
        await OkAsync(node, "apply", "-f", Write(pod: "nodeSelector: {disk: ssd},"), "--wait");
        await UntilAsleepAsync(node);
        var first = Assert.Single((await node.Node.LookAsync()).Nodes).Member;
        await using var other = await ServedNode.StartAsync(configure: options =>
        {
            Configure(options, otherDisk);
            options.Name = "other";
            options.Seeds.Add($"{first.Address}");
        });
        await ServedNode.UntilAsync(async () => (await node.Node.LookAsync()).Nodes.Count(one => one.Member.IsLive) == 2);

        var drain = await node.RunAsync("drain", first.Name);

        Assert.Matches($@"(?m)^{first.Name} \* \(cordoned\) +Alive", await OkAsync(node, "members"));
        Assert.True(canWake == (drain.ExitCode == 0), drain.Error);
        Assert.Equal(!canWake, drain.Error.Contains("it is asleep, and no other node could run it; on other: "));

        void Configure(GossipOptions options, string disk)
        {
            options.Runtimes.Add(_ => containers);
            options.Labels["disk"] = disk;
        }
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_cordon_and_the_dashboard_say_whether_it_can_wake_without_that_node(bool hasVolume)
    {
        await using var node = await StartAsync();
        var file = Write(pod: hasVolume ? "volumes: [{name: data, persistentVolumeClaim: {claimName: data} }]," : "");
        await node.Client.PostAsync("api/v1/namespaces/default/persistentvolumeclaims", JsonNode.Parse("""
            {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"},
             "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}}
            """)!, default);
        await OkAsync(node, "apply", "-f", file, "--wait");
        await UntilAsleepAsync(node);

        using var cordon = new HttpRequestMessage(HttpMethod.Patch, $"api/v1/nodes/{DataFixture.NodeName}");
        cordon.Content = new StringContent("""{"spec": {"unschedulable": true}}""", null, "application/merge-patch+json");
        using var response = await node.Client.SendAsync(cordon, default);

        Assert.Contains(hasVolume ? "cannot wake while that is off" : "may wake there", Assert.Single(response.Headers.Warning).Text);
        var page = await node.GetAsync($"gossip/v1/dashboard/nodes/{DataFixture.NodeName}");
        Assert.Equal(hasVolume ? """["default/web"]""" : "[]", page["tiedSleepers"]!.ToJsonString());
    }

    [Fact]
    public async Task Copying_a_file_wakes_it()
    {
        await using var node = await StartAsync();
        await OkAsync(node, "apply", "-f", Write(), "--wait");
        await UntilAsleepAsync(node);

        await OkAsync(node, "cp", "web:/name", directory.FullName);

        Assert.Equal("main", await File.ReadAllTextAsync(Path.Combine(directory.FullName, "name")));
        Assert.Equal(2, containers.Starts["main"]);
    }

    [Fact]
    public async Task A_host_port_gets_a_warning_and_ps_says_why_it_stays_awake()
    {
        await using var node = await StartAsync();
        var file = Write(container: "main, ports: [{containerPort: 80, hostPort: 8000}]");
        Assert.Contains("has no effect with a hostPort", await OkAsync(node, "apply", "-f", file));
        await ServedNode.UntilAsync(async () =>
            (await OkAsync(node, "ps", "--json")).Contains("stays awake: a connection to a host port", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_bad_timeout_is_rejected_unless_it_is_stored_already()
    {
        const string Path = "apis/apps/v1/namespaces/default/deployments/web";
        await using var node = await StartAsync();
        Assert.Contains("such as 30s", (await node.RunAsync("apply", "-f", Write(timeout: "soon"))).Error);
        await OkAsync(node, "apply", "-f", Write());
        var stored = (await node.Node.LookAsync()).ObjectIndex.Find(new ObjectName("Deployment", "default", "web"))!;
        var bad = new ObjectField("metadata.annotations", """{"gossip.dev/idle-timeout":"soon"}"""u8.ToArray());
        await node.Node.AskAsync(new ReplaceObject(stored.Name, 0, [bad, .. stored.Fields.Where(field => field.Path != bad.Path)]));

        var scaled = await node.Client.PatchAsync(Path, JsonNode.Parse("""{"spec":{"replicas":0}}""")!, default);
        Assert.Contains("soon", scaled.ToJsonString());
        var worse = JsonNode.Parse("""{"metadata":{"annotations":{"gossip.dev/idle-timeout":"later"}}}""")!;
        await Assert.ThrowsAsync<CliFailure>(() => node.Client.PatchAsync(Path, worse, default));
    }

    static Task UntilAsleepAsync(ServedNode node) =>
        ServedNode.UntilAsync(async () => await node.Node.LookAsync() is { Pods: [] } view && view.Objects.Any(one => one.IsAsleep));

    static async Task<string> OkAsync(ServedNode node, params string[] arguments)
    {
        var run = await node.RunAsync(arguments);
        Assert.True(run.ExitCode == 0, run.Error);
        return run.Output + run.Error;
    }

    Task<ServedNode> StartAsync() => ServedNode.StartAsync(configure: options => options.Runtimes.Add(_ => containers));

    string Write(string kind = "Deployment", string timeout = "1s", string container = "main", string pod = "")
    {
        var path = Path.Combine(directory.FullName, "web.yaml");
        File.WriteAllText(path, $$"""
            apiVersion: v1
            kind: Service
            metadata: {name: web}
            spec: {selector: {app: web}, ports: [{targetPort: {{server.Port}}, port: 80}]}
            ---
            apiVersion: apps/v1
            kind: {{kind}}
            metadata: {name: web, annotations: {gossip.dev/idle-timeout: {{timeout}} } }
            spec:
              selector: {matchLabels: {app: web} }
              template: {metadata: {labels: {app: web} }, spec: { {{pod}} containers: [{name: {{container}}, image: web}]} }
            """);
        return path;
    }
}
