using System.Diagnostics;

namespace Gossip.Bench.Peers.Kubernetes;

/// <summary>The rows about CEL rules: what they add to a write, and what a node without any pays for them.</summary>
static class ApiMeasurements
{
    const string Routes = "apis/gateway.networking.k8s.io/v1/namespaces/default/httproutes";

    const string RouteSpec = """
        {"parentRefs": [{"name": "gateway", "sectionName": "https"}], "hostnames": ["shop.example.com"], "rules": [
         {"matches": [{"path": {"type": "PathPrefix", "value": "/cart"}, "headers": [{"name": "version", "value": "two"}]}],
          "filters": [{"type": "RequestHeaderModifier", "requestHeaderModifier": {"add": [{"name": "tier", "value": "gold"}]}}],
          "backendRefs": [{"name": "cart", "port": 80, "weight": 9}, {"name": "cart-next", "port": 80}]},
         {"backendRefs": [{"name": "shop", "port": 80}]}]}
        """;

    public static string RouteDefinition =>
        $"{Environment.GetEnvironmentVariable("GOSSIP_CEL")}/gateway-api/config/crd/standard/gateway.networking.k8s.io_httproutes.yaml";

    /// <summary>One request at a time, to three nodes or to kube-apiserver with three members of etcd.</summary>
    public static async Task RoutesAsync(RunSettings settings, Recorder record)
    {
        await using var cluster = await Cluster.StartEmptyAsync(settings, nodes: 3, podsPerNode: 110);
        const string Definitions = "apis/apiextensions.k8s.io/v1/customresourcedefinitions";
        await cluster.SendAsync(HttpMethod.Post, Definitions, await File.ReadAllTextAsync(RouteDefinition), "application/yaml");
        await Task.Delay(Cluster.WarmUp);
        var count = settings.IsQuick ? 100 : 1_000;
        var times = new List<double>();
        for (var i = -count / 5; i < count; i++) // the first ones warm up
        {
            var route = $$"""
                {"apiVersion": "gateway.networking.k8s.io/v1", "kind": "HTTPRoute", "metadata": {"name": "r{{i}}"}, "spec": {{RouteSpec}}}
                """;
            var started = Stopwatch.GetTimestamp();
            await cluster.SendAsync(HttpMethod.Post, Routes, route);
            if (i >= 0) times.Add(Stopwatch.GetElapsedTime(started).TotalMilliseconds);
        }
        record("Creating an HTTPRoute, p50", "ms", Row.Percentile(times, 50));
        record("Creating an HTTPRoute, p99", "ms", Row.Percentile(times, 99));
    }

    public static async Task EmptyAsync(RunSettings settings, Recorder record)
    {
        await using var cluster = await Cluster.StartEmptyAsync(settings, nodes: 1, podsPerNode: 110);
        // A write loads what admission needs.
        await cluster.SendAsync(HttpMethod.Post, "api/v1/namespaces/default/configmaps", """{"metadata": {"name": "one"}}""");
        await Task.Delay(TimeSpan.FromSeconds(settings.IsQuick ? 5 : 60));
        record("Private memory of one idle node without pods or rules", "MB", ResourceUse.Read().Memory / 1e6);
    }
}
