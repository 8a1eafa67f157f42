using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>Objects as sent, with what the server says of any object.</summary>
static class ShownObject
{
    /// <summary>Differs when the object does.</summary>
    public static ulong StampOf(ObjectView held) =>
        StableHash.Mix(StableHash.Mix(held.Uid.Birth.Writer.Value, held.Uid.Birth.Seq), (held.Version << 1) | (held.Deleting ? 1u : 0u));

    /// <summary>It never throws, because one index has the labels of all kinds.</summary>
    public static Labels LabelsOf(ObjectView held)
    {
        if (JsonTexts.TryParse(held[Fields.Labels] ?? default) is not { ValueKind: JsonValueKind.Object } labels) return Labels.Empty;
        List<KeyValuePair<string, string>> pairs = [];
        foreach (var label in labels.EnumerateObject())
            if (label.Value.ValueKind == JsonValueKind.String) pairs.Add(new(label.Name, JsonTexts.Scalar(label.Value)));
        return Labels.Of(pairs);
    }

    public static JsonObject Of(ObjectView held)
    {
        var root = ManifestMapper.ToJson(held);
        var metadata = (JsonObject)root["metadata"]!;
        metadata["uid"] = held.ShownUid;
        metadata["resourceVersion"] = Text(held.Version);
        metadata["generation"] = held.Generation;
        metadata["creationTimestamp"] = ShownTime.Of(held.CreatedAt.UnixMilliseconds);
        if (held.Deletion is { } deletion) Tell(deletion, metadata);
        return root;
    }

    public static void Tell(Deletion deletion, JsonObject metadata)
    {
        metadata["deletionTimestamp"] = ShownTime.Of(deletion.Due.UnixMilliseconds);
        metadata["deletionGracePeriodSeconds"] = (long)deletion.Grace.TotalSeconds;
    }

    /// <summary>Of something that has no object: kind, version, name, and what identifies it.</summary>
    public static JsonObject Of(ServedKind kind, ObjectName name, string uid, ulong version)
    {
        var root = ManifestMapper.ToJson(name, kind.ApiVersion, []);
        var metadata = (JsonObject)root["metadata"]!;
        metadata["uid"] = uid;
        metadata["resourceVersion"] = Text(version);
        return root;
    }

    public static JsonObject OwnerReference(string apiVersion, string kind, string name, string uid) => new()
    {
        ["apiVersion"] = apiVersion,
        ["kind"] = kind,
        ["name"] = name,
        ["uid"] = uid,
        ["controller"] = true,
        ["blockOwnerDeletion"] = true,
    };

    public static string Text(ulong version) => version.ToString(CultureInfo.InvariantCulture);
}
