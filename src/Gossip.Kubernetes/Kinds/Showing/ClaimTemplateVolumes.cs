using System.Text.Json.Nodes;
using Gossip.Core.Replication;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>
/// A StatefulSet is stored with a volume in its pod template for each claim template (<see cref="NormalForms.OfStatefulSet"/>), and shown
/// without. A user may have written that very volume, so the stored metadata names those that stay.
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
        var written = VolumesOf(sent).Where(volume => IsOf(claims, volume));
        metadata[Written] = new JsonArray([.. written.Select(volume => volume!["name"]!.DeepClone())]);
        var template = NormalForms.OfStatefulSet(set).Below("spec", "template")!.DeepClone();
        // The same volumes in another order would be another template, and replace the pods.
        var stored = held?[Fields.Template] is { } json ? JsonNode.Parse(json.Span) : null;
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
        var written = (set.Below("metadata", Written) as JsonArray ?? []).Select(name => name.AsText());
        string[] generated = [.. ClaimsOf(set).Except(written)];
        if (VolumesOf(template).RemoveAll(volume => IsOf(generated, volume)) > 0 && VolumesOf(template).Count == 0)
            template!["spec"]!.AsObject().Remove("volumes");
    }

    static JsonObject Comparable(JsonNode template, string[] claims)
    {
        var shown = Defaults.FillIn(template.DeepClone().AsObject(), typeof(V1PodTemplateSpec));
        if (shown["spec"] is not JsonObject spec) return shown;
        var sorted = VolumesOf(shown).OrderBy(volume => IsOf(claims, volume) ? volume.Below("name").AsText() : "", StringComparer.Ordinal);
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
