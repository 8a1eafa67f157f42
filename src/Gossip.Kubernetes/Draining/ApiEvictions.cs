using System.Text.Json.Nodes;
using Gossip.Core.Templates;
using Gossip.Node.Draining;

namespace Gossip.Kubernetes.Draining;

/// <summary>Evicts a node's pods by the API that kubectl drain uses.</summary>
sealed class ApiEvictions(ApiClient client, string node) : IEvictions
{
    public static string PathOfPods(string node) => $"gossip/v1/nodes/{Uri.EscapeDataString(node)}/pods";

    public Task<NodePods> ListAsync(CancellationToken cancel) => client.GetAsync(PathOfPods(node), DrainJson.Default.NodePods, cancel);

    public async Task<ActionFailure?> EvictAsync(PlacedPod pod, bool stopsFirst, CancellationToken cancel)
    {
        var eviction = new JsonObject
        {
            ["apiVersion"] = "policy/v1",
            ["kind"] = "Eviction",
            ["metadata"] = new JsonObject
            {
                ["name"] = pod.Name,
                ["namespace"] = pod.Namespace,
                ["annotations"] = new JsonObject { [AnnotationReader.Handover] = stopsFirst ? "stop-first" : "start-first" },
            },
            ["deleteOptions"] = new JsonObject { ["preconditions"] = new JsonObject { ["uid"] = pod.Uid } },
        };
        var path = $"api/v1/namespaces/{Uri.EscapeDataString(pod.Namespace)}/pods/{Uri.EscapeDataString(pod.Name)}/eviction";
        using var response = await client.SendAsync(HttpMethod.Post, path, eviction, cancel);
        return await ApiClient.FailureOfAsync(response, cancel, prefersCause: true);
    }

    public Task EvictSleepersAsync(CancellationToken cancel) =>
        client.WriteAsync(HttpMethod.Post, $"gossip/v1/nodes/{Uri.EscapeDataString(node)}/evict-sleepers", new JsonObject(), cancel);
}
