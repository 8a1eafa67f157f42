using System.Text.Json.Nodes;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using k8s.Models;

namespace Gossip.Kubernetes.Webhooks;

/// <summary>
/// Webhooks and policies for derived pods. Nodes create those pods without the API, so both see one pod for each new template, when the
/// workload is written. What webhooks make of it is stored as the template: see <see cref="OriginalTemplate"/>.
/// </summary>
static class TemplateAdmission
{
    /// <summary>The submission with the template that its pods are to have; the same one if that is the template as written.</summary>
    /// <param name="held">Null for a new workload.</param>
    /// <exception cref="RequestRejected"/>
    public static async Task<Submission> AdmitAsync(
        Submission submission, ObjectView? held, ClusterAccess node, ClusterIndex cluster, CancellationToken ct)
    {
        var kind = submission.Kind;
        if (submission.OfStatus || kind.PodOf(submission.Root) is not { Prefix.Length: > 0, Template: var sent }) return submission;
        var pod = new AdmissionRequest(cluster, Operation.Create, PodKind.Instance, PodKind.Instance.Name(submission.Name.Namespace, ""))
        {
            Deadline = submission.Deadline,
        };
        var stored = held is null ? null : kind.PodOf(ManifestMapper.ToJson(held))?.Template;
        var original = OriginalTemplate.Of(stored);
        if (original is null && !OriginalTemplate.IsIn(sent) && !node.Admission.Intercepts(pod)) return submission;

        var root = (JsonObject)submission.Root.DeepClone();
        kind.TakeOutShown(root, cluster);
        var place = kind.PodOf(root)!.Value.Template;
        var written = OriginalTemplate.Without(place);
        var template = stored is not null && JsonNode.DeepEquals(AsShown(written), AsShown(original ?? stored))
            ? original is null ? written : (JsonObject)stored.DeepClone()
            : await ReviewAsync(pod with { Object = PodOf(written, submission, held), DryRun = submission.DryRun }, written, node, ct);
        if (template == written && !OriginalTemplate.IsIn(sent)) return submission;
        place.Parent!["template"] = template;
        return submission.With(root);
    }

    static async Task<JsonObject> ReviewAsync(AdmissionRequest request, JsonObject written, ClusterAccess node, CancellationToken ct)
    {
        var pod = (await node.Admission.ReviewAsync(request, ct))!;
        if (pod == request.Object) return written;
        Defaults.KeepAccountUnnamed(pod["spec"], written["spec"]);
        var metadata = new JsonObject();
        foreach (var field in (ReadOnlySpan<string>)["labels", "annotations"])
            if (pod.Below("metadata", field) is JsonObject pairs) metadata[field] = pairs.DeepClone();
        // In one spelling, so that a rollback comes to the same bytes, and so to the revision that it goes back to.
        var original = Defaults.Without(AsShown(written), typeof(V1PodTemplateSpec));
        return OriginalTemplate.Add(new JsonObject { ["metadata"] = metadata, ["spec"] = pod["spec"]?.DeepClone() }, original);
    }

    static JsonObject AsShown(JsonObject template) => Defaults.FillIn((JsonObject)template.DeepClone(), typeof(V1PodTemplateSpec));

    /// <summary>As a controller would create it: without a name, and with its owner.</summary>
    static JsonObject PodOf(JsonObject template, Submission workload, ObjectView? held)
    {
        var pod = (JsonObject)template.DeepClone();
        (pod["apiVersion"], pod["kind"]) = (PodKind.Instance.ApiVersion, PodKind.Instance.Kind);
        var metadata = pod["metadata"] ??= new JsonObject();
        metadata.AsObject().Remove("name");
        (metadata["generateName"], metadata["namespace"]) = ($"{workload.Name.Name}-", workload.Name.Namespace);
        metadata["ownerReferences"] = new JsonArray(ShownObject.OwnerReference(
            workload.Kind.ApiVersion, workload.Kind.Kind, workload.Name.Name, held?.ShownUid ?? Guid.Empty.ToString()));
        return PodKind.Instance.AsShown(pod);
    }
}
