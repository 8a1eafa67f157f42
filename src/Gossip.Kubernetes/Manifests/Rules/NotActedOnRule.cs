using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds;
using k8s.Models;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>
/// Warns of what is kept and shown, but does nothing yet: silence would be taken for consent. A test walks the models and finds what is
/// missing here.
/// </summary>
sealed class NotActedOnRule : ManifestRule
{
    /// <summary>Fields of each model; one that says what happens anyway, as behind the sign, is not worth a word.</summary>
    static readonly Dictionary<Type, Dictionary<string, string>> Idle = new()
    {
        [typeof(V1PodSpec)] = Of(
            "hostUsers=true", "hostnameOverride", "evictionResponders", "schedulingGroup",
            "schedulerName=default-scheduler", "resourceClaims", "resources"),
        [typeof(V1PodOS)] = Of("name=linux"),
        [typeof(V1Container)] = Of("resizePolicy"),
        [typeof(V1PodSecurityContext)] = Of("seLinuxOptions", "windowsOptions", "seLinuxChangePolicy", "supplementalGroupsPolicy=Merge"),
        [typeof(V1SecurityContext)] = Of("seLinuxOptions", "windowsOptions", "procMount=Default"),
        [typeof(V1SeccompProfile)] = Of("localhostProfile"),
        [typeof(V1GRPCAction)] = Of("mode"),
        [typeof(V1HTTPGetAction)] = Of("protocol"),
        [typeof(V1ResourceRequirements)] = Of("claims"),
        [typeof(V1EnvVarSource)] = Of("fileKeyRef"),
        [typeof(V1VolumeMount)] = Of("bindMountOptions", "recursiveReadOnly=Disabled"),
        [typeof(V1EmptyDirVolumeSource)] = Of("mode"),
        [typeof(V1ConfigMapVolumeSource)] = Of("defaultUser"),
        [typeof(V1SecretVolumeSource)] = Of("defaultUser"),
        [typeof(V1DownwardAPIVolumeSource)] = Of("defaultUser"),
        [typeof(V1ProjectedVolumeSource)] = Of("defaultUser"),
        [typeof(V1DownwardAPIVolumeFile)] = Of("user"),
        [typeof(V1ServiceAccountTokenProjection)] = Of("user"),
        [typeof(V1KeyToPath)] = Of("user"),
        [typeof(V1ServiceSpec)] = Of("allocateLoadBalancerNodePorts=true", "healthCheckNodePort"),
        [typeof(V1NodeSpec)] = Of("configSource", "externalID", "podCIDR", "podCIDRs", "podPreemptionPolicy", "providerID"),
        [typeof(V1JobSpec)] = Of("managedBy=kubernetes.io/job-controller", "manualSelector", "scheduling"),
        [typeof(V1PersistentVolumeClaimSpec)] = Of(
            "dataSource", "dataSourceRef", "volumeAttributesClassName", "volumeMode=Filesystem"),
        [typeof(V1PersistentVolumeSpec)] = Of(
            "awsElasticBlockStore", "azureDisk", "azureFile", "cephfs", "cinder", "csi", "fc", "flexVolume", "flocker", "gcePersistentDisk",
            "glusterfs", "iscsi", "photonPersistentDisk", "portworxVolume", "quobyte", "rbd", "scaleIO", "storageos",
            "volumeAttributesClassName", "volumeMode=Filesystem", "vsphereVolume"),
        [typeof(V1LocalVolumeSource)] = Of("fsType"),
        [typeof(V1ServiceAccount)] = Of("secrets"),
        [typeof(V1StorageClass)] = Of("allowVolumeExpansion=true", "allowedTopologies", "mountOptions", "parameters"),
        [typeof(V1RuntimeClass)] = Of("handler", "overhead", "scheduling"),
        [typeof(V1LeaseSpec)] = Of("preferredHolder", "strategy"),
        [typeof(V1IngressBackend)] = Of("resource"),
        [typeof(V1IngressClassSpec)] = Of("parameters"),
        [typeof(V1Endpoint)] = Of("deprecatedTopology", "hints"),
        [typeof(V1CustomResourceDefinitionSpec)] = Of("preserveUnknownFields"),
        [typeof(V1NamespaceSpec)] = Of("finalizers=[\"kubernetes\"]"),
    };

    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        if (kind.PodOf(manifest.Root) is { } pod)
        {
            if (pod.Spec["priority"] is { } given && given.AsInteger() != 0 && manifest.Metadata?["uid"] is null)
                findings.Warn(
                    $"{pod.Field}.priority", given, FaultReason.Unsupported,
                    "has no effect: a pod's priority is that of its priorityClassName");
            if (pod.Prefix.Length > 0 && pod.Template.Below("metadata", "finalizers") is JsonArray { Count: > 0 } finalizers)
                findings.Warn(
                    $"{pod.Prefix}metadata.finalizers", finalizers, FaultReason.Unsupported,
                    "has no effect: a workload's pod is gone when it has stopped. Use a preStop hook for cleanup");
            // Who sends back a pod that was read sends both too.
            if (pod.Spec["ephemeralContainers"] is JsonArray { Count: > 0 } added && manifest.Metadata?["uid"] is null)
                findings.Warn(
                    $"{pod.Field}.ephemeralContainers", added, FaultReason.Unsupported,
                    "has no effect: add them to a running pod with kubectl debug");
        }
        if (kind.Schema is null) Walk(manifest.Root, kind.Model, "", findings);
    }

    static void Walk(JsonNode? node, Type model, string path, Findings findings)
    {
        if (node is JsonArray items)
            for (var i = 0; i < items.Count; i++) Walk(items[i], model, $"{path}[{i}]", findings);
        if (node is not JsonObject fields) return;
        var idle = Idle.GetValueOrDefault(model);
        foreach (var (name, value) in fields)
        {
            var at = Findings.Key(path, name);
            if (idle is not null && idle.TryGetValue(name, out var harmless) && IsSet(value, harmless))
                findings.Warn(at, value, FaultReason.Unsupported, "is kept, but this version does not act on it");
            else if (FieldTypesRule.ModelOf(model, name) is { } inner) Walk(value, inner, at, findings);
        }
    }

    static Dictionary<string, string> Of(params string[] fields) =>
        fields.Select(field => field.Split('=', 2)).ToDictionary(parts => parts[0], parts => parts.ElementAtOrDefault(1) ?? "",
            StringComparer.Ordinal);

    static bool IsSet(JsonNode? node, string harmless) => node switch
    {
        JsonArray items => items.Count > 0 && items.ToJsonString() != harmless,
        JsonObject fields => fields.Count > 0,
        JsonValue value when harmless.Length == 0 => value.ToJsonString() is not ("false" or "0" or "\"\""),
        JsonValue value => value.ToJsonString().Trim('"') != harmless,
        _ => false,
    };
}
