using System.Net;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Tests.Api;

/// <summary>Objects that ask for a register, written at two nodes at one moment.</summary>
public class StrongObjectTests
{
    const string Default = "/api/v1/namespaces/default", Maps = $"{Default}/configmaps";

    static string Map(string holder, string version = "", string consistency = "strong") => $$$"""
        {"metadata": {"name": "lock", "resourceVersion": "{{{version}}}", "annotations": {"gossip.dev/consistency": "{{{consistency}}}"}},
         "data": {"holder": "{{{holder}}}"}}
        """;

    static async Task<JsonNode> OneOfTwoAsync(Func<int, Task<(HttpStatusCode Code, JsonNode Body)>> write)
    {
        var both = await Task.WhenAll(write(0), write(1));
        Assert.Single(both, one => one.Code == HttpStatusCode.Conflict);
        return Assert.Single(both, one => one.Code is HttpStatusCode.OK or HttpStatusCode.Created).Body;
    }

    [Fact]
    public async Task Of_two_writers_one_wins_and_both_nodes_and_pods_read_what_it_wrote()
    {
        await using var cluster = await RealCluster.StartAsync(2);
        var won = await OneOfTwoAsync(node => cluster.SendAsync(node, HttpMethod.Post, Maps, Map($"{node}")));
        for (var round = 0; round < 5; round++)
        {
            var version = won.Below("metadata", "resourceVersion").AsText();
            won = await OneOfTwoAsync(node => cluster.SendAsync(node, HttpMethod.Put, $"{Maps}/lock", Map($"{round}-{node}", version)));
            for (var node = 0; node < 2; node++)
                Assert.Equal(won.ToJsonString(), (await cluster.SendAsync(node, HttpMethod.Get, $"{Maps}/lock")).Body.ToJsonString());
        }
        await cluster.SendAsync(0, HttpMethod.Post, $"{Default}/pods", """
            {"metadata": {"name": "reader"}, "spec": {"containers": [{"name": "main", "image": "it",
              "env": [{"name": "HOLDER", "valueFrom": {"configMapKeyRef": {"name": "lock", "key": "holder"}}}]}]}}
            """);
        await cluster.UntilAsync("a pod that needs its key runs", views => views[0].Pods is [{ Ready: true }]);

        var weakened = await cluster.SendAsync(0, HttpMethod.Put, $"{Maps}/lock", Map("a", consistency: "merged"));
        Assert.Equal(HttpStatusCode.UnprocessableEntity, weakened.Code);
        await cluster.SendAsync(0, HttpMethod.Delete, $"{Maps}/lock");
        Assert.Equal(HttpStatusCode.NotFound, (await cluster.SendAsync(1, HttpMethod.Get, $"{Maps}/lock")).Code);

        // The name is free for a merged object, which the empty register leaves alone.
        await cluster.UntilAsync("the copies are gone", views => views.All(view => view.Objects.All(held => held.Name.Name != "lock")));
        Assert.Equal(HttpStatusCode.Created, (await cluster.SendAsync(0, HttpMethod.Post, Maps, Map("a", consistency: "merged"))).Code);
        await cluster[0].AskAsync(new ReadObject(new ObjectName("ConfigMap", "default", "lock")));
        await cluster.UntilSettledAsync();
        Assert.Equal(HttpStatusCode.OK, (await cluster.SendAsync(1, HttpMethod.Get, $"{Maps}/lock")).Code);
        Assert.Equal(HttpStatusCode.Conflict, (await cluster.SendAsync(1, HttpMethod.Post, Maps, Map("b"))).Code);
    }

    [Fact]
    public async Task A_record_of_Helm_is_made_once_and_a_service_cannot_be_strong()
    {
        await using var cluster = await RealCluster.StartAsync(2);
        await OneOfTwoAsync(node => cluster.SendAsync(
            node, HttpMethod.Post, $"{Default}/secrets", """{"metadata": {"name": "shop.v1"}, "type": "helm.sh/release.v1"}"""));
        var (_, refused) = await cluster.SendAsync(0, HttpMethod.Post, $"{Default}/services",
            """{"metadata": {"name": "a", "annotations": {"gossip.dev/consistency": "strong"}}, "spec": {"ports": [{"port": 80}]}}""");
        Assert.Contains("cannot be strong", refused["message"].AsText(), StringComparison.Ordinal);
    }
}
