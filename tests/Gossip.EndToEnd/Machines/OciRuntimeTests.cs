using Gossip.Cli.Demo;
using Gossip.Node;
using Gossip.Node.Sealing;
using Gossip.Tests.Images;
using Microsoft.Extensions.Options;

namespace Gossip.EndToEnd.Machines;

[SystemTest]
public sealed class OciRuntimeTests
{
    [Fact]
    public async Task A_Deployment_from_a_registry_serves_behind_a_Service_and_is_adopted_after_the_node_is_killed()
    {
        Assert.SkipWhen(WebPods.Obstacle is not null, WebPods.Obstacle ?? "");
        await using var link = await Link.CreateAsync(1);
        var machine = link.Machines[0];
        await using var registry = await FakeRegistry.StartAsync();
        using var forward = machine.Forward(registry.Url.Port);
        var image = await AddWebImageAsync(registry);
        await using var cluster = await MachineCluster.StartAsync(link);
        await cluster.CreateAsync($$"""
            apiVersion: v1
            kind: Service
            metadata: {name: web}
            spec: {clusterIP: 10.96.7.1, selector: {app: web}, ports: [{port: 80}]}
            ---
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: web}
            spec:
              selector: {matchLabels: {app: web} }
              template:
                metadata: {labels: {app: web} }
                spec:
                  containers:
                  - name: main
                    image: {{image}}
                    readinessProbe: {exec: {command: [/cat, index.html]}, periodSeconds: 1}
            """);
        var before = await UntilServedAsync();

        await cluster.Nodes[0].KillAsync();
        Assert.Equal("from an image\n", await machine.Browser.GetStringAsync("http://10.96.7.1/?away"));
        await cluster.RestartAsync(0);

        Assert.Equal(before, await UntilServedAsync());
        Assert.Contains("url:/", await cluster.KubectlAsync(0, "logs", "deploy/web"), StringComparison.Ordinal);
        Assert.Contains("nameserver", await cluster.KubectlAsync(0, "exec", "deploy/web", "--", "/cat", "/etc/resolv.conf"));

        // The pod's address, its restarts, and when its container started.
        async Task<string> UntilServedAsync()
        {
            await LocalCluster.UntilAsync("the pod is ready and serves", async () => (await cluster.ReadyPodsAsync()).Length == 1
                && await machine.Browser.GetStringAsync("http://10.96.7.1/") == "from an image\n");
            var status = (await cluster.GetAsync(0, "api/v1/namespaces/default/pods"))["items"]![0]!["status"]!;
            return $"{status["podIP"]} {status["containerStatuses"]![0]!["restartCount"]} {status["containerStatuses"]![0]!["state"]}";
        }
    }

    [Fact]
    public async Task Leaving_after_a_crash_removes_the_pods_that_ran_images()
    {
        Assert.SkipWhen(WebPods.Obstacle is not null, WebPods.Obstacle ?? "");
        await using var link = await Link.CreateAsync(1);
        await using var registry = await FakeRegistry.StartAsync();
        using var forward = link.Machines[0].Forward(registry.Url.Port);
        await using var machine = await FreshMachine.StartAsync(link.Machines[0]);

        await machine.OkAsync($"gossip init; kubectl run web --image {await AddWebImageAsync(registry)}");
        await machine.UntilAsync("kubectl get pod web", "Running");
        await machine.OkAsync("kill -9 $(cat /var/lib/gossip/lock.pid)");
        Assert.Contains("gossip-shim", await machine.TracesAsync(), StringComparison.Ordinal);
        await machine.OkAsync("gossip leave --force --delete-data");

        Assert.Equal("", await machine.TracesAsync());
    }

    [Fact]
    public async Task A_host_app_runs_a_container_without_an_engine()
    {
        Assert.SkipWhen(Link.Obstacle is not null, Link.Obstacle ?? "");
        await using var registry = await FakeRegistry.StartAsync();
        var port = FreePorts.Take();
        var options = new GossipOptions { Name = $"app-{port}", Keyring = Keyring.Generate(), Port = 0 }.UseOciRuntime().UseOciRuntime()
            .AddContainer("web", await AddWebImageAsync(registry), configure: web => web.WithPort(80, hostPort: port));
        Assert.Single(options.Runtimes);
        await using var node = new GossipNode(Options.Create(options));
        await node.StartAsync(default);

        using var browser = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await LocalCluster.UntilAsync("the container serves", async () =>
            await browser.GetStringAsync($"http://127.0.0.1:{port}/") == "from an image\n");
    }

    /// <summary>It has no shell and no libc.</summary>
    static async Task<string> AddWebImageAsync(FakeRegistry registry)
    {
        var files = new TarBuilder().File("httpd", await File.ReadAllBytesAsync("/bin/busybox"), "755").HardLink("cat", "httpd")
            .Directory("www").File("www/index.html", "from an image\n");
        return registry.Add("web", "1", BuiltImage.Of([BuiltLayer.Of(files)], """
            {"User": "1000", "WorkingDir": "/www", "Entrypoint": ["/httpd", "-f", "-vv"], "StopSignal": "SIGKILL"}
            """));
    }
}
