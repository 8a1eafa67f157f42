using System.Text.Json.Nodes;
using Gossip.Core.Replication;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>
/// A StatefulSet is stored with a volume in its pod template for each claim template (<see cref="NormalForms.OfStatefulSet"/>), and shown
/// without. As in Kubernetes, it takes the place of a written volume of that name. The stored metadata has those, to be shown again.
/// </summary>
static class ClaimTemplateVolumes
{
    const string Written = "writtenVolumes";

    /// <summary>Makes the stored form of a set that a client sent, in place. Returns false if that is what was sent.</summary>
    /// <param name="held">Null for a new set.</param>
    public static bool Add(JsonObject set, ObjectView? held)
    {
        var claims = ClaimsOf(set);
        if (claims.Length == 0 || set.Below("spec", "template") is not JsonObject sent || set["metadata"] is not JsonObject metadata)
            return false;
        if (metadata.ContainsKey(Written)) return true;
        var stored = held?[Fields.Template] is { } json ? JsonNode.Parse(json.Span) : null;
        var written = VolumesOf(sent).Where(volume => claims.Contains(NameOf(volume)))
            .Where(volume => !IsMountedAsWritten(volume, stored, claims)).ToArray();
        metadata[Written] = new JsonArray([.. written.Select(volume => volume!.DeepClone())]);
        foreach (var volume in written) VolumesOf(sent)[volume!.GetElementIndex()] = Generated(NameOf(volume));
        var template = NormalForms.OfStatefulSet(set).Below("spec", "template")!.DeepClone();
        // The same volumes in another order would be another template, and replace the pods.
        var isSame = stored is not null && JsonNode.DeepEquals(Comparable(stored, claims), Comparable(template, claims));
        set["spec"]!["template"] = isSame ? stored : template;
        return true;
    }

    /// <summary>The reverse.</summary>
    public static JsonObject Remove(JsonObject set)
    {
        RemoveFrom(set.Below("spec", "template"), set);
        (set["metadata"] as JsonObject)?.Remove(Written);
        return set;
    }

    /// <summary>The same for one template of a stored set.</summary>
    public static void RemoveFrom(JsonNode? template, JsonObject set)
    {
        var (claims, volumes) = (ClaimsOf(set), VolumesOf(template));
        var written = set.Below("metadata", Written) as JsonArray ?? [];
        foreach (var volume in volumes.Where(volume => IsOf(claims, volume)).ToArray())
        {
            if (written.FirstOrDefault(one => NameOf(one) == NameOf(volume)) is { } original)
                volumes[volume!.GetElementIndex()] = original.DeepClone();
            else if (volumes.Remove(volume) && volumes.Count == 0) template!["spec"]!.AsObject().Remove("volumes");
        }
    }

    /// <summary>Releases before 0.6 mounted the written volume instead of the claim. Such a set keeps it: its data is there.</summary>
    static bool IsMountedAsWritten(JsonNode? volume, JsonNode? stored, string[] claims) =>
        !IsOf(claims, volume) && VolumesOf(stored).Any(one => NameOf(one) == NameOf(volume) && !IsOf(claims, one));

    static JsonNode Generated(string name) =>
        new JsonObject { ["name"] = name, ["persistentVolumeClaim"] = new JsonObject { ["claimName"] = name } };

    static string NameOf(JsonNode? volume) => volume.Below("name").AsText();

    static JsonObject Comparable(JsonNode template, string[] claims)
    {
        var shown = Defaults.FillIn(template.DeepClone().AsObject(), typeof(V1PodTemplateSpec));
        if (shown["spec"] is not JsonObject spec) return shown;
        var sorted = VolumesOf(shown).OrderBy(volume => IsOf(claims, volume) ? NameOf(volume) : "", StringComparer.Ordinal);
        spec["volumes"] = new JsonArray([.. sorted.Select(volume => volume?.DeepClone())]);
        return shown;
    }

    static string[] ClaimsOf(JsonObject set) =>
        [.. (set.Below("spec", "volumeClaimTemplates") as JsonArray ?? []).Select(claim => claim.Below("metadata", "name").AsText())];

    static JsonArray VolumesOf(JsonNode? template) => template.Below("spec", "volumes") as JsonArray ?? [];

    static bool IsOf(string[] claims, JsonNode? volume) => volume is JsonObject { Count: 2 } && volume["name"].AsText() is var name
        && claims.Contains(name) && volume["persistentVolumeClaim"] is JsonObject { Count: 1 } source
        && source["claimName"].AsText() == name;
}
