using Gossip.Kubernetes.Tests.Api;
using Gossip.Tests.Browsers;
using Gossip.Tests.Engines;

namespace Gossip.EndToEnd.Machines;

/// <summary>Kubernetes' guestbook example as it is, over three machines, each with a node and a Docker Engine of its own.</summary>
[SystemTest]
[Costly("GuestbookTests, ComposeOverMachinesTests")]
public sealed class GuestbookOverMachinesTests
{
    [Fact]
    public async Task A_message_entered_at_one_node_is_read_at_the_others_also_after_the_masters_machine_died()
    {
        var obstacle = Link.Obstacle ?? DockerEngine.Obstacle ?? Guestbook.Obstacle ?? (Kubectl.IsThere ? null : Kubectl.Absent)
            ?? Chromium.Obstacle ?? ((await Command.RunAsync("which", "helm-3")).ExitCode == 0 ? null : "needs helm-3: see .ci/clients");
        Assert.SkipWhen(obstacle is not null, obstacle ?? "");
        var manifests = ThirdPartyData.Manifests.FindOrSkip();

        await using var link = await Link.CreateAsync(3);
        DockerEngine[] engines = [.. link.Machines.Select(machine => new DockerEngine(machine.Enter))];
        try
        {
            foreach (var engine in engines) await engine.StartAsync();
            await using var cluster = await MachineCluster.StartAsync(link, node =>
                ["--docker", engines[node].Endpoint.ToString(), "--ingress", "0.0.0.0:80"]);
            foreach (var engine in engines) await Guestbook.ImportAsync(engine, cluster.Folder);
            await cluster.KubectlAsync(0, "create", "-f", Path.Combine(manifests, "guestbook", "all-in-one", "guestbook-all-in-one.yaml"));
            await RunAsync(cluster, engines, manifests);
        }
        finally
        {
            foreach (var engine in engines) await engine.DisposeAsync();
        }
    }

    static async Task RunAsync(MachineCluster cluster, DockerEngine[] engines, string manifests)
    {
        var machines = cluster.Link.Machines;
        var port = await PortAsync(cluster, "default", "frontend");
        await EnterAsync("Hello", from: 0, port, machines);
        await BrowseAsync(cluster, port);

        await engines[1].KillEngineAsync();
        await engines[1].StartEngineAsync();
        await EnterAsync("World", from: 2, port, machines);
        await RunVariantsAsync(cluster, manifests);
        await InstallChartAsync(cluster);

        var pods = (await cluster.GetAsync(0, "api/v1/namespaces/default/pods?labelSelector=role%3Dmaster"))["items"]!.AsArray();
        var lost = int.Parse(pods[0]!["spec"]!["nodeName"]!.GetValue<string>()["node-".Length..]) - 1;
        await cluster.Link.PlugAsync(lost, isIn: false);
        await cluster.Nodes[lost].KillAsync();
        await engines[lost].DisposeAsync();
        NetworkNamespace[] left = [.. machines.Where((_, machine) => machine != lost)];
        await EnterAsync("Again", from: 0, port, left);

        await cluster.KubectlAsync(lost == 0 ? 1 : 0, "create", "ingress", "guestbook", "--rule=guestbook.test/*=frontend:80");
        foreach (var machine in left)
            await LocalCluster.UntilAsync($"the ingress answers at {machine.Address}", async () =>
                await Guestbook.ReadAsync(machine, 80, host: "guestbook.test") == "Again");
    }

    /// <summary>GOSSIP_SCREENSHOT names a file for what the browser shows in the end.</summary>
    static async Task BrowseAsync(MachineCluster cluster, int port)
    {
        const string Message = "Typed at 10.0.2.1";
        var machine = cluster.Link.Machines[1];
        await using var browser = await Chromium.StartAsync(Path.Combine(cluster.Folder, "browser"), machine.Around, machine.Browser);
        await using var tab = await browser.OpenTabAsync();
        await tab.ResizeAsync(640, 300);
        await VisitAsync($"http://10.0.2.1:{port}/form.php", "Guestbook");
        await tab.ClickAsync("input");
        await tab.EnterAsync(Message);
        await tab.UntilAsync($"location.href != 'http://10.0.2.1:{port}/form.php'");
        await VisitAsync($"http://10.0.2.3:{port}/form.php", Message);
        if (Environment.GetEnvironmentVariable("GOSSIP_SCREENSHOT") is { } file) await tab.SaveAsync(file);

        Task VisitAsync(string url, string text) => LocalCluster.UntilAsync($"{url} shows {text}", async () =>
        {
            await tab.GoAsync(url);
            await tab.UntilAsync("document.readyState == 'complete'");
            return (await tab.TextAsync("body")).Contains(text);
        });
    }

    /// <summary>Each in a namespace of its own, where the same names lead to other pods.</summary>
    static async Task RunVariantsAsync(MachineCluster cluster, string manifests)
    {
        string[] legacy = [$"{manifests}/guestbook/legacy", .. Directory.GetFiles($"{manifests}/guestbook", "*-service.yaml")];
        foreach (var (name, front, files) in new[] { ("legacy", "frontend", legacy), ("go", "guestbook", [$"{manifests}/guestbook-go"]) })
        {
            await cluster.KubectlAsync(0, "create", "namespace", name);
            await cluster.KubectlAsync(0, "create", "-n", name, "-f", string.Join(',', files));
            await EnterAsync(name, from: 1, await PortAsync(cluster, name, front), cluster.Link.Machines);
            await cluster.KubectlAsync(0, "delete", "namespace", name, "--wait=false");
        }
    }

    /// <summary>What <c>helm create</c> makes answers at its Ingress.</summary>
    static async Task InstallChartAsync(MachineCluster cluster)
    {
        await cluster.Link.Machines[0].RunAsync(
            "sh", "-ec", $"export HOME={cluster.Folder}; cd; helm-3 create shop; helm-3 install shop shop --set ingress.enabled=true");
        await LocalCluster.UntilAsync("the chart's page is there", async () =>
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "http://10.0.2.2/") { Headers = { Host = "chart-example.local" } };
            using var answer = await cluster.Link.Machines[0].Browser.SendAsync(request);
            return await answer.Content.ReadAsStringAsync() == "Welcome";
        });
    }

    static async Task<int> PortAsync(MachineCluster cluster, string @namespace, string service) =>
        (int)(await cluster.GetAsync(0, $"api/v1/namespaces/{@namespace}/services/{service}"))["spec"]!["ports"]![0]!["nodePort"]!;

    static async Task EnterAsync(string message, int from, int port, IReadOnlyList<NetworkNamespace> machines)
    {
        await LocalCluster.UntilAsync($"{message} is taken", () => Guestbook.WriteAsync(machines[from], port, message));
        foreach (var machine in machines)
            await LocalCluster.UntilAsync(
                $"{message} is read at {machine.Address}", async () => await Guestbook.ReadAsync(machine, port) == message);
    }
}
