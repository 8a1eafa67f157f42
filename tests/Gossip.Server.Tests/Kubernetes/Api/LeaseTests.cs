using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api;
using Gossip.Node;
using Gossip.Node.Sealing;

namespace Gossip.Kubernetes.Tests.Api;

/// <summary>Leases through the API of a real node, which is a cluster of its own and so its only voter.</summary>
public sealed class LeaseTests : IAsyncLifetime
{
    const string Leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases", Leader = $"{Leases}/leader";

    readonly GossipNode node = new(Microsoft.Extensions.Options.Options.Create(
        new GossipOptions { Name = "n1", Keyring = Keyring.Generate(), Port = 0, LeaveWithin = TimeSpan.Zero }));
    ApiServer server = null!;
    HttpClient client = null!;

    public async ValueTask InitializeAsync()
    {
        await node.StartAsync(default);
        server = await ApiServer.StartAsync(new KubernetesApi(node.AskAsync, changes: node.ChangesSinceAsync));
        client = new HttpClient { BaseAddress = server.Url };
    }

    public async ValueTask DisposeAsync()
    {
        client.Dispose();
        await server.DisposeAsync();
        await node.StopAsync(default);
        await node.DisposeAsync();
    }

    async Task<(HttpStatusCode Code, JsonNode Body)> SendAsync(
        HttpMethod method, string path, string? body = null, string type = "application/json")
    {
        using var request = new HttpRequestMessage(method, path);
        if (body is not null) request.Content = new StringContent(body, Encoding.UTF8, type);
        using var response = await client.SendAsync(request);
        return (response.StatusCode, JsonNode.Parse(await response.Content.ReadAsStringAsync())!);
    }

    static string Held(string by, string version = "") => new JsonObject
    {
        ["metadata"] = new JsonObject { ["name"] = "leader", ["resourceVersion"] = version },
        ["spec"] = new JsonObject { ["holderIdentity"] = by },
    }.ToJsonString();

    static string VersionOf(JsonNode lease) => (string)lease["metadata"]!["resourceVersion"]!;

    [Fact]
    public async Task A_lease_is_made_taken_over_and_deleted_and_who_read_an_older_one_is_refused()
    {
        var (code, made) = await SendAsync(HttpMethod.Post, Leases, Held("a"));
        Assert.Equal(HttpStatusCode.Created, code);
        Assert.Equal("1", VersionOf(made));
        Assert.Equal(HttpStatusCode.Conflict, (await SendAsync(HttpMethod.Post, Leases, Held("b"))).Code);

        var (_, taken) = await SendAsync(HttpMethod.Put, Leader, Held("b", "1"));
        Assert.Equal(("2", (string?)made["metadata"]!["uid"]), (VersionOf(taken), (string?)taken["metadata"]!["uid"]));
        Assert.Equal(HttpStatusCode.Conflict, (await SendAsync(HttpMethod.Put, Leader, Held("a", "1"))).Code);
        var (_, patched) = await SendAsync(
            HttpMethod.Patch, Leader, """{"spec":{"leaseDurationSeconds":15}}""", "application/merge-patch+json");
        Assert.Equal(("3", "b"), (VersionOf(patched), (string?)patched["spec"]!["holderIdentity"]));
        Assert.Equal(patched.ToJsonString(), (await SendAsync(HttpMethod.Get, Leader)).Body.ToJsonString());

        Assert.Equal(HttpStatusCode.Conflict,
            (await SendAsync(HttpMethod.Delete, Leader, """{"preconditions":{"resourceVersion":"2"}}""")).Code);
        Assert.Equal(HttpStatusCode.OK, (await SendAsync(HttpMethod.Delete, Leader)).Code);
        Assert.Equal(HttpStatusCode.NotFound, (await SendAsync(HttpMethod.Get, Leader)).Code);
        Assert.Equal("5", VersionOf((await SendAsync(HttpMethod.Post, Leases, Held("c"))).Body));
    }

    [SystemTest]
    [Fact]
    public async Task Lists_and_watches_show_it_and_their_version_is_good_for_a_write()
    {
        await SendAsync(HttpMethod.Post, Leases, Held("a"));
        using var watch = new StreamReader(await client.GetStreamAsync($"{Leases}?watch=1"));
        var seen = JsonNode.Parse((await watch.ReadLineAsync())!)!;
        Assert.Equal(("ADDED", "a"), ((string?)seen["type"], (string?)seen["object"]!["spec"]!["holderIdentity"]));
        await SendAsync(HttpMethod.Put, Leader, Held("b"));
        seen = JsonNode.Parse((await watch.ReadLineAsync())!)!;
        Assert.Equal(("MODIFIED", "b"), ((string?)seen["type"], (string?)seen["object"]!["spec"]!["holderIdentity"]));

        var listed = (await SendAsync(HttpMethod.Get, Leases)).Body["items"]![0]!;
        Assert.Equal("3", VersionOf((await SendAsync(HttpMethod.Put, Leader, Held("c", VersionOf(listed)))).Body));
        Assert.Equal(HttpStatusCode.Conflict, (await SendAsync(HttpMethod.Put, Leader, Held("d", VersionOf(listed)))).Code);
    }

    [Fact]
    public async Task What_a_register_cannot_do_is_refused()
    {
        var (code, refused) = await SendAsync(
            HttpMethod.Post, Leases, """{"metadata":{"name":"leader","finalizers":["a.b/c"]},"spec":{}}""");
        Assert.Equal(HttpStatusCode.UnprocessableEntity, code);
        Assert.Contains(
            "metadata.finalizers: a strong Lease cannot have finalizers", (string?)refused["message"], StringComparison.Ordinal);
        var long31 = new string('x', 31 << 10);
        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, (await SendAsync(HttpMethod.Post, Leases, Held(long31))).Code);
    }
}
