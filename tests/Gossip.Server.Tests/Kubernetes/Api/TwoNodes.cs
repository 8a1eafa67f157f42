using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Tests.Api;

/// <summary>A real cluster that several test classes share. Each test works in a namespace of its own.</summary>
[CollectionDefinition(nameof(TwoNodes))]
public sealed class TwoNodes : IAsyncLifetime, ICollectionFixture<TwoNodes>
{
    readonly HttpClient http = new() { Timeout = TestTimeout.Hang };
    int namespaces;

    internal RealCluster Cluster { get; private set; } = null!;

    /// <param name="Warnings">One per line.</param>
    public sealed record Response(HttpStatusCode Code, JsonNode Body, string Warnings)
    {
        public string this[params string[] path] => Body.Below(path)?.ToString() ?? "";
    }

    public async ValueTask InitializeAsync()
    {
        Cluster = await RealCluster.StartAsync(2);
        await Cluster.UntilAsync("both have met", views => views.All(
            view => view.Nodes.Count(node => node.Member.IsLive) == 2));

        // A node that has just joined lets no pod change its owner. An orphaning succeeds once it has caught up.
        const string Probes = "/api/v1/namespaces/default/replicationcontrollers";
        for (var node = 0; node < 2; node++)
        {
            await OkAsync("POST", Probes, $$$$"""
                {"metadata":{"name":"probe-{{{{node}}}}"},"spec":{"replicas":0,
                "template":{"metadata":{"labels":{"app":"probe"}},"spec":{"containers":[{"name":"main","image":"probe"}]}}}
                }
                """, node);
            await OkAsync("DELETE", $"{Probes}/probe-{node}?propagationPolicy=Orphan", node: node);
        }
    }

    public async ValueTask DisposeAsync()
    {
        http.Dispose();
        await Cluster.DisposeAsync();
    }

    /// <summary>The paths of a new namespace in the core group and in apps.</summary>
    public async Task<(string Core, string Apps)> NamespaceAsync()
    {
        var name = $"test-{++namespaces}";
        await OkAsync("POST", "/api/v1/namespaces", $$$"""{"metadata":{"name":"{{{name}}}"}}""");
        return ($"/api/v1/namespaces/{name}", $"/apis/apps/v1/namespaces/{name}");
    }

    /// <summary>Tries again when the node asks for it, as it does after it has joined or was starved of CPU.</summary>
    public async Task<Response> SendAsync(string method, string path, string? body = null, int node = 0, bool isStrategic = false)
    {
        using var timeout = new CancellationTokenSource(TestTimeout.Hang);
        while (true)
        {
            var response = await SendOnceAsync(method, path, body, node, isStrategic);
            var isCatchingUp = response.Code == HttpStatusCode.ServiceUnavailable && response["message"].Contains("is catching up");
            if (!isCatchingUp || timeout.IsCancellationRequested) return response;
            await Task.Delay(25);
        }
    }

    async Task<Response> SendOnceAsync(string method, string path, string? body, int node, bool isStrategic)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), new Uri(Cluster.UrlOf(node), path));
        var type = method != "PATCH" ? "application/json" : $"application/{(isStrategic ? "strategic-" : "")}merge-patch+json";
        if (body is not null) request.Content = new StringContent(body, Encoding.UTF8, type);
        return await SendAsync(request);
    }

    public async Task<Response> ApplyAsync(string path, string body)
    {
        using var request = new HttpRequestMessage(HttpMethod.Patch, new Uri(Cluster.UrlOf(0), path));
        request.Content = new StringContent(body, Encoding.UTF8, "application/apply-patch+yaml");
        return await SendAsync(request);
    }

    public async Task<Response> SendProtobufAsync(string method, string path, JsonNode body)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), new Uri(Cluster.UrlOf(0), path));
        request.Content = Protobuf.ProtobufBody.Of(body);
        request.Headers.UserAgent.ParseAdd("typed-client");
        return await SendAsync(request);
    }

    async Task<Response> SendAsync(HttpRequestMessage request)
    {
        using var response = await http.SendAsync(request);
        var warnings = response.Headers.TryGetValues("Warning", out var all) ? string.Join('\n', all) : "";
        return new Response(response.StatusCode, JsonNode.Parse(await response.Content.ReadAsStringAsync())!, warnings);
    }

    public async Task<Response> OkAsync(string method, string path, string? body = null, int node = 0, bool isStrategic = false)
    {
        var response = await SendAsync(method, path, body, node, isStrategic);
        Assert.True(response.Code is HttpStatusCode.OK or HttpStatusCode.Created, $"{method} {path}: {response.Body}");
        return response;
    }

    public async Task<Response> UntilAsync(string path, Func<Response, bool> holds, int node = 0)
    {
        using var timeout = new CancellationTokenSource(TestTimeout.Hang);
        while (true)
        {
            var response = await SendAsync("GET", path, node: node);
            if (holds(response)) return response;
            Assert.False(timeout.IsCancellationRequested, $"{path} stayed {response.Body}");
            await Task.Delay(25);
        }
    }

    internal Task<Watching.OpenWatch> WatchAsync(string path) =>
        Watching.OpenWatch.StartAsync(http, new Uri(Cluster.UrlOf(0), path).AbsoluteUri);

    public Task UntilGoneAsync(string path) => UntilAsync(path, response => response.Code == HttpStatusCode.NotFound);

    /// <summary>Creates the StatefulSet <c>db</c>, and waits until both nodes show its pods as running.</summary>
    /// <param name="claim">The spec of its claim template, without the size.</param>
    public async Task<Response> StartSetAsync((string Core, string Apps) space, int replicas = 1, string claim = "", string image = "db")
    {
        var created = await OkAsync("POST", $"{space.Apps}/statefulsets", $$$$$"""
            {"metadata":{"name":"db"},"spec":{"replicas":{{{{{replicas}}}}},"serviceName":"db","podManagementPolicy":"Parallel",
            "selector":{"matchLabels":{"app":"db"}},"template":{"metadata":{"labels":{"app":"db"},"annotations":{"a":"1"}},
            "spec":{"terminationGracePeriodSeconds":600,"containers":[{"name":"main","image":"{{{{{image}}}}}",
            "volumeMounts":[{"name":"data","mountPath":"/data"}]}]}},
            "volumeClaimTemplates":[{"metadata":{"name":"data","labels":{"backup":"nightly"},"annotations":{"note":"kept"}},
            "spec":{ {{{{{claim}}}}} "resources":{"requests":{"storage":"1Mi"}}}}]}}
            """);
        for (var pod = 0; pod < replicas; pod++)
            for (var node = 0; node < 2; node++)
                await UntilAsync($"{space.Core}/pods/db-{pod}", shown => shown["status", "phase"] == "Running", node);
        return created;
    }
}
