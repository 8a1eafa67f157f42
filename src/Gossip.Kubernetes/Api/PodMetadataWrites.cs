using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Kubernetes.Manifests;
using ObjectField = Gossip.Core.Kinds.ObjectField;
using PodMetadataKind = Gossip.Core.Kinds.PodMetadataKind;

namespace Gossip.Kubernetes.Api;

/// <summary>Turns an update of a derived pod into a write of its <see cref="PodMetadataKind"/>.</summary>
static class PodMetadataWrites
{
    /// <summary>Everything else follows from the pod's workload.</summary>
    public static bool ChangesOnlyMetadata(JsonObject present, JsonObject wanted) =>
        JsonNode.DeepEquals(present["spec"], wanted["spec"])
        && ((string[])["ownerReferences", "finalizers"]).All(field =>
            JsonNode.DeepEquals(present.Below("metadata", field) ?? new JsonArray(), wanted.Below("metadata", field) ?? new JsonArray()));

    /// <summary>Fails with 409 if somebody else has written since the pod was read.</summary>
    public static Request Of(ObjectName name, Found pod, JsonObject wanted, JsonArray managers)
    {
        var owner = new JsonObject { ["apiVersion"] = "v1", ["kind"] = "Pod", ["name"] = pod.Shown.Name.Name, ["uid"] = pod.Shown.Uid };
        var metadata = new JsonObject { ["ownerReferences"] = new JsonArray(owner) };
        foreach (var field in (string[])["labels", "annotations"])
            if (wanted.Below("metadata", field) is JsonObject { Count: > 0 } map) metadata[field] = map.DeepClone();
        ImmutableArray<ObjectField> fields =
            [.. DocumentFields.Of(new JsonObject { ["metadata"] = metadata }), .. ManifestMapper.ManagedToFields(managers)];
        return pod.Stored is { } stored
            ? new ReplaceObject(name, stored.Version, fields)
            : new CreateObject(name, PodMetadataKind.ApiVersion, fields);
    }
}
