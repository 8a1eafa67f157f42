using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Models;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>The templates of a workload as Kubernetes' clients look for them.</summary>
static class Revisions
{
    /// <summary>On a Deployment and its ReplicaSets: the number of the revision.</summary>
    public const string Annotation = "deployment.kubernetes.io/revision";

    /// <summary>On a ReplicaSet: how many pods the Deployment wants.</summary>
    public const string DesiredAnnotation = "deployment.kubernetes.io/desired-replicas";
    public const string CauseAnnotation = "kubernetes.io/change-cause";
    public const string LastApplied = "kubectl.kubernetes.io/last-applied-configuration";

    /// <summary>On pods and ReplicaSets: which of a Deployment's templates they are of.</summary>
    public const string HashLabel = Core.Kinds.DeploymentKind.HashLabel;

    /// <summary>As in the names of pods: the first half of the template's hash.</summary>
    public static string HashOf(ulong template) => Core.Kinds.WorkloadKind.RevisionOf(template);

    /// <summary>Of what is shown for a template: a ReplicaSet or a ControllerRevision.</summary>
    public static string NameOf(ObjectName workload, ulong template) => $"{workload.Name}-{HashOf(template)}";

    public static string UidOf(Uid workload, ulong template) =>
        StableHash.GuidText(StableHash.Mix(workload.Birth.Writer.Value, workload.Birth.Seq), template);

    /// <summary>What the user said of the change to it; of the present template the workload says it itself.</summary>
    public static string CauseOf(ObjectView workload, RevisionView revision) => revision.Number != NumberOf(workload)
        ? revision.Cause
        : ManifestMapper.ToJson(workload).Below("metadata", "annotations", CauseAnnotation).AsText();

    public static string CreationTimeOf(ObjectView workload, RevisionView revision) =>
        ShownTime.Of(Math.Max(workload.CreatedAt.UnixMilliseconds, revision.CreatedAt.UnixMilliseconds));

    /// <summary>All that there are: only the present one where the template never changed.</summary>
    public static IReadOnlyList<RevisionView> Of(ObjectView workload, ClusterIndex cluster) =>
        workload.Revisions is { IsEmpty: false } kept ? kept
            : cluster.TemplateHash(workload.Uid) is { } hash && workload[Fields.Template] is { } json
            ? [new RevisionView(1, hash, json, "")]
            : [];

    /// <summary>The number of the present template's.</summary>
    public static uint NumberOf(ObjectView workload) => workload.Revisions.IsEmpty ? 1 : workload.Revisions[^1].Number;

    /// <summary>A Deployment's numbers continue after those of the ReplicaSets that it adopted.</summary>
    public static string Shown(ObjectView deployment, uint number) => ShownObject.Text((deployment.Adopted?.LastRevision ?? 0) + number);

    /// <summary>Replaces a document's template by a kept one that says the same; whether that changed it.</summary>
    public static bool RestoreKnown(JsonObject root, ServedKind kind, ClusterIndex cluster)
    {
        var name = kind.Name(root.Below("metadata", "namespace").AsText(), root.Below("metadata", "name").AsText());
        if (cluster.Find(name) is not { } held || root["spec"] is not JsonObject spec) return false;
        if (SameAs(spec["template"], held) is not { } same || JsonNode.DeepEquals(same, spec["template"])) return false;
        spec["template"] = same;
        return true;
    }

    /// <summary>
    /// It has been ready for as long as its workload asks for. Once the rollout is whole it was, by the clock of its keeper, which this
    /// node's need not agree with.
    /// </summary>
    public static bool IsAvailable(PodView pod, ObjectView workload, WallTime now)
    {
        if (!pod.Ready) return false;
        if (workload["spec.minReadySeconds"] is not { } json) return true;
        if (pod.OwnerUid != workload.Uid && workload.Name.Kind == DeploymentKind.Instance.Kind) return true; // of an adopted ReplicaSet
        if (workload.Rollout is { IsWhole: true } whole && whole.Target == pod.Id.Template) return true;
        return JsonNode.Parse(json.Span).AsInteger() is not { } seconds
            || now.UnixMilliseconds - pod.Standing!.Status.ReadySince.UnixMilliseconds >= 1000 * seconds;
    }

    /// <summary>
    /// kubectl reads a template into types before it sends it back, and writes what it means in other words: <c>0.5</c> cpu as
    /// <c>500m</c>, empty resources where there were none. Taken for another template it would replace pods that are as wished.
    /// </summary>
    /// <returns>The template among those kept that says the same; null when there is none.</returns>
    public static JsonNode? SameAs(JsonNode? template, ObjectView workload)
    {
        if (template is null || Typed(template) is not { } typed) return null;
        foreach (var kept in workload.Revisions.Select(revision => revision.Json).Prepend(workload[Fields.Template] ?? default))
            if (!kept.IsEmpty && JsonNode.Parse(kept.Span) is { } known && Typed(known) is { } other && JsonNode.DeepEquals(typed, other))
                return known;
        return null;
    }

    static JsonNode? Typed(JsonNode template)
    {
        try
        {
            var model = typeof(V1PodTemplateSpec);
            return TypedForm.Of(template, model) is JsonObject typed ? Defaults.Without(typed, model) : null;
        }
        catch (Exception unreadable) when (unreadable is FormatException or ArgumentException)
        {
            return null;
        }
    }
}
