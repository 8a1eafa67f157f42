using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Proxying;

namespace Gossip.Kubernetes.Aggregation;

/// <summary>Reads an autoscaler's metric from an adapter, with the requests that Kubernetes' controller sends. Thread-safe.</summary>
sealed class MetricsClient(ClusterAccess node, Aggregator aggregator)
{
    const string Custom = "custom.metrics.k8s.io", External = "external.metrics.k8s.io";

    /// <summary>Less than an autoscaler's period of 15 s.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public async Task<MetricReading> ReadAsync(MetricQuery query, CancellationToken ct)
    {
        try
        {
            var cluster = await node.LookAsync(ct);
            var group = query.Source == MetricSource.ExternalApi ? External : Custom;
            if (ApiService.All(cluster).FirstOrDefault(one => one.Group == group && one.Version is "v1beta1" or "v1beta2") is not { } api)
                return MetricReading.Failed($"no APIService serves {group}: install a metrics adapter, or correct the metric's name");
            var path = group == External ? PathOf(query, [], query.Selector, "") : CustomPathOf(query, cluster);
            return Parse(await aggregator.GetAsync(api, path, cluster, Timeout, ct), query);
        }
        catch (Exception failed) when (failed is UpstreamFailure or NodeAway)
        {
            return MetricReading.Failed(failed.Message);
        }
    }

    string CustomPathOf(MetricQuery query, ClusterIndex cluster)
    {
        // Whichever namespace an autoscaler names, it gets the metrics of its own.
        if (query is { Subject.Kind: "Namespace", Group: "" }) return PathOf(query, ["metrics"], "", query.Selector);
        var kind = node.KindsOf(cluster).All.FirstOrDefault(one => one.Kind == query.Subject.Kind && one.Group == query.Group)
            ?? throw new UpstreamFailure($"no matches for kind \"{query.Subject.Kind}\" in group \"{query.Group}\"");
        return PathOf(query, [kind.Resource, query.Subject.Name], query.PodSelector, query.Selector);
    }

    static string PathOf(MetricQuery query, string[] subject, string labelSelector, string metricLabelSelector)
    {
        string[] segments = ["namespaces", query.Subject.Namespace, .. subject, query.Name];
        // The request has the API server's rights, so a name must not lead out of the autoscaler's namespace.
        if (segments.FirstOrDefault(name => name is "" or "." or ".." || name.AsSpan().ContainsAny('/', '%')) is { } invalid)
            throw new UpstreamFailure($"'{invalid}' is not a valid name: it may not be '.' or '..', or contain '/' or '%'");
        List<string> parameters = [];
        if (labelSelector.Length > 0) parameters.Add($"labelSelector={Uri.EscapeDataString(labelSelector)}");
        if (metricLabelSelector.Length > 0) parameters.Add($"metricLabelSelector={Uri.EscapeDataString(metricLabelSelector)}");
        return $"/{string.Join('/', segments.Select(Uri.EscapeDataString))}?{string.Join('&', parameters)}".TrimEnd('?');
    }

    static MetricReading Parse(JsonObject list, MetricQuery query)
    {
        if (list["items"] is not JsonArray { Count: > 0 } items) return MetricReading.Failed("the adapter returned no values");
        var isOfPods = query.Subject.Name == MetricQuery.AllPods;
        if (query.Source == MetricSource.CustomApi && !isOfPods && items.Count > 1)
            return MetricReading.Failed("the adapter returned several values for one object");
        return new MetricReading([.. items.Select(item =>
            new MetricValue(isOfPods ? item.Below("describedObject", "name").AsText() : "", MilliOf($"{item.Below("value")}")))]);
    }

    /// <summary>Unlike a resource, a metric can be negative.</summary>
    static long MilliOf(string text)
    {
        var isNegative = text.StartsWith('-');
        if (!Quantity.TryReadMilli(isNegative ? text[1..] : text, out var amount, out var problem))
            throw new UpstreamFailure($"the adapter returned an invalid value: {problem}");
        return isNegative ? -amount : amount;
    }
}
