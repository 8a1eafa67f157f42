using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.CustomKinds;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using k8s;
using k8s.Models;

namespace Gossip.Kubernetes.Applying;

/// <summary>
/// How a value is taken apart when several managers own parts of it, as Kubernetes' types say: maps field by field, lists item by item
/// where items have keys, all else whole. (Source: the markers listType, listMapKey and structType of its API.)
/// </summary>
/// <param name="Model">Of the value, or of a list's items; null where no model knows it.</param>
/// <param name="Keys">Of a list's items; empty for a set of plain values, null where the list is one value.</param>
readonly record struct Shape(Type? Model, ImmutableArray<string>? Keys = null, bool IsWhole = false)
{
    static readonly Dictionary<(Type, string), ImmutableArray<string>> Lists = new()
    {
        [(typeof(V1ObjectMeta), "ownerReferences")] = ["uid"],
        [(typeof(V1ObjectMeta), "finalizers")] = [],
        [(typeof(V1PodSpec), "containers")] = ["name"],
        [(typeof(V1PodSpec), "initContainers")] = ["name"],
        [(typeof(V1PodSpec), "ephemeralContainers")] = ["name"],
        [(typeof(V1PodSpec), "volumes")] = ["name"],
        [(typeof(V1PodSpec), "imagePullSecrets")] = ["name"],
        [(typeof(V1PodSpec), "schedulingGates")] = ["name"],
        [(typeof(V1PodSpec), "resourceClaims")] = ["name"],
        [(typeof(V1PodSpec), "hostAliases")] = ["ip"],
        [(typeof(V1PodSpec), "topologySpreadConstraints")] = ["topologyKey", "whenUnsatisfiable"],
        [(typeof(V1Container), "env")] = ["name"],
        [(typeof(V1Container), "ports")] = ["containerPort", "protocol"],
        [(typeof(V1Container), "volumeMounts")] = ["mountPath"],
        [(typeof(V1Container), "volumeDevices")] = ["devicePath"],
        [(typeof(V1ServiceSpec), "ports")] = ["port", "protocol"],
        [(typeof(V1ServiceAccount), "secrets")] = ["name"],
        [(typeof(V1MutatingWebhookConfiguration), "webhooks")] = ["name"],
        [(typeof(V1ValidatingWebhookConfiguration), "webhooks")] = ["name"],
        [(typeof(V1MutatingWebhook), "matchConditions")] = ["name"],
        [(typeof(V1ValidatingWebhook), "matchConditions")] = ["name"],
        [(typeof(V1ValidatingAdmissionPolicySpec), "matchConditions")] = ["name"],
        [(typeof(V1ValidatingAdmissionPolicySpec), "variables")] = ["name"],
        [(typeof(V1CSINodeSpec), "drivers")] = ["name"],
        [(typeof(V1EphemeralContainer), "env")] = ["name"],
        [(typeof(V1EphemeralContainer), "ports")] = ["containerPort", "protocol"],
        [(typeof(V1EphemeralContainer), "volumeMounts")] = ["mountPath"],
        [(typeof(V1EphemeralContainer), "volumeDevices")] = ["devicePath"],
        [(typeof(V1ResourceRequirements), "claims")] = ["name"],
        [(typeof(V1ContainerStatus), "allocatedResourcesStatus")] = ["name"],
        [(typeof(V1ContainerStatus), "volumeMounts")] = ["mountPath"],
        [(typeof(V1ResourceStatus), "resources")] = ["resourceID"],
        [(typeof(V1PodStatus), "podIPs")] = ["ip"],
        [(typeof(V1PodStatus), "resourceClaimStatuses")] = ["name"],
        [(typeof(V1NodeSpec), "podCIDRs")] = [],
        [(typeof(V1NodeStatus), "addresses")] = ["type"],
        [(typeof(V1PodFailurePolicyOnExitCodesRequirement), "values")] = [],
        [(typeof(V1UncountedTerminatedPods), "failed")] = [],
        [(typeof(V1UncountedTerminatedPods), "succeeded")] = [],
        [(typeof(V1Endpoint), "addresses")] = [],
        [(typeof(V1NonResourcePolicyRule), "nonResourceURLs")] = [],
        [(typeof(V1NonResourcePolicyRule), "verbs")] = [],
        [(typeof(V1ResourcePolicyRule), "apiGroups")] = [],
        [(typeof(V1ResourcePolicyRule), "namespaces")] = [],
        [(typeof(V1ResourcePolicyRule), "resources")] = [],
        [(typeof(V1ResourcePolicyRule), "verbs")] = [],
        [(typeof(V1CSIDriverSpec), "volumeLifecycleModes")] = [],
        [(typeof(V1ValidatingAdmissionPolicyBindingSpec), "validationActions")] = [],
        [(typeof(V1JSONSchemaProps), "x-kubernetes-validations")] = ["rule"],
    };

    /// <summary>What a key is where an item does not have it.</summary>
    static readonly Dictionary<string, string> Defaults = new() { ["protocol"] = "TCP" };

    static readonly HashSet<Type> Whole =
    [
        typeof(V1LabelSelector), typeof(V1SecretKeySelector), typeof(V1ConfigMapKeySelector), typeof(V1ObjectFieldSelector),
        typeof(V1ResourceFieldSelector), typeof(V1LocalObjectReference), typeof(V1TypedLocalObjectReference), typeof(V1ObjectReference),
        typeof(V1SecretReference), typeof(V1NodeSelector), typeof(V1NodeSelectorTerm), typeof(V2CrossVersionObjectReference),
    ];

    static readonly HashSet<(Type, string)> WholeFields = [(typeof(V1PodSpec), "nodeSelector"), (typeof(V1ServiceSpec), "selector")];

    /// <summary>A custom kind's schema of the value, or of a list's items.</summary>
    JsonObject? Schema { get; init; }

    /// <summary>Null is a value of it, and not its absence.</summary>
    public bool IsNullable { get; init; }

    /// <summary>It is an unknown field that its schema preserves, with all that is in it.</summary>
    bool IsFree { get; init; }

    public static Shape Of(ServedKind kind) => new(kind.Model) { Schema = kind.Schema };

    public Shape Of(string field)
    {
        if (IsFree) return this;
        if (Schema is not null && !(Model is not null && field == "metadata"))
        {
            var known = (Schema.Below("properties", field) ?? Schema["additionalProperties"]) as JsonObject;
            var isPreserved = known is null && Schema["x-kubernetes-preserve-unknown-fields"]?.ToJsonString() == "true";
            return isPreserved ? new Shape(null) { IsFree = true, IsNullable = true } : Of(known);
        }
        var model = FieldTypesRule.ModelOf(Model, field);
        if (Model is null) return default;
        var isWhole = (model is not null && Whole.Contains(model)) || WholeFields.Contains((Model, field));
        if (Lists.TryGetValue((Model, field), out var keys)) return new Shape(model, keys);
        return field == "conditions" && Model.Name.EndsWith("Status", StringComparison.Ordinal)
            ? new Shape(model, ["type"])
            : new Shape(model, IsWhole: isWhole);
    }

    static Shape Of(JsonObject? schema)
    {
        var value = schema?["items"] as JsonObject ?? schema;
        ImmutableArray<string>? keys = schema.Below("x-kubernetes-list-type").AsText() switch
        {
            "set" => [],
            "map" => [.. StructuralSchema.MapKeys(schema!)],
            _ => null,
        };
        return new Shape(null, keys, value.Below("x-kubernetes-map-type").AsText() == "atomic")
        {
            Schema = value,
            IsNullable = schema.Below("nullable")?.ToJsonString() == "true",
        };
    }

    /// <summary>Whether a field has a type with fixed fields. Metadata, <c>spec</c> and <c>status</c> do not count.</summary>
    public bool HasStructureAt(string field) =>
        !typeof(IKubernetesObject).IsAssignableFrom(Model) && Of(field).Model is { } model && model != typeof(V1ObjectMeta);

    /// <summary>Of one item of the list.</summary>
    public Shape Item => new(Model, IsWhole: IsWhole) { Schema = Schema };

    /// <summary>The step that leads to an item of the list.</summary>
    public string StepTo(JsonNode? item)
    {
        if (Keys is not { IsEmpty: false } keys) return $"v:{item?.ToJsonString() ?? "null"}";
        var named = new JsonObject();
        foreach (var key in keys)
        {
            var usual = Schema is null ? Defaults.GetValueOrDefault(key) : Schema.Below("properties", key, "default");
            if ((item.Below(key) ?? usual) is { } value) named[key] = value.DeepClone();
        }
        return $"k:{named.ToJsonString()}";
    }
}
