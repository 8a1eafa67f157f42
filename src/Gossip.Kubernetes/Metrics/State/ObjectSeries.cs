using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Node.Metrics;

namespace Gossip.Kubernetes.Metrics.State;

/// <summary>The metrics of the kinds that make no pods.</summary>
static class ObjectSeries
{
    public static IEnumerable<KindSeries> All =>
    [
        new KindSeries(NamespaceKind.Instance).Created().Labels().Phase("Active", "Terminating"),
        new KindSeries(ServiceKind.Instance)
            .Info("info",
                ("uid", "metadata.uid", ""), ("cluster_ip", "spec.clusterIP", ""), ("external_name", "spec.externalName", ""))
            .Info("spec_type", ("type", "spec.type", "ClusterIP")).Created().Labels(),
        new KindSeries(EndpointsKind.Instance, "endpoint") { Prefix = "kube_endpoint" }.Info("info"),
        new KindSeries(IngressKind.Instance).Info("info", ("ingressclass", "spec.ingressClassName", "_default")).Labels(),
        new KindSeries(NetworkPolicyKind.Instance).Labels(),
        new KindSeries(ConfigMapKind.Instance).Info("info"),
        new KindSeries(SecretKind.Instance).Info("info"),
        new KindSeries(PersistentVolumeClaimKind.Instance)
            .Info("info", ("storageclass", "spec.storageClassName", ""), ("volumename", "spec.volumeName", ""))
            .Labels().Phase("Pending", "Bound", "Lost")
            .Field("resource_requests_storage_bytes", "spec.resources.requests.storage", absent: null)
            .Add("access_mode", "The claim's access modes.", (text, row) =>
            {
                foreach (var mode in (row.Shown.Below("spec", "accessModes") as JsonArray ?? []).Select(one => one.AsText()).Distinct())
                    text.Series(row.Labels).Label("access_mode", mode).Value(1);
            }),
        new KindSeries(PersistentVolumeKind.Instance)
            .Info("info", ("storageclass", "spec.storageClassName", "")).Phase("Pending", "Available", "Bound", "Released", "Failed")
            .Field("capacity_bytes", "spec.capacity.storage", absent: null),
        new KindSeries(PodDisruptionBudgetKind.Instance)
            .Field("status_current_healthy", "status.currentHealthy")
            .Field("status_desired_healthy", "status.desiredHealthy")
            .Field("status_expected_pods", "status.expectedPods")
            .Field("status_pod_disruptions_allowed", "status.disruptionsAllowed"),
        new KindSeries(ResourceQuotaKind.Instance).Add("", "The limits of a quota, and what is used of them.", WriteQuota),
    ];

    static void WriteQuota(MetricsText text, ObjectRow row)
    {
        foreach (var type in (ReadOnlySpan<string>)["hard", "used"])
            foreach (var (resource, amount) in row.Shown.Below("status", type) as JsonObject ?? [])
                if (KindSeries.NumberOf(amount) is { } value)
                    text.Series(row.Labels).Label("resource", resource).Label("type", type).Value(value);
    }
}
