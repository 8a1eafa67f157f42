using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Applying;

/// <summary>
/// Tells the keys that a file gave an object from those that others added. An apply lists its own in an annotation, without their values,
/// so that the next one removes what left the file and keeps the rest.
/// </summary>
static class AppliedKeys
{
    public const string Annotation = "gossip.dev/applied";

    const string HashKey = "hash", Labels = "metadata.labels", Annotations = "metadata.annotations";

    /// <summary>The field manager of host apps. <c>IGossipManifests</c> of release 0.2.0 applied under it.</summary>
    public const string HostManager = "gossip-app";

    static readonly string[] Maps =
        [Labels, Annotations, "spec.template.metadata.labels", "spec.template.metadata.annotations", "data", "binaryData"];

    /// <summary>Single fields that others set when the file does not.</summary>
    static readonly string[] MetadataFields = ["finalizers", "ownerReferences"], SpecFields = ["replicas", "nodeName"];

    /// <summary>Lists the document's keys in the document.</summary>
    /// <param name="hash">Of a document that has no checksum of its own; else empty.</param>
    public static void Record(JsonObject document, string hash)
    {
        var (record, normal) = (new JsonObject(), NormalForms.Of(document));
        if (hash.Length > 0) record[HashKey] = hash;
        foreach (var part in Maps.Append("metadata").Append("spec"))
            if (KeysIn(normal, part).Where(key => key != Annotation).Order(StringComparer.Ordinal).ToArray() is { Length: > 0 } keys)
                record[part] = new JsonArray([.. keys.Select(key => (JsonNode)key)]);
        document.WithAnnotation(Annotation, record.ToJsonString(JsonBytes.PlainOptions));
    }

    public static string HashOf(JsonObject present) => RecordOf(present).Below(HashKey).AsText();

    public static bool HadReplicas(JsonObject present) =>
        RecordOf(present).Below("spec") is JsonArray keys && keys.Any(key => key.AsText() == "replicas");

    /// <summary>Copies into the document what others added to the object, unless the document sets it too.</summary>
    /// <param name="isFromFile">False for a document that has all the data there is to be, such as an inventory.</param>
    public static void KeepAdded(JsonObject document, JsonObject present, bool isFromFile)
    {
        var normal = NormalForms.Of(document);
        // Applying a manifest to an object that is being deleted is a way to remove its finalizers.
        string[] parts = present.Below("metadata", "deletionTimestamp") is null ? [.. Maps, "metadata"] : Maps;
        // The cluster derives these from a Job's name and uid. Written back, they would change its template.
        string[] shownOnly = present["kind"].AsText() == JobKind.Kind ? [.. JobKind.UidLabels, .. JobKind.NameLabels] : [];
        foreach (var part in parts)
            foreach (var key in AddedTo(present, part, isFromFile).Except(KeysIn(normal, part)).Except(shownOnly).ToArray())
                part.Split('.').Aggregate((JsonNode)document, (parent, step) => parent[step] ??= new JsonObject())[key] =
                    MapAt(present, part)![key]?.DeepClone();
    }

    /// <summary>A copy of the object with only the keys that its file had.</summary>
    public static JsonObject WithoutAdded(JsonObject present)
    {
        var own = (JsonObject)present.DeepClone();
        foreach (var part in Maps.Append("metadata").Append("spec"))
            foreach (var key in AddedTo(present, part, isFromFile: false)) MapAt(own, part)!.Remove(key);
        MapAt(own, Annotations)?.Remove(Annotation);
        return own;
    }

    static IEnumerable<string> AddedTo(JsonObject present, string part, bool isFromFile)
    {
        var keys = KeysIn(present, part).Where(key => key != Annotation);
        // Ours on a template change how its pods run. An undone rollout or a webhook can put one there that no record lists.
        if (part.StartsWith("spec.template.", StringComparison.Ordinal))
            keys = keys.Where(key => !key.Contains("gossip.dev/", StringComparison.Ordinal));
        if (RecordOf(present) is { } record) return keys.Except((record[part] as JsonArray ?? []).Select(key => key.AsText()));
        return AddedWithoutRecord(present, part, [.. keys], isFromFile);
    }

    /// <summary>For an object that release 0.2.0 or another client wrote last.</summary>
    static IEnumerable<string> AddedWithoutRecord(JsonObject present, string part, string[] keys, bool isFromFile)
    {
        var managed = (present.Below("metadata", "managedFields") as JsonArray ?? [])
            .FirstOrDefault(entry => entry.Below("manager").AsText() == HostManager).Below("fieldsV1");
        if (managed is not null) return keys.Where(key => managed.Below([.. part.Split('.').Append(key).Select(f => $"f:{f}")]) is null);
        // Nothing says who wrote these, and one may be the only copy of a password.
        if (isFromFile && part is "data" or "binaryData" && present.Annotation(ObjectMeta.Checksum).Length == 0) return keys;
        if (part is not (Labels or Annotations)) return [];
        // A conversion puts its own keys after the file's, and the cluster keeps their order, so whatever follows them was added.
        string[] last = part == Labels ? [ObjectMeta.InventoryNamespace, ObjectMeta.ApplicationName] : [ObjectMeta.Checksum];
        return keys[(Array.FindLastIndex(keys, last.Contains) + 1)..];
    }

    static IEnumerable<string> KeysIn(JsonObject root, string part)
    {
        var keys = (MapAt(root, part) ?? []).Select(pair => pair.Key);
        return part switch
        {
            "metadata" => keys.Intersect(MetadataFields),
            "spec" => keys.Intersect(SpecFields),
            "data" or "binaryData" when root["kind"].AsText() is not ("ConfigMap" or "Secret") => [],
            _ => keys,
        };
    }

    static JsonObject? MapAt(JsonObject root, string part) => root.Below(part.Split('.')) as JsonObject;

    static JsonObject? RecordOf(JsonObject present)
    {
        try
        {
            return present.Annotation(Annotation) is { Length: > 0 } text
                ? JsonNode.Parse(text, documentOptions: new() { AllowDuplicateProperties = false }) as JsonObject
                : null;
        }
        catch (JsonException)
        {
            return null; // somebody edited it
        }
    }
}
