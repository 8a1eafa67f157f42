using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Applying;

/// <summary>Decides how one object gets from what the cluster has to what a file wants.</summary>
static class ObjectUpdate
{
    /// <summary>Letters and digits need no escaping in a URL or a command. 32 of them have 190 bits.</summary>
    const string PasswordCharacters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
    const int PasswordLength = 32;

    /// <summary>
    /// A plain manifest may be applied just to remove a finalizer, so an object that waits for one still counts as present.
    /// </summary>
    public static bool IsDeleting(JsonObject? present) => present.Below("metadata", "deletionTimestamp") is not null
        && (present.Below("metadata", "finalizers") is not JsonArray { Count: > 0 } || present!.Annotation(ObjectMeta.Checksum).Length > 0);

    /// <summary>Whether the file asks for a version of the object, so that a conflict is an error and not a reason to retry.</summary>
    public static bool HasPrecondition(JsonObject wanted) =>
        wanted.Below("metadata", "resourceVersion").AsText().Length > 0 || wanted.Below("metadata", "uid").AsText().Length > 0;

    /// <param name="matches">As <see cref="IObjectStore.Matches"/>.</param>
    /// <param name="predecessor">The Job or Pod that was deleted to be created again.</param>
    /// <returns>The action, and the document to write for it.</returns>
    public static (ObjectAction Action, JsonObject Document) Decide(
        PlannedChange change, Func<JsonObject, JsonObject, bool> matches, JsonObject? predecessor = null)
    {
        var (wanted, present) = (change.Wanted!, IsDeleting(change.Present) ? null : change.Present);
        var document = change.IsVerbatim ? (JsonObject)wanted.DeepClone() : WithGeneratedKeys(wanted, present);
        var action = present is null ? ObjectAction.Created
            : change.IsVerbatim ? ObjectAction.Replaced
            : Compare(change, matches(present, document));
        if (!change.IsVerbatim)
            AppliedKeys.Record(document, wanted.Annotation(ObjectMeta.Checksum).Length > 0 ? "" : ObjectMeta.HashOf(wanted));
        if ((present ?? predecessor) is { } merged) AppliedKeys.KeepAdded(document, merged, isFromFile: !change.IsVerbatim);
        // A restore may have marked the predecessor as finished, and its successor has yet to run.
        if (present is null && wanted.Annotation(FinishedMark.Key).Length == 0)
            (document.Below("metadata", "annotations") as JsonObject)?.Remove(FinishedMark.Key);
        if (present is null) return (action, document);
        // A file without a replica count leaves it to kubectl scale or an autoscaler.
        if (!change.IsVerbatim && document["spec"] is JsonObject spec && present.Below("spec", "replicas") is { } replicas
            && !(change.ResetsReplicas && AppliedKeys.HadReplicas(present)))
            spec["replicas"] ??= replicas.DeepClone();
        // What others write between our read and our write must not be overwritten.
        if (present.Below("metadata", "resourceVersion") is { } version && document["metadata"] is JsonObject metadata)
            metadata["resourceVersion"] ??= version.DeepClone();
        return (action, document);
    }

    /// <summary>The hash tells whether something left the file, and the object whether somebody changed what the file sets.</summary>
    static ObjectAction Compare(PlannedChange change, bool matches)
    {
        var (wanted, present) = (change.Wanted!, change.Present!);
        var checksum = wanted.Annotation(ObjectMeta.Checksum);
        var isSame = checksum.Length > 0
            ? present.Annotation(ObjectMeta.Checksum) == checksum
            : AppliedKeys.HashOf(present) == ObjectMeta.HashOf(wanted) && present.Below("metadata", "deletionTimestamp") is null;
        if (change.HasSameSource) return ObjectAction.Unchanged;
        if (checksum.Length > 0 && change.Name.Kind is ("Job" or "Pod"))
            return isSame && !(change.RunsAgain && HasEnded(present)) ? ObjectAction.Unchanged : ObjectAction.Recreated;
        return isSame && matches ? ObjectAction.Unchanged : ObjectAction.Replaced;
    }

    static bool HasEnded(JsonObject job) => job.Below("status", "conditions") is JsonArray conditions
        && conditions.Any(each => each.Below("type").AsText() is "Complete" or "Failed" && each.Below("status").AsText() == "True");

    static string[] GeneratedKeys(JsonObject secret) =>
        secret.Annotation(ObjectMeta.Generate).Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    /// <summary>A copy in which each generated key has the value that it has in the cluster, or else a new one.</summary>
    static JsonObject WithGeneratedKeys(JsonObject wanted, JsonObject? present)
    {
        var document = (JsonObject)wanted.DeepClone();
        var keys = GeneratedKeys(wanted);
        if (keys.Length == 0 || wanted["kind"].AsText() != "Secret") return document;
        var data = document["data"] ??= new JsonObject();
        foreach (var key in keys)
            data[key] = present.Below("data", key)?.DeepClone()
                ?? Convert.ToBase64String(Encoding.ASCII.GetBytes(RandomNumberGenerator.GetString(PasswordCharacters, PasswordLength)));
        return document;
    }

    /// <summary>The cluster adds defaults and status, and others add labels. Neither is a difference.</summary>
    /// <param name="mayLack">Whether a missing value or list of values, which may be a default, is no difference either.</param>
    public static bool Contains(JsonNode? present, JsonNode? wanted, bool mayLack = false) => wanted switch
    {
        null => true,
        _ when present is null && mayLack => wanted is JsonValue or JsonObject { Count: 0 }
            || wanted is JsonArray values && values.All(value => value is JsonValue),
        JsonObject fields => fields.All(field => Contains(present.Below(field.Key), field.Value, mayLack)),
        JsonArray items => present is JsonArray there
            ? there.Count == items.Count && there.Zip(items).All(pair => Contains(pair.First, pair.Second, mayLack))
            : items.Count == 0,
        _ => JsonNode.DeepEquals(present, wanted),
    };

    /// <summary><see cref="Contains"/> for an object as a node stores it.</summary>
    public static bool MatchesStored(JsonObject present, JsonObject document) => Contains(present, NormalForms.Of(document));
}
