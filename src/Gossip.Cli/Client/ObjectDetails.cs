using System.Text.Json.Nodes;
using Gossip.Cli.Display;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Client;

/// <summary>
/// What a restore can write only once an object exists: its owners, its managed fields, and a custom resource's status subresource.
/// A backup has them as partial objects in a list beside its items. Older releases and kubectl ignore that list, so they never write
/// an owner's old uid, which would have the object collected.
/// </summary>
static class ObjectDetails
{
    public const string Field = "details";

    /// <summary>True for a workload that still had pods of an older template. No backup has that template.</summary>
    const string RollsOut = "rollsOut";

    /// <summary>
    /// Keeps the details in the document's metadata, until <see cref="Detach"/>. A user may have written a field of that name, which must
    /// not be taken for details, so the two are kept as a pair.
    /// </summary>
    public static void Attach(JsonObject document, JsonObject shown, bool hasStatus)
    {
        var metadata = document["metadata"]!.AsObject();
        var details = Of(document, shown, hasStatus);
        if (metadata.Remove(Field, out var users) || details is not null) metadata[Field] = new JsonArray(details, users);
    }

    /// <summary>Null if the document has none.</summary>
    public static JsonObject? Detach(JsonObject document)
    {
        if (document["metadata"] is not JsonObject metadata || metadata[Field] is not JsonArray pair) return null;
        metadata.Remove(Field);
        if (pair[1] is { } users) metadata[Field] = users.DeepClone();
        return pair[0]?.DeepClone().AsObject();
    }

    static JsonObject? Of(JsonObject document, JsonObject shown, bool hasStatus)
    {
        var isClaim = ServedKinds.Of(document) is PersistentVolumeClaimKind;
        // A restored pod is another run. A set's retention policy claims its volumes again, and only then can it release them.
        JsonNode[] owners =
        [
            .. from owner in DerivedObjects.OwnersOf(shown)
               let kind = ServedKinds.Of(owner)
               where kind is not PodKind && !(isClaim && kind is StatefulSetKind)
               select owner.DeepClone(),
        ];
        var metadata = new JsonObject();
        if (owners.Length > 0) metadata["ownerReferences"] = new JsonArray(owners);
        if (shown.Below("metadata", "managedFields") is JsonArray { Count: > 0 } managers) metadata["managedFields"] = managers.DeepClone();
        var status = hasStatus ? shown["status"] : null;
        var hasOldPods = HasOldPods(document, shown["status"]);
        if (metadata.Count == 0 && status is null && !hasOldPods) return null;
        foreach (var field in (string[])["namespace", "name"])
            if (shown.Below("metadata", field) is { } value) metadata.Insert(0, field, value.DeepClone());
        var details = new JsonObject
        {
            ["apiVersion"] = document.Text("apiVersion"),
            ["kind"] = document.Text("kind"),
            ["metadata"] = metadata,
        };
        if (status is not null) details["status"] = status.DeepClone();
        if (hasOldPods) details[RollsOut] = true;
        return details;
    }

    static bool HasOldPods(JsonObject document, JsonNode? status)
    {
        return ServedKinds.Of(document) switch
        {
            DeploymentKind => Count("updatedReplicas") < Count("replicas"),
            StatefulSetKind => status.Below("currentRevision").AsText() != status.Below("updateRevision").AsText(),
            DaemonSetKind => Count("updatedNumberScheduled") < Count("currentNumberScheduled"),
            _ => false,
        };

        long Count(string field) => status.Below(field).AsInteger() ?? 0;
    }

    /// <summary>Warns if the details are those of a workload that was saved during a rollout.</summary>
    public static void WarnOfRollout(JsonObject? details)
    {
        if (details?[RollsOut] is null) return;
        Output.Note($"warning: {new BackupItem(0, details)} was saved during a rollout, and the backup has only its newest template");
    }

    /// <summary>The details of a document that has them attached; null for none.</summary>
    public static JsonObject? AttachedTo(JsonObject document) => (document.Below("metadata", Field) as JsonArray)?[0] as JsonObject;

    /// <summary>The same for an object and its details.</summary>
    public static string KeyOf(JsonObject document) => $"{document["apiVersion"].AsText()} {new BackupItem(0, document)}";

    /// <summary>
    /// A merge patch of the status; null for none. Generations start again, so an old <c>observedGeneration</c> would make a controller
    /// skip the object, also after its next changes.
    /// </summary>
    public static JsonObject? StatusPatch(JsonObject? details)
    {
        if (details?["status"]?.DeepClone() is not { } status) return null;
        ResetObservedGenerations(status);
        return new JsonObject { ["status"] = status };
    }

    /// <summary>A merge patch of the owners and managed fields; null for none.</summary>
    /// <param name="uids">By an owner's uid in the backup, the one that it has now. Other owners are left out.</param>
    public static JsonObject? MetadataPatch(JsonObject details, Dictionary<string, string> uids)
    {
        var (metadata, owners) = (new JsonObject(), new JsonArray());
        var managers = details.Below("metadata", "managedFields")?.DeepClone() as JsonArray;
        foreach (var owner in DerivedObjects.OwnersOf(details))
        {
            var old = owner["uid"].AsText();
            if (!uids.TryGetValue(old, out var uid)) continue;
            var mapped = owner.DeepClone();
            mapped["uid"] = uid;
            owners.Add(mapped);
            foreach (var manager in managers ?? [])
            {
                var owned = manager.Below("fieldsV1", "f:metadata", "f:ownerReferences") as JsonObject;
                if (owned is not null && owned.Remove(StepTo(old), out var fields)) owned[StepTo(uid)] = fields;
            }
        }
        if (owners.Count > 0) metadata["ownerReferences"] = owners;
        if (managers is not null) metadata["managedFields"] = managers;
        return metadata.Count == 0 ? null : new JsonObject { ["metadata"] = metadata };

        static string StepTo(string uid) => $"k:{new JsonObject { ["uid"] = uid }.ToJsonString()}";
    }

    static void ResetObservedGenerations(JsonNode? part)
    {
        foreach (var item in part as JsonArray ?? []) ResetObservedGenerations(item);
        if (part is not JsonObject fields) return;
        if (fields["observedGeneration"].AsInteger() is not null) fields["observedGeneration"] = 0;
        foreach (var field in fields) ResetObservedGenerations(field.Value);
    }
}
