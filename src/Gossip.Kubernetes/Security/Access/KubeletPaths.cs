using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Security.Access;

/// <summary>A node's API also stands for its kubelet, which grants its metrics to those who may get <c>nodes/metrics</c>.</summary>
static class KubeletPaths
{
    public static bool Allow(HttpRequest request, Caller caller, AccessTable table) =>
        request is { Method: "GET", Path.Value: "/metrics" or "/metrics/cadvisor" or "/metrics/resource" } && MayScrape(caller, table);

    public static bool MayScrape(Caller caller, AccessTable table) =>
        table.Allows(caller, new AccessRequest { Verb = "get", Resource = "nodes", Subresource = "metrics" });
}
