using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using ObjectField = Gossip.Core.Kinds.ObjectField;
using PodMetadataKind = Gossip.Core.Kinds.PodMetadataKind;

namespace Gossip.Kubernetes.Api;

/// <summary>Turns an update of a derived pod into a write of its <see cref="PodMetadataKind"/>.</summary>
static class PodMetadataWrites
{
    /// <summary>Ten seconds in all. A node that has just joined, or was paused, catches up in four.</summary>
    const int MaxRetries = 50;

    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    /// <summary>Everything else follows from the pod's workload.</summary>
    public static bool ChangesOnlyMetadata(JsonObject present, JsonObject wanted) =>
        JsonNode.DeepEquals(TokenVolume.Without(present)["spec"], WithNodeOf(present, TokenVolume.Without(wanted)["spec"]))
        && Terminating.FinalizersOf(present).SequenceEqual(Terminating.FinalizersOf(wanted));

    /// <summary>A client may have read the pod before it got its node, which its version does not reveal.</summary>
    static JsonNode? WithNodeOf(JsonObject present, JsonNode? spec)
    {
        if (spec is not JsonObject || spec["nodeName"] is not null || present.Below("spec", "nodeName") is not { } node) return spec;
        var placed = spec.DeepClone();
        placed["nodeName"] = node.DeepClone();
        return placed;
    }

    /// <summary>
    /// Follows the write of the labels, which may release the pod. Removing only its controller changes nothing, because that would adopt
    /// it again. If the node may not change owners now, new labels stand with a warning, and new owners fail the request.
    /// </summary>
    public static async Task<Reply> SetOwnersAsync(
        ClusterAccess node, Found found, JsonObject wanted, ObjectStored stored, CancellationToken ct)
    {
        var pod = PodInstances.Find(found.Shown.Name, found.Cluster)!;
        if (pod.Deleting) return stored;
        var owners = OwnerReferences.StoredFor(pod, wanted.Below("metadata", "ownerReferences"));
        var request = new SetPodOwners(pod.Owner, pod.Id, Labels.Of(wanted.Below("metadata", "labels").AsTexts()), owners);
        var hasSameOwners = owners.Span.SequenceEqual((pod.Ownership?.Owners ?? default).Span);
        var reply = await node.AskAsync(request, ct);
        // The labels are written already, and no client repeats a request because of a warning.
        for (var retries = 0; hasSameOwners && reply is Refused { IsCatchingUp: true } && retries < MaxRetries; retries++)
        {
            await Task.Delay(RetryDelay, ct);
            reply = await node.AskAsync(request, ct);
        }
        if (reply is not Refused refused) return stored;
        return hasSameOwners ? stored with { Warning = refused.Message } : refused;
    }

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
