using System.Net;
using System.Text.Json.Nodes;

namespace Gossip.Kubernetes.Tests.Api;

/// <summary>An API over a fake cluster for each test, and requests to it in YAML.</summary>
public abstract class ServedTest : IAsyncLifetime
{
    private protected ServedCluster Served { get; private set; } = null!;

    public virtual async ValueTask InitializeAsync() => Served = await ServedCluster.StartAsync();

    public virtual async ValueTask DisposeAsync()
    {
        await Served.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    protected Task<(HttpStatusCode Code, JsonNode Body)> SendAsync(
        HttpMethod method, string path, string? body = null, string type = "application/yaml") =>
        Served.SendAsync(method, path, body, type);

    protected Task<(HttpStatusCode Code, JsonNode Body)> PostAsync(string path, string body) => SendAsync(HttpMethod.Post, path, body);

    protected Task<JsonNode> CreateAsync((string Path, string Body) what) => CreateAsync(what.Path, what.Body);

    protected Task<JsonNode> CreateAsync(string path, string body) => OkAsync(PostAsync(path, body));

    protected Task<(HttpStatusCode Code, JsonNode Body)> PatchAsync(string path, string patch) =>
        SendAsync(HttpMethod.Patch, path, $"--- {patch}", "application/merge-patch+json");

    protected static async Task<JsonNode> OkAsync(Task<(HttpStatusCode Code, JsonNode Body)> sent)
    {
        var (code, body) = await sent;
        Assert.True(code is HttpStatusCode.OK or HttpStatusCode.Created, body.ToJsonString());
        return body;
    }

    protected static async Task FailsAsync(int code, string message, Task<(HttpStatusCode Code, JsonNode Body)> sent)
    {
        var answer = await sent;
        Assert.Contains(message, answer.Body["message"]?.ToString() ?? answer.Body.ToJsonString(), StringComparison.Ordinal);
        Assert.Equal(code, (int)answer.Code);
    }
}
