using System.Net.Security;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api.Pods;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Proxying;

namespace Gossip.Kubernetes.Aggregation;

/// <summary>An APIService that names a Service: one version of a group that an extension API server serves.</summary>
sealed record ApiService(JsonNode Spec)
{
    public string Group => Spec["group"].AsText();

    public string Version => Spec["version"].AsText();

    public string Path => $"/apis/{Group}/{Version}";

    /// <summary>Those that requests are passed to, the preferred ones first.</summary>
    public static IEnumerable<ApiService> All(ClusterIndex cluster) => cluster.ObjectsOf(ApiServiceKind.Instance.Kind)
        .Select(held => Of(ManifestMapper.ToJson(held), cluster)).OfType<ApiService>()
        .OrderByDescending(one => one.Spec["groupPriorityMinimum"].AsInteger())
        .ThenByDescending(one => one.Spec["versionPriority"].AsInteger()).ThenBy(one => one.Version, VersionOrder.PreferredFirst);

    public static ApiService? Find(ClusterIndex cluster, string group, string version) =>
        cluster.Find(ApiServiceKind.Instance.Name("", $"{version}.{group}")) is { } held ? Of(ManifestMapper.ToJson(held), cluster) : null;

    public static bool IsBuiltIn(string group) => ServedKinds.All.Concat(Security.Access.ReviewKind.All).Any(kind => kind.Group == group);

    /// <summary>Null, with the reason, while its Service has no ready endpoint.</summary>
    public (Upstream? Upstream, NoBackend? Problem) Reach(ClusterIndex cluster, SslStreamCertificateContext? client = null)
    {
        var (backends, problem) = ServiceBackends.Of(cluster, Spec["service"]!);
        var host = ServiceBackends.HostOf(Spec["service"]!);
        var tls = new UpstreamTls(host, Spec["caBundle"].AsText(), $"{Spec["insecureSkipTLSVerify"]}" == "true") { Client = client };
        return problem is null ? (new Upstream(backends, host, tls), null) : (null, problem);
    }

    /// <summary>metrics-server cannot become ready without kubelets. Installing it must not take away the built-in metrics.</summary>
    static ApiService? Of(JsonObject root, ClusterIndex cluster) =>
        root["spec"] is JsonObject spec && spec["service"] is JsonObject && new ApiService(spec) is var service && !IsBuiltIn(service.Group)
        && (service.Group != PodMetrics.Group || service.Reach(cluster).Problem is null)
            ? service
            : null;
}
