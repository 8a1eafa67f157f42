using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Webhooks;

/// <summary>Admission of creates and updates. A write to <c>scale</c> rewrites its whole object, but webhooks see a Scale.</summary>
static class WriteAdmission
{
    /// <summary>Null if no webhook changed the document.</summary>
    /// <param name="old">Null for a create.</param>
    /// <param name="isNameGenerated">Kubernetes generates a name after mutation, so webhooks must not see it.</param>
    public static async Task<JsonObject?> MutateAsync(
        AdmissionRequest request, JsonObject root, JsonObject? old, bool isNameGenerated, ClusterAccess node, CancellationToken ct)
    {
        var shown = request.Kind.AsShown(root);
        if (old is not null) KeepServerFields(shown, old, request);
        var name = request.Name.Name;
        if (isNameGenerated)
        {
            shown = (JsonObject)shown.DeepClone();
            (shown["metadata"] as JsonObject)?.Remove("name");
            request = request with { Name = request.Name with { Name = "" } };
        }
        request = WithObjects(request, shown, old);
        var mutated = (await node.Admission.MutateAsync(request, ct))!;
        if (mutated == request.Object) return null;
        // What was derived from the generated name stays right, unless a webhook asks for another.
        var hasSamePrefix = JsonNode.DeepEquals(mutated.Below("metadata", "generateName"), root.Below("metadata", "generateName"));
        if (isNameGenerated && hasSamePrefix && mutated["metadata"] is JsonObject metadata) metadata["name"] ??= name;
        if (request.Kind is PodKind) Defaults.KeepAccountUnnamed(mutated["spec"], root["spec"]);
        if (!IsScale(request)) return mutated;
        var (scaled, refused) = Scales.Scaled(root, mutated, request.Kind.Scale!.Replicas, isPatch: true);
        return scaled ?? throw new RequestRejected(refused!);
    }

    /// <param name="result">Makes the object as it would be stored, if a rule, a policy or a webhook needs it.</param>
    /// <param name="old">Null for a create.</param>
    public static async Task ValidateAsync(
        Submission submission, Func<JsonObject> result, JsonObject? old, ClusterAccess node, ClusterIndex cluster, CancellationToken ct)
    {
        await ExpressionChecks.CheckAsync(submission, result, old, node, cluster, ct);
        var request = new AdmissionRequest(
            cluster, old is null ? Operation.Create : Operation.Update, submission.Kind, submission.Name, submission.Manager.Subresource)
        {
            Deadline = submission.Deadline,
        };
        if (node.Admission.Intercepts(request))
            await node.Admission.ValidateAsync(WithObjects(request, result(), old) with { DryRun = submission.DryRun }, ct);
        await CascadeAdmission.ReviewWriteAsync(node, submission, result, old, cluster, ct);
    }

    /// <summary>Webhooks compare the two objects, so what an update cannot change is the same in both.</summary>
    static void KeepServerFields(JsonObject shown, JsonObject old, AdmissionRequest request)
    {
        foreach (var field in (ReadOnlySpan<string>)["uid", "creationTimestamp", "generation", "deletionTimestamp"])
            if (old.Below("metadata", field) is { } value) shown["metadata"]![field] ??= value.DeepClone();
        if (request is { Subresource: "", Kind.StatusIs: not StatusRole.PartOfDocument } && old[ManifestMapper.Status] is { } status)
            shown[ManifestMapper.Status] = status.DeepClone();
    }

    static AdmissionRequest WithObjects(AdmissionRequest request, JsonObject root, JsonObject? old) => IsScale(request)
        ? request with { Object = Scales.Of(root, request.Kind), OldObject = Scales.Of(old!, request.Kind) }
        : request with { Object = root, OldObject = old };

    static bool IsScale(AdmissionRequest request) => request.Subresource == Scales.Subresource.Name;
}
