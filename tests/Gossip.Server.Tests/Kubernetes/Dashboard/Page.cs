using System.Net;
using System.Text;
using System.Text.Json.Nodes;

namespace Gossip.Kubernetes.Tests.Dashboard;

/// <summary>Calls the dashboard's paths as the page does, and keeps what its stream has said.</summary>
sealed class Page(HttpClient http) : IDisposable
{
    public const string Root = "/gossip/v1/dashboard/";

    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    StreamReader? lines;

    public Dictionary<string, JsonNode> Nodes { get; } = [];
    public Dictionary<string, JsonNode> Workloads { get; } = [];
    public Dictionary<string, JsonNode> Pods { get; } = [];
    public Dictionary<string, JsonNode> Services { get; } = [];
    public List<JsonNode> Frames { get; } = [];

    public JsonNode[] Problems => [.. Frames.Last(frame => frame["problems"] is not null)["problems"]!["items"]!.AsArray()!];

    /// <param name="user">Null for the administrator of an API without users, who may impersonate anybody.</param>
    public static Page Of(Uri server, string? user = null)
    {
        var handler = new SocketsHttpHandler { AutomaticDecompression = DecompressionMethods.GZip, MaxResponseDrainSize = 0 };
        var http = new HttpClient(handler) { BaseAddress = server };
        if (user is not null) http.DefaultRequestHeaders.Add("Impersonate-User", user);
        return new Page(http);
    }

    /// <param name="path">Below the dashboard's root, unless it begins with a slash.</param>
    public async Task<(int Code, string Body)> SendAsync(string method, string path, string? body = null, string type = "application/json")
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path.StartsWith('/') ? path : Root + path);
        if (body is not null) request.Content = new StringContent(body, Encoding.UTF8, type);
        using var response = await http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    public Task<JsonNode> GetAsync(string path) => OkAsync(SendAsync("GET", path));

    public Task<JsonNode> PostAsync(string path, string body = "{}") => OkAsync(SendAsync("POST", path, body));

    public Task<JsonNode> CreateAsync(string path, string yaml) => OkAsync(SendAsync("POST", path, yaml, "application/yaml"));

    /// <param name="ns">Null for the whole cluster.</param>
    public Task<JsonNode> BindAsync(string user, string role, string? ns = null) => CreateAsync(
        "/apis/rbac.authorization.k8s.io/v1/" + (ns is null ? "clusterrolebindings" : $"namespaces/{ns}/rolebindings"), $$"""
        metadata: {name: {{user}}-{{role}}}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{role}}}
        subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: {{user}}}]
        """);

    public Task<JsonNode> DeployAsync(string ns, string name, int replicas, string container = "image: one") => CreateAsync(
        $"/apis/apps/v1/namespaces/{ns}/deployments", $$"""
        metadata: {name: {{name}}}
        spec:
          replicas: {{replicas}}
          selector: {matchLabels: {app: {{name}}} }
          template: {metadata: {labels: {app: {{name}}} }, spec: {containers: [{name: main, {{container}} }]} }
        """);

    public async Task<JsonNode> UntilAsync(string path, Func<JsonNode, bool> holds)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        while (true)
        {
            var json = await GetAsync(path);
            if (holds(json)) return json;
            Assert.False(timeout.IsCancellationRequested, $"{path} stayed {json}");
            await Task.Delay(50);
        }
    }

    /// <summary>Reads frames until something holds, and at least the first.</summary>
    public async Task WatchAsync(Func<bool>? until = null)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        while (Frames.Count == 0 || until?.Invoke() == false) Assert.True(await ReadAsync(timeout.Token), "the stream has ended");
    }

    /// <summary>False at the stream's end.</summary>
    public async Task<bool> ReadAsync(CancellationToken cancel)
    {
        lines ??= new StreamReader(await http.GetStreamAsync(Root + "stream", cancel));
        if (await lines.ReadLineAsync(cancel) is not { } line) return false;
        var frame = JsonNode.Parse(line)!;
        Frames.Add(frame);
        foreach (var (section, rows) in new[] { ("nodes", Nodes), ("workloads", Workloads), ("pods", Pods), ("services", Services) })
        {
            if (frame["reset"] is not null) rows.Clear();
            foreach (var row in frame[section]?.AsArray() ?? []) rows[$"{(row is JsonArray ? row[0] : row!["key"] ?? row["name"])}"] = row;
            foreach (var key in frame["gone"]?[section]?.AsArray() ?? []) rows.Remove($"{key}");
        }
        return true;
    }

    public void Dispose()
    {
        lines?.Dispose();
        http.Dispose();
    }

    static async Task<JsonNode> OkAsync(Task<(int Code, string Body)> sent)
    {
        var (code, body) = await sent;
        Assert.True(code is 200 or 201, $"{code} {body}");
        return JsonNode.Parse(body)!;
    }
}

static class Shown
{
    /// <summary>The values of some members, separated by spaces.</summary>
    public static string Of(this JsonNode? json, params string[] members) =>
        string.Join(' ', members.Select(member => json![member]?.ToString() ?? "null"));

    public static JsonNode[] Items(this JsonNode? json, string member) => [.. json![member]!.AsArray()!];
}
