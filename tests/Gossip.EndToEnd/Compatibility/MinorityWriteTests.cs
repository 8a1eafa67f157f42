using System.Net;
using System.Text;
using System.Text.Json.Nodes;

namespace Gossip.EndToEnd.Compatibility;

/// <summary>
/// A node of this build is the minority, and two of the last release are the majority. The sides run in turn, so neither hears the other.
/// </summary>
[SystemTest]
[Costly("RandomCutWriteTests")]
public sealed class MinorityWriteTests : IDisposable
{
    const string Maps = "api/v1/namespaces/default/configmaps", Deployments = "apis/apps/v1/namespaces/default/deployments";
    const string Map = $"{Maps}/map", Web = $"{Deployments}/web";
    const string Json = "application/json", Merge = "application/merge-patch+json", JsonPatch = "application/json-patch+json";

    const string Deployment = """
        {"metadata":{"name":"web"},"spec":{"replicas":1,"paused":true,"selector":{"matchLabels":{"app":"web"}},
        "template":{"metadata":{"labels":{"app":"web"}},"spec":{"nodeName":"none","containers":[{"name":"main","image":"web"}]}}}}
        """;

    readonly HttpClient http = new();

    public void Dispose() => http.Dispose();

    [Fact]
    public async Task Both_releases_keep_the_majoritys_writes_and_what_only_the_minority_changed()
    {
        var release = await Releases.DirectoryAsync(Releases.Latest);
        await using var cluster = await LocalCluster.StartAsync(3, _ => ["--oci", "off", "--process-isolation", "none"], release: release);
        await cluster[2].StopAsync();
        await cluster.RestartAsync(2, setup => setup with { Release = null });
        await cluster.UntilAllAreAliveAsync();
        await OkAsync(cluster[0], HttpMethod.Post, Deployments, Deployment, Json);
        await OkAsync(cluster[0], HttpMethod.Post, Maps, """{"metadata":{"name":"map"},"data":{"both":"0","one":"0"}}""", Json);

        // Nodes of the last release confirm a conditional write.
        var conditional = """[{"op":"test","path":"/data/one","value":"0"},{"op":"replace","path":"/data/one","value":"1"}]""";
        await OkAsync(cluster[2], HttpMethod.Patch, Map, conditional, JsonPatch);
        await cluster[2].GetAsync(Web);

        await Task.WhenAll(cluster[0].KillAsync(), cluster[1].KillAsync());
        await ExpectRejectionsAsync(cluster[2]);
        for (var replicas = 2; replicas < 5; replicas++) await WriteAsync(cluster[2], $"minority{replicas}", replicas);
        await OkAsync(cluster[2], HttpMethod.Patch, Map, """{"data":{"one":"minority"}}""", Merge);
        await CreateAsync(cluster[2], "minority");
        await cluster[2].KillAsync();

        await Task.WhenAll(cluster.RestartAsync(0), cluster.RestartAsync(1));
        await WriteAsync(cluster[0], "majority", 0);
        await CreateAsync(cluster[0], "majority");
        await cluster.RestartAsync(2);

        const string merged = "majority majority minority 0 majority";
        await cluster.UntilAtEveryNodeAsync("the writes are merged", async node =>
            await StateAsync(node) == merged && await VersionAsync(node) == await VersionAsync(cluster[0]));
    }

    async Task WriteAsync(NodeProcess node, string value, int replicas)
    {
        var patch = $$$"""{"metadata":{"labels":{"by":"{{{value}}}"}},"data":{"both":"{{{value}}}"}}""";
        await OkAsync(node, HttpMethod.Patch, Map, patch, Merge);
        await OkAsync(node, HttpMethod.Patch, $"{Web}/scale", $$$"""{"spec":{"replicas":{{{replicas}}}}}""", Merge);
    }

    Task CreateAsync(NodeProcess node, string by) =>
        OkAsync(node, HttpMethod.Post, Maps, $$$"""{"metadata":{"name":"new"},"data":{"by":"{{{by}}}"}}""", Json);

    async Task ExpectRejectionsAsync(NodeProcess node)
    {
        var map = await node.GetAsync(Map);
        var scale = await node.GetAsync($"{Web}/scale");
        var version = map["metadata"]!["resourceVersion"];
        (HttpMethod Method, string Path, string? Body, string Type)[] requests =
        [
            (HttpMethod.Put, Map, map.ToJsonString(), Json),
            (HttpMethod.Put, $"{Web}/scale", scale.ToJsonString(), Json),
            (HttpMethod.Patch, Map, $$$"""{"metadata":{"resourceVersion":"{{{version}}}"}}""", Merge),
            (HttpMethod.Patch, Map, $$$"""{"metadata":{"uid":"{{{map["metadata"]!["uid"]}}}"}}""", Merge),
            (HttpMethod.Patch, Map, """[{"op":"test","path":"/data/one","value":"1"}]""", JsonPatch),
            (HttpMethod.Delete, Map, null, Json),
        ];
        foreach (var (method, path, body, type) in requests)
        {
            using var response = await SendAsync(node, method, path, body, type);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
            Assert.NotNull(response.Headers.RetryAfter);
            Assert.Contains("reaches 1 of 3 nodes", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }

        // This is how gossip apply writes a file that names no version.
        await OkAsync(node, HttpMethod.Put, $"{Map}?mayMerge=true", map.ToJsonString(), Json);
    }

    /// <summary>From the node's own copy, because a plain get would fetch the object from the others.</summary>
    static Task<JsonNode> OwnAsync(NodeProcess node, string path) => node.GetAsync($"{path}?resourceVersion=0");

    static async Task<string> VersionAsync(NodeProcess node) => $"{(await OwnAsync(node, Map))["metadata"]!["resourceVersion"]}";

    static async Task<string> StateAsync(NodeProcess node)
    {
        var map = await OwnAsync(node, Map);
        var web = await OwnAsync(node, Web);
        var created = await OwnAsync(node, $"{Maps}/new");
        return $"{map["data"]!["both"]} {map["metadata"]!["labels"]?["by"]} {map["data"]!["one"]} {web["spec"]!["replicas"]} "
            + created["data"]!["by"];
    }

    async Task OkAsync(NodeProcess node, HttpMethod method, string path, string body, string type)
    {
        using var response = await SendAsync(node, method, path, body, type);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    async Task<HttpResponseMessage> SendAsync(NodeProcess node, HttpMethod method, string path, string? body, string type)
    {
        using var request = new HttpRequestMessage(method, new Uri(node.Api.BaseAddress!, path));
        request.Headers.UserAgent.ParseAdd("test");
        if (body is not null) request.Content = new StringContent(body, Encoding.UTF8, type);
        return await http.SendAsync(request);
    }
}
