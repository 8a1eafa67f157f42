using System.Net;
using System.Net.NetworkInformation;
using System.Text.Json.Nodes;
using Gossip.Cli.Demo;
using Gossip.Core.Primitives;
using Gossip.Ingress;
using Gossip.Node;
using Gossip.Node.Traffic;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Cli.Tests.Calls;

/// <summary>A real node with every entrance. The Service <c>web</c> has two pods, and the first server also serves keys.</summary>
sealed class CallRig : IAsyncDisposable
{
    public static readonly ObjectName Web = new("Service", "default", "web");

    readonly int port = FreePorts.Take();
    ServedNode node = null!;
    IngressServer ingress = null!;
    ServiceProvider clients = null!;
    string proxyAddress = "";

    public PathServer[] Servers { get; } = [new(), new()];
    public ServiceTraffic Traffic => node.Node.Current!.Traffic;
    public bool IsInUse => Traffic.Counters.LoadOf(Web, default) != default;

    public static Task UntilAsync(Func<bool> condition) => ServedNode.UntilAsync(() => Task.FromResult(condition()));

    /// <param name="container">With <c>sick</c>, no pod becomes ready.</param>
    public static async Task<CallRig> StartAsync(string? idleTimeout = null, string container = "main")
    {
        var rig = new CallRig();
        await rig.StartNodeAsync();
        await rig.DeployAsync(idleTimeout, container);
        await UntilAsync(() => rig.Traffic.Routes.View is var view && view.EndpointIndex.Find(Web) is { } pods
            && (container == "sick" ? pods.NotReady : pods.Ready).Length + view.Objects.Count(one => one.IsAsleep) >= 2);
        await UntilAsync(rig.IsProxyListening);
        // With its first view at hand, the Ingress serves at once.
        rig.ingress = await IngressServer.StartAsync(
            new IPEndPoint(IPAddress.Loopback, 0), null,
            async (version, cancel) => version == 0 ? rig.Traffic.Routes.View : await rig.node.Node.ChangesSinceAsync(version, cancel),
            traffic: rig.Traffic);
        return rig;
    }

    public Task<HttpResponseMessage> SendAsync(
        string entrance, string path, HttpMethod? method = null, CancellationToken cancel = default) =>
        SendAsync(entrance, Request(entrance, path, method), cancel);

    public Task<HttpResponseMessage> SendAsync(string entrance, HttpRequestMessage request, CancellationToken cancel = default) =>
        clients.GetRequiredService<IHttpClientFactory>().CreateClient(entrance)
            .SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancel);

    public HttpRequestMessage Request(string entrance, string path, HttpMethod? method)
    {
        var request = new HttpRequestMessage(method ?? HttpMethod.Get, entrance switch
        {
            "proxy" => $"http://{proxyAddress}:{port}/{path}",
            "ingress" => $"{ingress.Urls[0]}{path}",
            "api" => $"{node.Url}api/v1/namespaces/default/services/web/proxy/{path}",
            "shard" or "instance" => $"http://{entrance}:{Servers[0].Port}/{path}",
            _ => $"http://web:{port}/{path}",
        });
        if (entrance == "shard") request.WithShardKey("key");
        if (entrance == "instance") request.WithInstanceKey("key");
        return request;
    }

    public async ValueTask DisposeAsync()
    {
        await clients.DisposeAsync();
        await ingress.DisposeAsync();
        await node.DisposeAsync();
        Array.ForEach(Servers, server => server.Dispose());
    }

    bool IsProxyListening() => IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Any(at => at.Port == port);

    async Task StartNodeAsync()
    {
        node = await ServedNode.StartAsync(configure: options =>
        {
            options.Runtimes.Add(_ => new ScriptedContainers());
            options.UseLoopbackNetwork();
            options.AddShards("shard", 1, (_, stop) => Task.Delay(Timeout.Infinite, stop));
            options.AddInstances<int>("instance", (_, _, stop) => Task.Delay(Timeout.Infinite, stop));
        });
        await new Node.Instances.GossipInstances(node.Node).StartAsync("instance", "key", 0);
        var services = new ServiceCollection().AddSingleton(node.Node).AddGossipServiceEndpointProvider();
        services.ConfigureHttpClientDefaults(http => http.ConfigurePrimaryHttpMessageHandler(
            () => new SocketsHttpHandler { UseProxy = false, ResponseDrainTimeout = TimeSpan.Zero }));
        foreach (var name in (string[])["discovery", "shard", "instance"]) services.AddHttpClient(name).AddGossipDiscovery();
        services.AddHttpClient("own-primary").AddGossipDiscovery()
            .ConfigurePrimaryHttpMessageHandler(() => new HttpClientHandler { UseProxy = false });
        services.AddHttpClient("handler").ConfigurePrimaryHttpMessageHandler(GossipHttp.CreateHandler);
        services.AddHttpClient("adapter").AddServiceDiscovery();
        clients = services.BuildServiceProvider();
    }

    async Task DeployAsync(string? idleTimeout, string container)
    {
        var service = await CreateAsync("api/v1", "services", $$"""
            {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"},
             "spec": {"selector": {"app": "web"}, "ports": [{"port": {{port}}, "targetPort": "http"}]} }
            """);
        proxyAddress = "127" + $"{service["spec"]!["clusterIP"]}"["10".Length..];
        await CreateAsync("apis/networking.k8s.io/v1", "ingresses", $$"""
            {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": {"name": "web"},
             "spec": {"defaultBackend": {"service": {"name": "web", "port": {"number": {{port}} } } } } }
            """);
        var annotations = idleTimeout is null ? "" : $"\"gossip.dev/idle-timeout\": \"{idleTimeout}\"";
        foreach (var server in Servers)
            await CreateAsync("apis/apps/v1", "deployments", $$"""
                {"apiVersion": "apps/v1", "kind": "Deployment",
                 "metadata": {"name": "web-{{server.Port}}", "annotations": { {{annotations}} } },
                 "spec": {"selector": {"matchLabels": {"port": "{{server.Port}}"} }, "template": {
                  "metadata": {"labels": {"app": "web", "port": "{{server.Port}}"} },
                  "spec": {"containers": [{"name": "{{container}}", "image": "web", "readinessProbe": {"exec": {"command": ["true"]} },
                   "ports": [{"name": "http", "containerPort": {{server.Port}} }]}]} } } }
                """);
    }

    Task<JsonNode> CreateAsync(string group, string resource, string json) =>
        node.Client.PostAsync($"{group}/namespaces/default/{resource}", JsonNode.Parse(json)!, default);
}
