using System.Text.Json.Nodes;

namespace Gossip.Kubernetes.Tests.Api;

public class OrphanTests
{
    const string Maps = "/api/v1/namespaces/default/configmaps";

    [Fact]
    public async Task Who_deletes_an_owner_and_not_what_it_owns_has_it_disowned_first()
    {
        await using var served = await ServedCluster.StartAsync();
        async Task<string> MakeAsync(string name, params string[] owners)
        {
            var references = new JsonArray([.. owners.Select(uid =>
                (JsonNode)new JsonObject { ["apiVersion"] = "v1", ["kind"] = "ConfigMap", ["name"] = "x", ["uid"] = uid })]);
            var map = new JsonObject { ["metadata"] = new JsonObject { ["name"] = name, ["ownerReferences"] = references } };
            return (string)(await served.PostAsync(Maps, map.ToJsonString())).Body["metadata"]!["uid"]!;
        }
        var (one, other) = (await MakeAsync("one"), await MakeAsync("other"));
        await MakeAsync("of-one", one);
        await MakeAsync("of-both", one, other);
        await served.SendAsync(HttpMethod.Delete, $"{Maps}/one?propagationPolicy=Orphan");
        Assert.Null((await served.GetAsync($"{Maps}/of-one")).Body["metadata"]!["ownerReferences"]);
        Assert.Equal(other, (string)(await served.GetAsync($"{Maps}/of-both")).Body["metadata"]!["ownerReferences"]![0]!["uid"]!);
    }
}
