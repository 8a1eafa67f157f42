using System.Net;
using System.Text;
using System.Text.Json.Nodes;

namespace Gossip.EndToEnd.Compatibility;

/// <summary>Uids, generations and large Secrets, while two nodes go from the last release to this build, back, and up again.</summary>
[SystemTest]
public sealed class ObjectUpgradeTests : IDisposable
{
    const string Sets = "apis/apps/v1/namespaces/default/statefulsets", Secrets = "api/v1/namespaces/default/secrets";

    static readonly string Data = Convert.ToBase64String([.. Enumerable.Range(0, 1 << 20).Select(one => (byte)one)]);

    readonly HttpClient http = new();

    public void Dispose() => http.Dispose();

    [Fact]
    public async Task Stored_objects_keep_their_identity_and_a_rollback_loses_no_large_secret()
    {
        var release = await Releases.DirectoryAsync(Releases.Latest);
        await using var cluster = await LocalCluster.StartAsync(2, _ => ["--oci", "off", "--process-isolation", "none"], release: release);
        var old = await CreateAsync(cluster[0], Sets, Set("old"));

        await RestartAsync(cluster, 0, release: null);
        var mixed = await CreateAsync(cluster[0], Sets, Set("mixed"));
        Assert.Equal(IdentityOf(mixed), IdentityOf(await cluster[1].GetAsync($"{Sets}/mixed")));
        await CreateAsync(cluster[0], Secrets, Secret("large", Data));

        await RestartAsync(cluster, 1, release: null);
        Assert.Equal(IdentityOf(old), IdentityOf((await SendAsync(cluster[1], HttpMethod.Put, $"{Sets}/old", Set("old"))).Body));
        Assert.Equal(IdentityOf(mixed), IdentityOf(await cluster[1].GetAsync($"{Sets}/mixed")));
        var current = await CreateAsync(cluster[1], Sets, Set("current"));
        Assert.Equal(1, (int)current["metadata"]!["generation"]!);
        await CreateAsync(cluster[1], Secrets, Secret("owned", "", owner: current));

        foreach (var target in (string?[])[release, null])
            for (var node = 0; node < 2; node++) await RestartAsync(cluster, node, target);

        Assert.Equal(IdentityOf(current), IdentityOf(await cluster[0].GetAsync($"{Sets}/current")));
        Assert.Equal(Data, $"{(await cluster[0].GetAsync($"{Secrets}/large"))["data"]!["a"]}");
        Assert.Equal(HttpStatusCode.OK, (await SendAsync(cluster[0], HttpMethod.Get, $"{Secrets}/owned", null)).Code);
    }

    static async Task RestartAsync(LocalCluster cluster, int node, string? release)
    {
        await cluster[node].StopAsync();
        await cluster.RestartAsync(node, setup => setup with { Release = release });
        await cluster.UntilAllAreAliveAsync();
    }

    static string IdentityOf(JsonNode shown) => $"{shown["metadata"]!["uid"]} {shown["metadata"]!["generation"]}";

    static string Set(string name) => $$$$$"""
        {"metadata":{"name":"{{{{{name}}}}}"},"spec":{"replicas":0,"selector":{"matchLabels":{"app":"db"}},
        "template":{"metadata":{"labels":{"app":"db"}},"spec":{"containers":[{"name":"main","image":"db"}]}},
        "volumeClaimTemplates":[{"metadata":{"name":"data"},"spec":{"resources":{"requests":{"storage":"1Mi"}}}}]}}
        """;

    static string Secret(string name, string data, JsonNode? owner = null)
    {
        var owners = owner is null ? ""
            : $$"""{"apiVersion":"apps/v1","kind":"StatefulSet","name":"current","uid":"{{owner["metadata"]!["uid"]}}"}""";
        return $$$"""{"metadata":{"name":"{{{name}}}","ownerReferences":[{{{owners}}}]},"data":{"a":"{{{data}}}"}}""";
    }

    async Task<JsonNode> CreateAsync(NodeProcess node, string path, string body)
    {
        var (code, created) = await SendAsync(node, HttpMethod.Post, path, body);
        Assert.True(code == HttpStatusCode.Created, $"{created}");
        return created;
    }

    async Task<(HttpStatusCode Code, JsonNode Body)> SendAsync(NodeProcess node, HttpMethod method, string path, string? body)
    {
        using var request = new HttpRequestMessage(method, new Uri(node.Api.BaseAddress!, path));
        request.Headers.UserAgent.ParseAdd("test");
        if (body is not null) request.Content = new StringContent(body, Encoding.UTF8, "application/json");
        using var response = await http.SendAsync(request);
        return (response.StatusCode, JsonNode.Parse(await response.Content.ReadAsStringAsync())!);
    }
}
