using System.Text;
using System.Text.Json.Nodes;

namespace Gossip.Kubernetes.Manifests;

/// <summary>The form in which a node stores the kinds that can be written in several ways. No method changes its argument.</summary>
static class NormalForms
{
    public static JsonObject Of(JsonObject root) => root["kind"].AsText() switch
    {
        "Secret" => OfSecret(root),
        "StatefulSet" => OfStatefulSet(root),
        _ => root,
    };

    /// <summary>What was written as text is data like the rest, in one spelling of base64.</summary>
    public static JsonObject OfSecret(JsonObject root)
    {
        if (root["data"] is not (null or JsonObject) || root["stringData"] is not (null or JsonObject)) return root;
        var normal = (JsonObject)root.DeepClone();
        var data = normal["data"] as JsonObject ?? [];
        foreach (var (key, value) in data.ToArray())
            if (value is not null && Base64.TryRead(value.AsText()) is { } bytes) data[key] = Convert.ToBase64String(bytes);
        foreach (var (key, value) in (normal["stringData"] as JsonObject)?.ToArray() ?? [])
            if (value is not null) data[key] = Convert.ToBase64String(Encoding.UTF8.GetBytes(value.AsText()));
        normal.Remove("stringData");
        if (data.Count > 0 && data.Parent is null) normal["data"] = data;
        return normal;
    }

    /// <summary>The volumes of its claim templates are volumes of its pods, as Kubernetes' controller makes them.</summary>
    public static JsonObject OfStatefulSet(JsonObject root)
    {
        if (root.Below("spec", "volumeClaimTemplates") is not JsonArray { Count: > 0 } claims) return root;
        if (root.Below("spec", "template", "spec") is not JsonObject pod) return root;
        var there = (pod["volumes"] as JsonArray ?? []).Select(volume => volume.Below("name").AsText()).ToHashSet(StringComparer.Ordinal);
        var missing = claims.Select(claim => claim.Below("metadata", "name").AsText())
            .Where(name => name.Length > 0 && !there.Contains(name)).Distinct(StringComparer.Ordinal).ToArray();
        if (missing.Length == 0) return root;
        var complete = (JsonObject)root.DeepClone();
        pod = (JsonObject)complete.Below("spec", "template", "spec")!;
        if (pod["volumes"] is not JsonArray volumes) pod["volumes"] = volumes = [];
        foreach (var name in missing)
            volumes.Add((JsonNode)new JsonObject { ["name"] = name, ["persistentVolumeClaim"] = new JsonObject { ["claimName"] = name } });
        return complete;
    }
}
