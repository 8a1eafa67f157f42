using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Tests.Api;

/// <summary>Clients that use several real nodes as if they were one API server. No test waits for gossip.</summary>
public sealed class CrossNodeTests(CrossNodeTests.ThreeNodes nodes) : IClassFixture<CrossNodeTests.ThreeNodes>
{
    const string Maps = "/api/v1/namespaces/default/configmaps", Deployments = "/apis/apps/v1/namespaces/default/deployments";

    public sealed class ThreeNodes : IAsyncLifetime
    {
        internal RealCluster Cluster { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Cluster = await RealCluster.StartAsync(3);
            await Cluster.UntilAsync("all have met", views => views.All(view => view.Nodes.Count(node => node.Member.IsLive) == 3));
        }

        public ValueTask DisposeAsync() => Cluster.DisposeAsync();
    }

    static string Map(string name) => $$$"""{"metadata":{"name":"{{{name}}}"},"data":{"n":"0"}}""";

    static string VersionOf(JsonNode shown) => shown.Below("metadata", "resourceVersion").AsText();

    Task<(HttpStatusCode Code, JsonNode Body)> SendAsync(int node, HttpMethod method, string path, string? body = null) =>
        nodes.Cluster.SendAsync(node, method, path, body);

    async Task<JsonNode> OkAsync(int node, HttpMethod method, string path, string? body = null)
    {
        var (code, response) = await SendAsync(node, method, path, body);
        Assert.True(code is HttpStatusCode.OK or HttpStatusCode.Created, $"{method} {path}: {response}");
        return response;
    }

    [Fact]
    public async Task Clients_at_all_nodes_lose_no_increment()
    {
        await OkAsync(0, HttpMethod.Post, Maps, Map("counter"));
        await Task.WhenAll(Enumerable.Range(0, 3).Select(async node =>
        {
            for (var done = 0; done < 10;)
            {
                var map = await OkAsync(node, HttpMethod.Get, $"{Maps}/counter");
                map["data"]!["n"] = $"{int.Parse(map.Below("data", "n").AsText(), CultureInfo.InvariantCulture) + 1}";
                var (code, _) = await SendAsync(node, HttpMethod.Put, $"{Maps}/counter", map.ToJsonString());
                if (code == HttpStatusCode.OK) done++;
                else Assert.Equal(HttpStatusCode.Conflict, code);
            }
        }));
        var copies = await Task.WhenAll(Enumerable.Range(0, 3).Select(node => OkAsync(node, HttpMethod.Get, $"{Maps}/counter")));
        Assert.All(copies, map => Assert.Equal(("30", VersionOf(copies[0])), (map.Below("data", "n").AsText(), VersionOf(map))));
    }

    [Theory]
    [InlineData(Maps, "round", """{"metadata":{"name":"round"}}""")]
    [InlineData("/api/v1/namespaces", "round", """{"metadata":{"name":"round"}}""")]
    [InlineData("/api/v1/nodes", "n2", null)]
    [InlineData(Deployments, "round", """
        {"metadata":{"name":"round"},"spec":{"replicas":0,"selector":{"matchLabels":{"a":"b"}},
         "template":{"metadata":{"labels":{"a":"b"}},"spec":{"containers":[{"name":"c","image":"i"}]}}}}
        """)]
    public async Task Behind_a_round_robin_proxy_every_update_succeeds_and_a_stale_one_fails(string path, string name, string? body)
    {
        if (body is not null) await OkAsync(0, HttpMethod.Post, path, body);
        for (var turn = 1; turn < 30; turn += 4)
        {
            var shown = await OkAsync(turn, HttpMethod.Get, $"{path}/{name}");
            shown["metadata"]!["annotations"] = new JsonObject { ["turn"] = $"{turn}" };
            await OkAsync(turn + 1, HttpMethod.Put, $"{path}/{name}", shown.ToJsonString());
            Assert.Equal(HttpStatusCode.Conflict, (await SendAsync(turn + 2, HttpMethod.Put, $"{path}/{name}", shown.ToJsonString())).Code);
        }
    }

    [Fact]
    public async Task Of_three_creates_one_succeeds_and_the_name_is_free_as_soon_as_it_is_deleted()
    {
        for (var round = 0; round < 5; round++)
        {
            var responses = await Task.WhenAll(Enumerable.Range(0, 3).Select(node => SendAsync(node, HttpMethod.Post, Maps, Map("once"))));
            var codes = responses.Select(response => (int)response.Code).Order();
            Assert.True(codes.SequenceEqual([201, 409, 409]), string.Join('\n', responses));
            await OkAsync(round, HttpMethod.Delete, $"{Maps}/once");
        }
        Assert.Equal(HttpStatusCode.NotFound, (await SendAsync(2, HttpMethod.Get, $"{Maps}/once")).Code);
    }

    [Fact]
    public async Task A_new_namespace_and_a_new_kind_can_be_used_at_once_through_another_node()
    {
        await OkAsync(0, HttpMethod.Post, "/api/v1/namespaces", """{"metadata":{"name":"shop"}}""");
        await OkAsync(0, HttpMethod.Post, "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", """
            {"metadata":{"name":"carts.shop.example"},"spec":{"group":"shop.example","scope":"Namespaced",
             "names":{"kind":"Cart","plural":"carts"},
             "versions":[{"name":"v1","served":true,"storage":true,"schema":{"openAPIV3Schema":{"type":"object"}}}]}}
            """);
        await OkAsync(1, HttpMethod.Post, "/apis/shop.example/v1/namespaces/shop/carts", """{"metadata":{"name":"a"}}""");
        await OkAsync(2, HttpMethod.Get, "/apis/shop.example/v1/namespaces/shop/carts/a");
    }

    [Fact]
    public async Task Patches_of_different_labels_through_all_nodes_all_stay()
    {
        await OkAsync(0, HttpMethod.Post, Maps, Map("labels"));
        await Task.WhenAll(Enumerable.Range(0, 12).Select(i =>
            OkAsync(i, HttpMethod.Patch, $"{Maps}/labels", $$"""{"metadata":{"labels":{"k{{i}}":"v"} } }""")));
        Assert.Equal(12, (await OkAsync(1, HttpMethod.Get, $"{Maps}/labels")).Below("metadata", "labels")!.AsObject().Count);
    }

    [Fact]
    public async Task A_watch_from_a_version_of_another_node_misses_no_later_write()
    {
        const string secrets = "/api/v1/namespaces/default/secrets";
        await OkAsync(1, HttpMethod.Get, secrets);
        var version = VersionOf(await OkAsync(0, HttpMethod.Post, secrets, """{"metadata":{"name":"earlier"}}"""));
        await Task.Delay(2, TestContext.Current.CancellationToken); // a version's time is in milliseconds
        await OkAsync(0, HttpMethod.Post, secrets, """{"metadata":{"name":"after"}}""");
        await OkAsync(1, HttpMethod.Get, $"{secrets}/after"); // so node 1 sees the two writes in the other order
        await OkAsync(1, HttpMethod.Get, $"{secrets}/earlier");
        using var http = new HttpClient();
        var query = $"watch=1&timeoutSeconds=20&allowWatchBookmarks=true&resourceVersion={version}";
        var url = new Uri(nodes.Cluster.UrlOf(1), $"{secrets}?{query}");
        using var events = new StreamReader(await http.GetStreamAsync(url, TestContext.Current.CancellationToken));
        List<string> names = [];
        while (JsonNode.Parse((await events.ReadLineAsync(TestContext.Current.CancellationToken))!) is var seen
            && seen.Below("type").AsText() != "BOOKMARK")
            names.Add(seen.Below("object", "metadata", "name").AsText());
        Assert.Contains("after", names);
    }
}
