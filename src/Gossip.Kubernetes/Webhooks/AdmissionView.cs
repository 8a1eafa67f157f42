using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Webhooks;

/// <summary>
/// The objects of a request as webhooks and policies would see them in Kubernetes: after its built-in admission plugins, and as its Go
/// types write them. To a policy a missing field is an error, and an error denies. What the view adds is not stored.
/// </summary>
static class AdmissionView
{
    /// <summary>Their defaults apply only where nothing is written, so a webhook that changes a part has to keep the rest.</summary>
    static readonly string[] KeptWhole = ["resources", "imagePullSecrets", "labels"];

    public static AdmissionRequest ForMutation(AdmissionRequest request) => Of(request, isPrepared: false);

    /// <summary>By then a new object also has a name, a uid and its first status.</summary>
    public static AdmissionRequest ForValidation(AdmissionRequest request)
    {
        var view = Of(request, isPrepared: request.Operation == Operation.Create);
        if (view.Name.Name.Length > 0 || view.Object?["metadata"] is not JsonObject metadata) return view;
        // It is the pod that stands for a template.
        var name = $"{metadata["generateName"].AsText()}xxxxx";
        metadata["name"] = name;
        metadata["uid"] = Guid.NewGuid().ToString();
        metadata["creationTimestamp"] = ShownTime.Of(view.Cluster.View.At.UnixMilliseconds);
        return view with { Name = view.Name with { Name = name } };
    }

    /// <summary>The request's own object with only the changes that webhooks made.</summary>
    /// <param name="shown">The object of <see cref="ForMutation"/>.</param>
    public static JsonObject WithoutAdditions(JsonObject mutated, JsonObject shown, AdmissionRequest request)
    {
        if (shown == request.Object) return mutated;
        var written = request.Object!;
        if (request.Kind is PodKind && mutated["spec"] is JsonObject changed && TokenVolume.IsEdited(changed))
        {
            // The volume and its mounts are stored together, or not at all.
            written = (JsonObject)written.DeepClone();
            if (written["spec"] is JsonObject own) TokenVolume.Admit(own, request.Name.Namespace, request.Cluster);
        }
        var result = (JsonObject)Undo(mutated, shown, written)!;
        if (request is { Kind: PodKind, Operation: Operation.Create } && result["spec"] is JsonObject spec)
        {
            // An injected container may copy the token's mount, which it gets anyway.
            TokenVolume.RestoreForMounts(spec);
            TokenVolume.TakeOut(spec, request.Name.Namespace, null, request.Cluster);
        }
        return result;
    }

    static AdmissionRequest Of(AdmissionRequest request, bool isPrepared)
    {
        if (request.Kind.Schema is not null) return request; // A custom object has no Go type.
        return request with { Object = Complete(request.Object), OldObject = Complete(request.OldObject) };

        JsonObject? Complete(JsonObject? document)
        {
            // The body of a subresource may be of another kind, such as Scale.
            if (document is null || document["kind"].AsText() != request.Kind.Kind) return document;
            var view = (JsonObject)document.DeepClone();
            BuiltInAdmission.Apply(view, request);
            if (isPrepared) BuiltInAdmission.PrepareForCreate(view, request.Kind);
            GoZeroValues.FillIn(view, request.Kind.Model);
            return view;
        }
    }

    /// <returns>Null for a value that only the view had.</returns>
    static JsonNode? Undo(JsonNode? mutated, JsonNode? shown, JsonNode? written)
    {
        if (JsonNode.DeepEquals(mutated, shown)) return written?.DeepClone();
        if (mutated is JsonArray items && shown is JsonArray shownItems) return Undo(items, shownItems, written as JsonArray ?? []);
        if (mutated is not JsonObject fields || shown is not JsonObject shownFields) return mutated?.DeepClone();
        var result = new JsonObject();
        foreach (var (name, value) in fields)
        {
            var isKept = !shownFields.TryGetPropertyValue(name, out var before)
                || KeptWhole.Contains(name) && !JsonNode.DeepEquals(value, before);
            if (isKept) result[name] = value?.DeepClone();
            else if (Undo(value, before, written.Below(name)) is { } undone) result[name] = undone;
        }
        return result;
    }

    /// <summary>The view only appends to a list, so its first items are the written ones.</summary>
    static JsonArray Undo(JsonArray mutated, JsonArray shown, JsonArray written)
    {
        var result = new JsonArray();
        var named = shown.Take(written.Count).Where(item => item.Below("name") is not null).ToLookup(item => item.Below("name").AsText());
        foreach (var item in mutated)
        {
            if (shown.Skip(written.Count).Any(added => JsonNode.DeepEquals(added, item))) continue;
            var before = named[item.Below("name").AsText()].FirstOrDefault();
            result.Add(before is null ? item?.DeepClone() : Undo(item, before, written[before.GetElementIndex()]));
        }
        return result;
    }
}
