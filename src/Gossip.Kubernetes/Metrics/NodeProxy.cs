using Gossip.Core.Pods.Access;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;

namespace Gossip.Kubernetes.Metrics;

/// <summary>
/// <c>nodes/[SCHEME:]NAME[:PORT]/proxy/metrics</c>: a kubelet's metrics, of any node. The request goes over the streams between nodes,
/// so that node needs no API.
/// </summary>
static class NodeProxy
{
    public static readonly Subresource Subresource = new("proxy", ["GET", "HEAD"], AnswerAsync)
    {
        Discovered = new DiscoveredSubresource("", "v1", "NodeProxyOptions", ["get"]),
    };

    static async Task<ApiAnswer?> AnswerAsync(ApiCall call)
    {
        var (name, port) = call.Path.Name.Split(':') switch
        {
            [var only] => (only, ""),
            [var first, var second] => (first, second),
            ["http" or "https", var second, var third] => (second, third),
            _ => ("", ""),
        };
        if (name.Length == 0) return Statuses.BadRequest($"'{call.Path.Name}' must be NAME, NAME:PORT or https:NAME:PORT");
        var view = (await call.Cluster.LookAsync(call.Gone)).View;
        if (view.Nodes.FirstOrDefault(one => one.Member.Name == name)?.Member is not { } node)
            return Statuses.NotFound(call.Path.Kind, name);
        // Another port means another program, such as a node exporter, whose metrics these are not.
        if (port is not ("" or "10250" or "10255") && !node.Card.ApiUrl.EndsWith($":{port}", StringComparison.Ordinal))
            return Statuses.BadRequest($"port {port} of node {name} is not proxied: leave the port out to get the node's metrics");
        MetricSets? sets = call.Context.Routed("rest").TrimEnd('/') switch
        {
            "metrics" => MetricSets.Node,
            "metrics/cadvisor" => MetricSets.Containers,
            "metrics/resource" => MetricSets.Resources,
            _ => null,
        };
        return sets is { } known
            ? await Scrapes.OfNodeAsync(call.Context, call.Cluster, node, known)
            : Statuses.NotFoundPath($"{call.Request.Path}: a node's proxy serves only metrics, metrics/cadvisor and metrics/resource");
    }
}
