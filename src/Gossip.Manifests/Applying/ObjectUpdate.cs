using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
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

    /// <param name="present">Null if there is none.</param>
    /// <returns>The action, and the document to write for it.</returns>
    public static (ObjectAction Action, JsonObject Document) Decide(JsonObject wanted, JsonObject? present)
    {
        if (IsDeleting(present)) present = null;
        var document = WithGeneratedKeys(wanted, present);
        if (present is null) return (ObjectAction.Created, document);
        var checksum = wanted.Annotation(ObjectMeta.Checksum);
        if (checksum.Length == 0) return (ObjectAction.Replaced, document);
        var isSame = present.Annotation(ObjectMeta.Checksum) == checksum;
        if (wanted["kind"].AsText() is "Job" or "Pod") return (isSame ? ObjectAction.Unchanged : ObjectAction.Recreated, document);
        // A file without a replica count leaves it to kubectl scale or an autoscaler.
        if (document["spec"] is JsonObject spec && present.Below("spec", "replicas") is { } replicas)
            spec["replicas"] ??= replicas.DeepClone();
        return (isSame && Contains(present, NormalForms.Of(document)) ? ObjectAction.Unchanged : ObjectAction.Replaced, document);
    }

    /// <summary>A copy in which each generated key has the value that it has in the cluster, or else a new one.</summary>
    static JsonObject WithGeneratedKeys(JsonObject wanted, JsonObject? present)
    {
        var document = (JsonObject)wanted.DeepClone();
        var keys = wanted.Annotation(ObjectMeta.Generate)
            .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (keys.Length == 0 || wanted["kind"].AsText() != "Secret") return document;
        var data = document["data"] ??= new JsonObject();
        foreach (var key in keys)
            data[key] = present.Below("data", key)?.DeepClone()
                ?? Convert.ToBase64String(Encoding.ASCII.GetBytes(RandomNumberGenerator.GetString(PasswordCharacters, PasswordLength)));
        // Two callers that both add a key must not overwrite each other.
        if (present.Below("metadata", "resourceVersion") is { } version) document["metadata"]!["resourceVersion"] = version.DeepClone();
        return document;
    }

    /// <summary>The cluster adds defaults and status, and others add labels. Neither is a difference.</summary>
    static bool Contains(JsonNode? present, JsonNode? wanted) => wanted switch
    {
        null => true,
        JsonObject fields => fields.All(field => Contains(present.Below(field.Key), field.Value)),
        JsonArray items => present is JsonArray there
            ? there.Count == items.Count && there.Zip(items).All(pair => Contains(pair.First, pair.Second))
            : items.Count == 0,
        _ => JsonNode.DeepEquals(present, wanted),
    };
}
