using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds;
using k8s.Models;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>
/// Warns of fields that are stored without effect, and that take nothing away from the object. A field about data, isolation or a limit
/// belongs in <see cref="Formats.Applying.UnsupportedFields"/> instead. A test walks the models and finds what is in neither.
/// </summary>
sealed class NotActedOnRule : ManifestRule
{
    /// <summary>Fields of each model; one that says what happens anyway, as behind the sign, is not worth a word.</summary>
    static readonly Dictionary<Type, Dictionary<string, string>> Hints = new()
    {
        [typeof(V1PodOS)] = Of("name=linux"),
        [typeof(V1Container)] = Of("resizePolicy"), // A resize itself is rejected.
        // Kubernetes too ignores windowsOptions on Linux, so charts set them for both systems.
        [typeof(V1PodSecurityContext)] = Of("windowsOptions", "seLinuxChangePolicy"),
        [typeof(V1SecurityContext)] = Of("windowsOptions"),
        [typeof(V1ServiceSpec)] = Of("healthCheckNodePort"),
        [typeof(V1NodeSpec)] = Of("configSource", "externalID", "podCIDR", "podCIDRs", "podPreemptionPolicy", "providerID"),
        [typeof(V1JobSpec)] = Of("manualSelector"),
        [typeof(V1LocalVolumeSource)] = Of("fsType"),
        [typeof(V1ServiceAccount)] = Of("secrets"),
        [typeof(V1LeaseSpec)] = Of("preferredHolder", "strategy"),
        [typeof(V1IngressClassSpec)] = Of("parameters"),
        [typeof(V1Endpoint)] = Of("deprecatedTopology", "hints"),
    };

    /// <summary>Fields that keep their object from being used, with the consequence.</summary>
    static readonly Dictionary<Type, (string Consequence, Dictionary<string, string> Fields)> Blocking = new()
    {
        [typeof(V1PersistentVolumeSpec)] = ("no claim is bound to this volume", Of(
            "awsElasticBlockStore", "azureDisk", "azureFile", "cephfs", "cinder", "csi", "fc", "flexVolume", "flocker", "gcePersistentDisk",
            "glusterfs", "iscsi", "photonPersistentDisk", "portworxVolume", "quobyte", "rbd", "scaleIO", "storageos",
            "volumeMode=Filesystem", "vsphereVolume")),
        [typeof(V1IngressBackend)] = ("the built-in Ingress rejects its requests", Of("resource")),
    };

    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        if (kind.PodOf(manifest.Root) is { } pod)
        {
            if (pod.Spec["priority"] is { } given && given.AsInteger() != 0 && manifest.Metadata?["uid"] is null)
                findings.Warn(
                    $"{pod.Field}.priority", given, FaultReason.Unsupported,
                    "has no effect: a pod's priority is that of its priorityClassName");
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
        var hints = Hints.GetValueOrDefault(model);
        var (consequence, blocking) = Blocking.GetValueOrDefault(model);
        foreach (var (name, value) in fields)
        {
            var at = Findings.Key(path, name);
            if (hints is not null && hints.TryGetValue(name, out var harmless) && IsSet(value, harmless))
                findings.Warn(at, value, FaultReason.Unsupported, "is kept, but this version does not act on it");
            else if (blocking is not null && blocking.TryGetValue(name, out harmless) && IsSet(value, harmless))
                findings.Warn(at, value, FaultReason.Unsupported, $"is not supported, so {consequence}");
            else if (FieldTypesRule.ModelOf(model, name) is { } inner) Walk(value, inner, at, findings);
        }
    }

    static Dictionary<string, string> Of(params string[] fields) =>
        fields.Select(field => field.Split('=', 2)).ToDictionary(parts => parts[0], parts => parts.ElementAtOrDefault(1) ?? "",
            StringComparer.Ordinal);

    static bool IsSet(JsonNode? node, string harmless) => node switch
    {
        JsonArray items => items.Count > 0,
        JsonObject fields => fields.Count > 0,
        JsonValue value when harmless.Length == 0 => value.ToJsonString() is not ("false" or "0" or "\"\""),
        JsonValue value => value.ToJsonString().Trim('"') != harmless,
        _ => false,
    };
}
