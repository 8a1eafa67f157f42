using System.Net;
using System.Text.Json.Nodes;
using static Gossip.Kubernetes.Tests.Api.WorkloadClient;

namespace Gossip.Kubernetes.Tests.Api;

/// <summary>An outdated copy is written back without its version, so nothing but its owners shows that it is outdated.</summary>
[Collection(nameof(TwoNodes))]
public sealed class OutdatedOwnerTests(TwoNodes nodes)
{
    const string Claims = """
        "persistentVolumeClaimRetentionPolicy":{"whenDeleted":"Delete"},
        "volumeClaimTemplates":[{"metadata":{"name":"data"},"spec":{"resources":{"requests":{"storage":"1Mi"}}}}]
        """;

    [Theory]
    [InlineData("statefulsets", "pods/web-0")]
    [InlineData("statefulsets", "persistentvolumeclaims/data-web-0")]
    [InlineData("replicasets", "pods/web-0")]
    [InlineData("deployments", "replicasets/web-0")]
    public async Task An_orphan_does_not_get_its_deleted_owner_back(string plural, string orphan)
    {
        var client = await StartAsync(nodes);
        var path = $"{(plural == "deployments" ? client.Apps : client.Core)}/{orphan}";
        if (plural == "deployments") await client.CreateAsync("replicasets", "web-0", $"\"replicas\":0,{Selector}");
        if (plural == "replicasets")
            await nodes.OkAsync(
                "POST", $"{client.Core}/pods", $$$"""{"metadata":{"name":"web-0","labels":{"app":"web"}},"spec":{{{PodSpec()}}} }""");
        await client.CreateAsync(plural, "web", plural == "statefulsets" ? $"{Selector},{Claims}" : Selector);
        var pods = await client.PodsAsync(1);
        var outdated = (await nodes.UntilAsync(path, shown => OwnersOf(shown.Body) == "web")).Body;
        await nodes.OkAsync("DELETE", $"{client.Apps}/{plural}/web?propagationPolicy=Orphan");
        var present = await nodes.UntilAsync(path, shown => OwnersOf(shown.Body) == "");

        outdated["metadata"]!.AsObject().Remove("resourceVersion");
        await ExpectRejectedAsync("PUT", path, outdated);
        await ExpectRejectedAsync("PATCH", path, new JsonObject { ["metadata"] = outdated["metadata"]!.DeepClone() });
        // kubectl replace fills in the present version.
        outdated["metadata"]!["resourceVersion"] = present["metadata", "resourceVersion"];
        Assert.Equal(HttpStatusCode.Conflict, (await nodes.SendAsync("PUT", path, outdated.ToJsonString())).Code);

        Assert.Equal("", OwnersOf((await nodes.OkAsync("GET", path)).Body));
        Assert.Equal(Uids(pods), Uids(await client.PodsAsync(1)));
    }

    [Fact]
    public async Task A_pod_stays_with_the_namesake_that_adopted_it()
    {
        var client = await StartAsync(nodes);
        await client.CreateAsync("replicasets", "web", Selector);
        var outdated = (await client.PodsAsync(1))[0];
        await nodes.OkAsync("DELETE", $"{client.Apps}/replicasets/web?propagationPolicy=Orphan");
        await client.CreateAsync("replicasets", "web", Selector);

        outdated["metadata"]!.AsObject().Remove("resourceVersion");
        await ExpectRejectedAsync("PUT", $"{client.Core}/pods/{NameOf(outdated)}", outdated);

        Assert.Equal(Uids([outdated]), Uids(await client.PodsAsync(1)));
    }

    [Fact]
    public async Task A_released_pod_returns_to_its_workload()
    {
        var client = await StartAsync(nodes);
        await client.CreateAsync("replicasets", "web", Selector);
        var outdated = (await client.PodsAsync(1))[0];
        var path = $"{client.Core}/pods/{NameOf(outdated)}";
        Assert.Empty((await nodes.OkAsync("PATCH", path, """{"metadata":{"labels":{"app":"debug"}}}""")).Warnings);
        await client.PodsAsync(2);

        outdated["metadata"]!.AsObject().Remove("resourceVersion");
        await nodes.OkAsync("PUT", path, outdated.ToJsonString());

        Assert.Equal(Uids([outdated]), Uids(await client.PodsAsync(1, pods => OwnersOf(pods[0]) == "web")));
    }

    async Task ExpectRejectedAsync(string method, string path, JsonNode body)
    {
        var response = await nodes.SendAsync(method, path, body.ToJsonString());
        Assert.Equal(HttpStatusCode.Conflict, response.Code);
        Assert.Contains("web has been deleted", response["message"], StringComparison.Ordinal);
    }
}
