using System.Text.Json.Nodes;
using Gossip.Core.Pods.Access;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Dashboard.Rows;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Kubernetes.Dashboard.Details;

/// <summary>The recent CPU and memory of a node or a pod, from the node that recorded them. Null if there is no such object.</summary>
static class UsageDetails
{
    public static Task<JsonObject?> OfNodeAsync(string name, ClusterIndex cluster, ClusterAccess node, CancellationToken cancel) =>
        ReadAsync(NodeId.Of(name), null, cluster, node, cancel);

    public static async Task<JsonObject?> OfPodAsync(ObjectName name, ClusterIndex cluster, ClusterAccess node, CancellationToken cancel) =>
        PodInstances.Find(name, cluster) is { Standing: { } placement } pod
            ? await ReadAsync(placement.Node, new PodPlace(placement.Run, pod.Template.RuntimeClass), cluster, node, cancel)
            : null;

    static async Task<JsonObject?> ReadAsync(NodeId id, PodPlace? pod, ClusterIndex cluster, ClusterAccess node, CancellationToken cancel)
    {
        if (cluster.Node(id) is not { } recorder) return null;
        try
        {
            var points = await node.Pods.HistoryAsync(recorder.Member, pod, cancel);
            var now = node.Clock.GetUtcNow();
            return new JsonObject
            {
                ["now"] = now.ToUnixTimeMilliseconds(),
                ["points"] = Json.Array(points.Select(point => new JsonObject
                {
                    ["at"] = (now - point.Age).ToUnixTimeMilliseconds(),
                    ["cpu"] = point.Cpu.Value,
                    ["memory"] = point.Memory.Value,
                })),
            };
        }
        catch (PodAccessException failed)
        {
            throw new NodeAway(failed.Message);
        }
    }
}
