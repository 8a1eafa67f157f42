using System.Text.Json.Nodes;
using Gossip.Kubernetes.CustomKinds;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Kinds;

/// <summary>Every kind that the API serves.</summary>
static class ServedKinds
{
    /// <summary>In the order of discovery.</summary>
    public static IReadOnlyList<ServedKind> All { get; } =
    [
        ConfigMapKind.Instance,
        EndpointsKind.Instance,
        EventKind.Instance,
        LimitRangeKind.Instance,
        NamespaceKind.Instance,
        NodeKind.Instance,
        PersistentVolumeClaimKind.Instance,
        PodKind.Instance,
        ReplicationControllerKind.Instance,
        ResourceQuotaKind.Instance,
        SecretKind.Instance,
        ServiceAccountKind.Instance,
        ServiceKind.Instance,
        PersistentVolumeKind.Instance,
        ControllerRevisionKind.Instance,
        DeploymentKind.Instance,
        ReplicaSetKind.Instance,
        DaemonSetKind.Instance,
        StatefulSetKind.Instance,
        JobKind.Instance,
        CronJobKind.Instance,
        HorizontalPodAutoscalerKind.Instance,
        HorizontalPodAutoscalerV1Kind.Instance,
        LeaseKind.Instance,
        EndpointSliceKind.Instance,
        IngressClassKind.Instance,
        IngressKind.Instance,
        NetworkPolicyKind.Instance,
        RuntimeClassKind.Instance,
        PodDisruptionBudgetKind.Instance,
        PriorityClassKind.Instance,
        CustomResourceDefinitionKind.Instance,
        StorageClassKind.Instance,
        ClusterRoleKind.Instance,
        ClusterRoleBindingKind.Instance,
        RoleKind.Instance,
        RoleBindingKind.Instance,
        WebhookConfigurationKind.Mutating,
        WebhookConfigurationKind.Validating,
        AdmissionPolicyKind.Policy,
        AdmissionPolicyKind.Binding,
        ApiServiceKind.Instance,
        EventsApiKind.Instance,
        .. InertKind.All,
    ];

    public static ServedKind? Find(string apiVersion, string kind) =>
        All.FirstOrDefault(known => known.Kind == kind && known.ApiVersion == apiVersion);

    /// <summary>By kind alone, whatever the version: for hints, and for what the tables hold.</summary>
    static Dictionary<string, ServedKind> ByKind => field ??= All.DistinctBy(known => known.Kind).ToDictionary(known => known.Kind);

    public static ServedKind? Of(string kind) => ByKind.GetValueOrDefault(kind);

    public static ServedKind? Of(JsonObject document) => Find(document["apiVersion"].AsText(), document["kind"].AsText());

    public static ServedKind? OfPlural(string group, string version, string plural) =>
        All.FirstOrDefault(known => known.Group == group && known.Version == version && known.Plural == plural);
}
