using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;
using static Gossip.Kubernetes.Tests.Api.WorkloadClient;

namespace Gossip.Kubernetes.Tests.Api;

[Collection(nameof(TwoNodes))]
public sealed class DaemonReplacementTests(TwoNodes nodes)
{
    [Theory, InlineData(true), InlineData(false)]
    public async Task A_new_pod_is_listed_once_the_old_one_has_ended(bool isRollout)
    {
        var client = await StartAsync(nodes);
        await nodes.OkAsync("POST", $"{client.Apps}/daemonsets", $$$"""
            {"metadata":{"name":"agent"},"spec":{ {{{Selector}}}, "template":{"metadata":{"labels":{"app":"web"}},"spec":{
             "terminationGracePeriodSeconds":600,"nodeSelector":{"kubernetes.io/hostname":"n1"},
             "containers":[{"name":"main","image":"stubborn"}]} } } }
            """);
        var before = await client.PodsAsync(1);
        var path = $"{client.Core}/pods/{NameOf(before[0])}";

        var patch = $$"""{"spec":{"template":{"spec":{{PodSpec("two")}} } } }""";
        await (isRollout ? nodes.OkAsync("PATCH", $"{client.Apps}/daemonsets/agent", patch) : nodes.OkAsync("DELETE", path));
        var ending = await nodes.UntilAsync($"{client.Core}/pods", list => Items(list).Any(IsTerminating));
        Assert.Equal(Uids(before), Uids(Items(ending)));

        await nodes.OkAsync("DELETE", $"{path}?gracePeriodSeconds=0");
        Assert.NotEqual(Uids(before), Uids(await client.PodsAsync(1)));
    }

    static bool IsTerminating(JsonNode pod) => pod.Below("metadata", "deletionTimestamp") is not null;
}
