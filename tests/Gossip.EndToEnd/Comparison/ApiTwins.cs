using System.Text.Json.Nodes;
using Gossip.EndToEnd.Machines;

namespace Gossip.EndToEnd.Comparison;

/// <summary>A real kube-apiserver and a node on one test machine, with a client for each.</summary>
sealed class ApiTwins(Link link) : IAsyncDisposable
{
    readonly RealKubernetes real = new(link.Machines[0], registry: null);
    MachineCluster? node;
    HttpClient? kubernetes;

    public HttpClient Kubernetes => kubernetes!;

    public HttpClient Gossip { get; } = new(RealKubernetes.HandlerFor(link.Machines[0])) { BaseAddress = new("http://127.0.0.1:8080") };

    public async Task StartAsync()
    {
        node = await MachineCluster.StartAsync(link, network: "none");
        Gossip.DefaultRequestHeaders.UserAgent.ParseAdd("comparison"); // Without one, it is taken for an older CLI.
        kubernetes = await real.ConnectAsync();
    }

    /// <summary>Creates an object on both. It waits for a new kind to be served.</summary>
    public async Task CreateAsync(string path, string json)
    {
        foreach (var server in (HttpClient[])[Kubernetes, Gossip])
            await LocalCluster.UntilAsync($"{path} is served", async () =>
            {
                using var body = new StringContent(json, null, "application/json");
                using var response = await server.PostAsync(path, body);
                if (response.StatusCode == System.Net.HttpStatusCode.NotFound) return false;
                Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
                return true;
            });
    }

    /// <summary>With the account <c>default</c>, which no controller creates here.</summary>
    public async Task CreateNamespaceAsync(string name)
    {
        await CreateAsync("api/v1/namespaces", $$"""{"metadata": {"name": "{{name}}"} }""");
        await CreateAsync($"api/v1/namespaces/{name}/serviceaccounts", """{"metadata": {"name": "default"}}""");
    }

    public static async Task<(int Code, JsonObject Body, string[] Warnings)> SendAsync(
        HttpClient server, string method, string path, JsonNode? body)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        var type = method == "PATCH" ? "application/merge-patch+json" : "application/json";
        if (body is not null) request.Content = new StringContent(body.ToJsonString(), null, type);
        using var response = await server.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        string[] warnings = response.Headers.NonValidated.TryGetValues("Warning", out var values) ? [.. values] : [];
        return ((int)response.StatusCode, text.StartsWith('{') ? JsonNode.Parse(text)!.AsObject() : [], warnings);
    }

    /// <summary>Defines a cluster-scoped kind in <c>example.com/v1</c>.</summary>
    /// <param name="version">The fields of that version, such as its schema.</param>
    public Task DefineAsync(string kind, JsonObject version)
    {
        var plural = $"{kind.ToLowerInvariant()}s";
        version["name"] = "v1";
        version["served"] = true;
        version["storage"] = true;
        return CreateAsync("apis/apiextensions.k8s.io/v1/customresourcedefinitions", $$"""
            {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "{{plural}}.example.com"},
             "spec": {"group": "example.com", "scope": "Cluster", "names": {"plural": "{{plural}}", "kind": "{{kind}}"},
                      "versions": [{{version.ToJsonString()}}]} }
            """);
    }

    public static async Task<byte[]> GetAsync(HttpClient server, string path, string accept)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        request.Headers.TryAddWithoutValidation("Accept", accept);
        using var response = await server.SendAsync(request);
        return await response.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync();
    }

    public async ValueTask DisposeAsync()
    {
        Gossip.Dispose();
        kubernetes?.Dispose();
        if (node is not null) await node.DisposeAsync();
        await real.DisposeAsync();
    }
}
