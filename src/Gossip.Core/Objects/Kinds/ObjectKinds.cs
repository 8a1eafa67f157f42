using Gossip.Core.Primitives;

namespace Gossip.Core.Kinds;

/// <summary>The list of kinds that decide something here. Any other kind is kept, passed on and shown as it was sent.</summary>
static class ObjectKinds
{
    static readonly ObjectKind Other = new();

    static readonly Dictionary<string, ObjectKind> Known = new(StringComparer.Ordinal)
    {
        [PodKind.Kind] = new PodKind(),
        [DeploymentKind.Kind] = new DeploymentKind(),
        [ReplicaSetKind.Kind] = new ReplicaSetKind(),
        [ReplicationControllerKind.Kind] = new ReplicationControllerKind(),
        [DaemonSetKind.Kind] = new DaemonSetKind(),
        [StatefulSetKind.Kind] = new StatefulSetKind(),
        [JobKind.Kind] = new JobKind(),
        [InstanceSetKind.Kind] = new InstanceSetKind(),
        [CronJobKind.Kind] = new CronJobKind(),
        [PersistentVolumeClaimKind.Kind] = new PersistentVolumeClaimKind(),
        [PersistentVolumeKind.Kind] = new PersistentVolumeKind(),
        [StorageClassKind.Kind] = new StorageClassKind(),
        [ServiceKind.Kind] = new ServiceKind(),
        [EndpointSliceKind.Kind] = new EndpointSliceKind(),
        [EndpointsKind.Kind] = new EndpointsKind(),
        [ConfigMapKind.Kind] = new ConfigMapKind(),
        [SecretKind.Kind] = new SecretKind(),
        [ServiceAccountKind.Kind] = new ServiceAccountKind(),
        [NodeKind.Kind] = new NodeKind(),
        [NodeStatusKind.Kind] = new NodeStatusKind(),
        [FloatingPoolKind.Kind] = new FloatingPoolKind(),
        [DeletedNodeKind.Kind] = new DeletedNodeKind(),
        [SettledLossKind.Kind] = new SettledLossKind(),
        [NamespaceKind.Kind] = new NamespaceKind(),
        [PodDisruptionBudgetKind.Kind] = new PodDisruptionBudgetKind(),
        [PriorityClassKind.Kind] = new PriorityClassKind(),
        [VotersKind.Kind] = new VotersKind(),
        [PodRangeKind.Kind] = new PodRangeKind(),
        [ClusterRangesKind.Kind] = new ClusterRangesKind(),
        [NetworkPolicyKind.Kind] = new NetworkPolicyKind(),
        [IngressKind.Kind] = new IngressKind(),
        [LeaseKind.Kind] = new LeaseKind(),
        [ResourceQuotaKind.Kind] = new ResourceQuotaKind(),
        [LimitRangeKind.Kind] = new LimitRangeKind(),
        [HorizontalPodAutoscalerKind.Kind] = new HorizontalPodAutoscalerKind(),
        [CustomResourceDefinitionKind.Kind] = new CustomResourceDefinitionKind(),
        [PodMetadataKind.Kind] = new PodMetadataKind(),
    };

    /// <summary>The other built-in kinds: the core stores them, and the API acts on them.</summary>
    static readonly string[] OfApi =
    [
        "ClusterRole", "ClusterRoleBinding", "ControllerRevision", "Event",
        "IngressClass", "Role", "RoleBinding", "RuntimeClass",
        "APIService", "CertificateSigningRequest", "CSIDriver", "CSINode", "CSIStorageCapacity", "FlowSchema",
        "MutatingWebhookConfiguration", "PodTemplate", "PriorityLevelConfiguration", "ValidatingAdmissionPolicy",
        "ValidatingAdmissionPolicyBinding", "ValidatingWebhookConfiguration", "VolumeAttachment",
    ];

    public static IReadOnlyCollection<string> Names => Known.Keys;

    /// <summary>False for a built-in kind of a newer version. A custom kind is stored as <c>Kind.group</c>.</summary>
    public static bool IsSupported(string kind) => Known.ContainsKey(kind) || kind.Contains('.') || OfApi.Contains(kind);

    public static ObjectKind Of(in ObjectName name) => Known.GetValueOrDefault(name.Kind, Other);

    public static KindRole RoleOf(in ObjectName name) => Of(name).Role;

    /// <summary>Null for a kind that derives no pods.</summary>
    public static WorkloadKind? WorkloadOf(in ObjectName name) => Of(name) as WorkloadKind;
}
