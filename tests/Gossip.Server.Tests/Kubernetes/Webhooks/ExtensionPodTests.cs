using System.Net;
using System.Net.WebSockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Tests.Api;
using Gossip.Kubernetes.Tests.Api.Pods;
using Microsoft.AspNetCore.Http;
using static Gossip.Kubernetes.Tests.Webhooks.ExtensionServer;

namespace Gossip.Kubernetes.Tests.Webhooks;

/// <summary>Real nodes. The server is the pod <c>hook</c> on the second, and requests go to the first.</summary>
[SystemTest]
public sealed class ExtensionPodTests : IAsyncLifetime
{
    const string Core = "/api/v1/namespaces/default", Things = "/apis/test.example/v1";
    const string Registered = "/apis/apiregistration.k8s.io/v1/apiservices";

    RealCluster cluster = null!;
    ExtensionServer server = null!;
    HttpClient http = null!;

    public async ValueTask InitializeAsync()
    {
        (cluster, server) = (await RealCluster.StartAsync(2), await StartAsync(ShownRuntime.Address));
        http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false }) { BaseAddress = cluster.UrlOf(0) };
        await CreateAsync(($"{Core}/pods",
            "{metadata: {name: hook, labels: {a: b}}, spec: {nodeName: n2, containers: [{name: c, image: i}]}}"));
        await CreateAsync(($"{Core}/services",
            $"{{metadata: {{name: hook}}, spec: {{selector: {{a: b}}, ports: [{{name: tls, port: 443, targetPort: {server.Port}}}]}}}}"));
        await cluster.UntilAsync("the pod is ready", views => views.All(view => view.Pods.Any(pod => pod.Ready)));
    }

    public async ValueTask DisposeAsync()
    {
        http.Dispose();
        await cluster.DisposeAsync();
        await server.DisposeAsync();
    }

    [Fact]
    public async Task Pods_fail_over_while_a_webhook_that_intercepts_everything_is_dead()
    {
        server.Serve(request => Allow($"{request["resource"]!["resource"]}" != "pods" ? null
            : """[{"op":"add","path":"/spec/containers/-","value":{"name":"proxy","image":"p"}}]"""), "/inject");
        var client = $"{{service: {{namespace: default, name: hook, path: /inject}}, caBundle: {server.CaBundle}}}";
        await CreateAsync(Configuration("Mutating", "m", client, "'*/*'", "'*'", "timeoutSeconds: 30"));
        await CreateAsync(("/apis/apps/v1/namespaces/default/deployments", """
            {metadata: {name: web}, spec: {replicas: 2, selector: {matchLabels: {app: web}},
             template: {metadata: {labels: {app: web}}, spec: {containers: [{name: main, image: i}],
              topologySpreadConstraints: [{maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway,
               labelSelector: {matchLabels: {app: web}}}]}}}}
            """));
        await cluster.UntilAsync("a replica runs beside the webhook", views =>
            views[0].Pods.Any(pod => pod is { Owner.Name: "web", Ready: true, NodeName: "n2" }));

        await cluster.StopLastAsync();

        await cluster.UntilAsync("both replicas run on the survivor, with their sidecar", views =>
            views[0].Pods.Count(pod => pod is { Owner.Name: "web", Ready: true, NodeName: "n1", Template.Containers.Length: 2 }) == 2);
        var (code, status) = await cluster.SendAsync(0, HttpMethod.Post, $"{Core}/configmaps", "metadata: {name: a}");
        Assert.Equal(HttpStatusCode.InternalServerError, code);
        Assert.Contains("failed calling webhook \"m.test.example\"", $"{status["message"]}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_proxy_subresources_pass_requests_on_without_the_callers_credentials()
    {
        server.Otherwise = async context =>
        {
            var (request, target) = (context.Request, context.Features.Get<Microsoft.AspNetCore.Http.Features.IHttpRequestFeature>()!);
            context.Response.Headers.Location = "/next";
            var text = await new StreamReader(request.Body).ReadToEndAsync();
            await context.Response.WriteAsync($"{request.Method} {target.RawTarget} [{request.Headers.Authorization}] {text}");
        };
        http.DefaultRequestHeaders.Authorization = new("Bearer", "secret");
        foreach (var proxy in (string[])[$"pods/https:hook:{server.Port}", "services/https:hook:tls", "services/https:hook:443"])
        {
            using var body = new StringContent("text");
            using var response = await http.PostAsync($"{Core}/{proxy}/proxy/a%2Fb/c?d=%20", body);
            Assert.Equal("POST /a%2Fb/c?d=%20 [] text", await response.Content.ReadAsStringAsync());
            Assert.Equal($"{Core}/{proxy}/proxy/next", $"{response.Headers.Location}");
        }
        Assert.Equal("GET / [] ", await http.GetStringAsync($"{Core}/services/https:hook:tls/proxy"));
        var (code, refused) = await cluster.GetAsync($"{Core}/pods/hook:1/proxy/");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, code);
        Assert.Contains("cannot connect to the pod", $"{refused["message"]}", StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.NotFound, (await cluster.SendAsync(0, HttpMethod.Get, $"{Core}/pods/hook/log/more")).Code);
    }

    [Fact]
    public async Task The_proxy_rewrites_the_links_of_a_page()
    {
        server.Otherwise = context =>
        {
            (context.Response.ContentType, context.Response.ContentLength) = ("text/html; charset=utf-8", 34);
            return context.Response.WriteAsync("<a href=\"/x\">é</a><a href=y>y</a>");
        };
        const string Proxy = $"{Core}/services/https:hook:tls/proxy";
        Assert.Equal($"<a href=\"{Proxy}/x\">é</a><a href=y>y</a>", await http.GetStringAsync($"{Proxy}/"));
    }

    [Fact]
    public async Task An_APIService_is_discovered_and_proxied_as_the_caller_while_it_is_available()
    {
        var shown = await cluster.SendAsync(
            0, HttpMethod.Get, "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication");
        server.Otherwise = context => ServeThingsAsync(context, $"{shown.Body["data"]!["requestheader-client-ca-file"]}");
        await CreateAsync((Registered, "{metadata: {name: v1.test.example}, spec: {group: test.example, version: v1, "
            + $"service: {{namespace: default, name: hook}}, caBundle: {server.CaBundle}}}}}"));
        Assert.Equal(("Passed", "Current things"), await StateAsync());

        http.DefaultRequestHeaders.Add("X-Remote-Group", "forged");
        Assert.Equal("system:unsecured in system:masters|system:authenticated", await http.GetStringAsync($"{Things}/things"));
        using var watch = await http.GetAsync($"{Things}/things?watch=1", HttpCompletionOption.ResponseHeadersRead);
        using var socket = new ClientWebSocket();
        await socket.ConnectAsync(new Uri($"ws://{http.BaseAddress!.Authority}{Things}/things/a/console"), default);
        Assert.Equal(5, (await socket.ReceiveAsync(new byte[16], default)).Count);

        await cluster.SendAsync(0, HttpMethod.Patch, $"{Core}/services/hook", "spec: {selector: {a: none}}");
        Assert.Equal(("MissingEndpoints", "Stale "), await StateAsync());
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await cluster.SendAsync(0, HttpMethod.Get, $"{Things}/things")).Code);
    }

    /// <summary>The reason of the Available condition, and what aggregated discovery says.</summary>
    async Task<(string, string)> StateAsync()
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/apis");
        request.Headers.TryAddWithoutValidation("Accept", "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList");
        using var response = await http.SendAsync(request);
        var version = JsonNode.Parse(await response.Content.ReadAsStringAsync())!["items"]!.AsArray()[^1]!["versions"]![0]!;
        var service = (await cluster.SendAsync(0, HttpMethod.Get, $"{Registered}/v1.test.example")).Body;
        return (
            $"{service["status"]!["conditions"]![0]!["reason"]}",
            $"{version["freshness"]} {version["resources"]!.AsArray().FirstOrDefault()?["resource"]}");
    }

    static async Task ServeThingsAsync(HttpContext context, string authority)
    {
        using var chain = new X509Chain { ChainPolicy = { TrustMode = X509ChainTrustMode.CustomRootTrust } };
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.CustomTrustStore.ImportFromPem(authority);
        var headers = context.Request.Headers;
        if (context.Connection.ClientCertificate is not { Subject: "CN=front-proxy-client" } client || !chain.Build(client))
            context.Response.StatusCode = 401;
        else if (context.Request.Path == Things) await context.Response.WriteAsync("""{"resources":[{"name":"things","kind":"Thing"}]}""");
        else if (context.WebSockets.IsWebSocketRequest || context.Request.Query.ContainsKey("watch"))
        {
            using var socket = context.WebSockets.IsWebSocketRequest ? await context.WebSockets.AcceptWebSocketAsync() : null;
            await (socket?.SendAsync("hello"u8.ToArray(), WebSocketMessageType.Text, true, default) ?? context.Response.Body.FlushAsync());
            await Task.Delay(Timeout.Infinite, context.RequestAborted);
        }
        else await context.Response.WriteAsync($"{headers["X-Remote-User"]} in {string.Join('|', headers["X-Remote-Group"].ToArray())}");
    }

    async Task CreateAsync((string Path, string Body) what)
    {
        var (code, body) = await cluster.SendAsync(0, HttpMethod.Post, what.Path, $"---\n{what.Body}");
        Assert.True(code == HttpStatusCode.Created, body.ToJsonString());
    }
}
