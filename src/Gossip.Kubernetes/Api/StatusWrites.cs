using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Patching;

namespace Gossip.Kubernetes.Api;

/// <summary>
/// The <c>status</c> of objects whose kind nobody here acts on: those who do write it apart from the rest, and no other write touches it.
/// </summary>
static class StatusWrites
{
    /// <summary>A CertificateSigningRequest's second way to its status, for those who may approve it.</summary>
    public const string Approval = "approval";

    public static Subresource Of(ServedKind kind, string name = ManifestMapper.Status) => new(name, ["GET", "PUT", "PATCH"], AnswerAsync)
    {
        Discovered = new DiscoveredSubresource(kind.Group, kind.Version, kind.Kind, ["get", "patch", "update"]),
    };

    /// <summary>In Kubernetes, a status write to most built-in kinds also sets its labels and annotations.</summary>
    public static bool TakesMetadata(ServedKind kind) =>
        kind.Schema is null && kind is not (InertKind { HasApproval: false } or AdmissionPolicyKind);

    /// <summary>A PUT of a status leaves labels or annotations alone if it omits them, so a client may send only the status.</summary>
    public static JsonObject KeepOmitted(JsonObject sent, JsonObject present)
    {
        var whole = (JsonObject)sent.DeepClone();
        if ((whole["metadata"] ??= new JsonObject()) is not JsonObject metadata) return whole;
        foreach (var field in (ReadOnlySpan<string>)["labels", "annotations"])
            if (metadata[field] is null && present.Below("metadata", field) is { } kept) metadata[field] = kept.DeepClone();
        return whole;
    }

    /// <summary>Gives a document the labels and annotations that were sent with its status, if its kind takes them.</summary>
    public static JsonObject WithMetadata(JsonObject document, JsonObject sent, ServedKind kind)
    {
        if (!TakesMetadata(kind)) return document;
        var metadata = document["metadata"]!.AsObject();
        var before = metadata["annotations"];
        foreach (var field in (ReadOnlySpan<string>)["labels", "annotations"])
            if (sent["metadata"]?[field] is { } value) metadata[field] = value.DeepClone();
            else metadata.Remove(field);
        // These stand for the spec, which a write of the status must not change.
        if (kind is HorizontalPodAutoscalerV1Kind)
            foreach (var key in AutoscalerAnnotations.Keys) AutoscalerAnnotations.Set(document, key, (string?)before?[key]);
        return document;
    }

    /// <summary>Of the other kinds: it can be read at the same path.</summary>
    public static async Task<ApiAnswer?> AnswerComputedAsync(ApiCall call) => call.Request.Method == "GET"
        ? await Reads.AnswerAsync(call)
        : Statuses.NotAllowed($"the status of {call.Path.Kind.Plural} is computed and cannot be written");

    static async Task<ApiAnswer?> AnswerAsync(ApiCall call) => call.Request.Method switch
    {
        "PUT" => await ObjectEndpoints.WriteAsync(call),
        "PATCH" => await Patcher.PatchAsync(call),
        _ => await Reads.AnswerAsync(call),
    };
}
