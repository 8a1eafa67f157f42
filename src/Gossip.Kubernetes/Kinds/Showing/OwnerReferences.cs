using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Tables.Owners;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>The controller of a derived pod, and of anything adopted, is computed. Only their other owners are stored.</summary>
static class OwnerReferences
{
    const string Field = "ownerReferences";

    /// <summary>Null for a pod that no workload controls.</summary>
    public static JsonObject? ControllerOf(PodView pod) =>
        pod.Ownership is not { Control: PodControl.None } && ServedKinds.Of(pod.Owner.Kind) is WorkloadKind workload
            ? workload.OwnerOf(pod)
            // kubectl drains no pod that lacks a controller.
            : pod.Owner.Kind == Core.Kinds.InstanceSetKind.Kind
            ? ShownObject.OwnerReference(Core.Kinds.InstanceSetKind.ApiVersion, "InstanceSet", pod.Owner.Name, pod.ShownOwnerUid)
            : Of(pod.Adopter);

    public static void Show(JsonObject metadata, PodView pod)
    {
        if (pod.Owner.Kind != PodKind.Instance.Kind) metadata.Remove(Field); // a template's are not its pods'
        if (pod.Ownership is { Owners.IsEmpty: false } record) metadata[Field] = JsonNode.Parse(record.Owners.Span);
        Add(metadata, ControllerOf(pod));
    }

    public static void Show(JsonObject metadata, Adopter? adopter) => Add(metadata, Of(adopter));

    /// <summary>Takes the adopter out of an object that was read and is written back.</summary>
    public static bool TakeOut(JsonObject root, Adopter? adopter)
    {
        if (adopter is null || root["metadata"] is not JsonObject metadata || metadata[Field] is not JsonArray owners) return false;
        var isChanged = owners.RemoveAll(owner => owner.Below("uid").AsText() == adopter.ShownUid) > 0;
        if (owners.Count == 0) metadata.Remove(Field);
        return isChanged;
    }

    /// <summary>
    /// Whether a write names a workload as controller that is no owner now. A computed owner is no part of the stored version, so that may
    /// be a copy from before an orphaning. Storing it would have the object collected.
    /// </summary>
    public static bool NamesOtherController(ServedKind kind, JsonObject written, JsonObject present) => kind is PodKind or ReplicaSetKind
        && (written.Below("metadata", Field) as JsonArray ?? []).Any(owner =>
            owner.Below("controller")?.GetValueKind() == JsonValueKind.True && ServedKinds.Of(owner.Below("kind").AsText()) is WorkloadKind
            && (present.Below("metadata", Field) as JsonArray ?? []).All(now => now.Below("uid").AsText() != owner.Below("uid").AsText()));

    /// <summary>
    /// The owners in a list that are stored for a derived pod. Its own workload is never among them, even while the pod is released: the
    /// labels decide whether it returns there.
    /// </summary>
    public static ReadOnlyMemory<byte> StoredFor(PodView pod, JsonNode? owners)
    {
        var origin = (ServedKinds.Of(pod.Owner.Kind) as WorkloadKind)?.OwnerOf(pod);
        return Without(owners, ControllerOf(pod).Below("uid").AsText(), origin.Below("uid").AsText());
    }

    /// <summary>The owners in a list except some, as they are stored for a derived pod.</summary>
    public static ReadOnlyMemory<byte> Without(JsonNode? owners, params string[] uids) =>
        (owners as JsonArray ?? [])
            .Where(owner => !uids.Select(ClusterIndex.KeyOf).Contains(ClusterIndex.KeyOf(owner.Below("uid").AsText())))
            .Select(owner => owner?.DeepClone()).ToArray() is [_, ..] others
            ? JsonBytes.Plain(new JsonArray(others))
            : default(ReadOnlyMemory<byte>);

    static JsonObject? Of(Adopter? adopter) => adopter is null ? null
        : ShownObject.OwnerReference(ServedKinds.Of(adopter.Name.Kind)!.ApiVersion, adopter.Name.Kind, adopter.Name.Name, adopter.ShownUid);

    static void Add(JsonObject metadata, JsonObject? controller)
    {
        if (controller is not null) ((JsonArray)(metadata[Field] ??= new JsonArray())).Insert(0, controller);
    }
}
