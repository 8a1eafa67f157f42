using System.Text.Json.Nodes;
using Gossip.Core.Templates;
using Gossip.Kubernetes.Bounds;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using WorkloadSpec = Gossip.Core.Kinds.WorkloadSpec;

namespace Gossip.Kubernetes.Webhooks;

/// <summary>
/// Writes into an <see cref="AdmissionView"/> what Kubernetes' default admission plugins and its registry would have written into the
/// object. Gossip derives those values when it needs them. Lists are only appended to.
/// </summary>
static class BuiltInAdmission
{
    const int DefaultTolerationSeconds = 300;

    /// <param name="view">The request's new object, or its old one.</param>
    public static void Apply(JsonObject view, AdmissionRequest request)
    {
        var (kind, cluster) = (request.Kind, request.Cluster);
        if (view["metadata"] is not JsonObject metadata) return;
        var isNew = request.Operation == Operation.Create;
        if (isNew) CompleteNew(view, request);
        if (request.OldObject.Below("metadata", "resourceVersion") is { } version) metadata["resourceVersion"] ??= version.DeepClone();
        switch (kind)
        {
            case PodKind when view["spec"] is JsonObject spec:
                AddAccount(spec, request.Name.Namespace, cluster);
                AddTolerations(spec);
                AddPriority(spec, request.OldObject.Below("spec", "priority"), cluster);
                break;
            case PersistentVolumeClaimKind claims when view["spec"] is JsonObject spec:
                var given = request.OldObject is { } old
                    ? old.Below("spec", "storageClassName")?.AsText()
                    : claims.ClassOf(view, request.Name, cluster);
                if (given is not null) spec["storageClassName"] ??= given;
                AddFinalizer(metadata, "kubernetes.io/pvc-protection");
                break;
            case PersistentVolumeKind:
                AddFinalizer(metadata, "kubernetes.io/pv-protection");
                break;
            case NamespaceKind when request.Name.Name.Length > 0:
                (metadata["labels"] ??= new JsonObject())[PodSetReader.NameOfNamespace] = request.Name.Name;
                if (request is { Subresource: "", OldObject: { } before }) view["spec"] = before["spec"]?.DeepClone();
                break;
            case JobKind when isNew:
                // The default for its labels is its template's, before the generated ones are added to that.
                var written = JobLabels.Remove((JsonObject)view.DeepClone());
                metadata.Remove("labels");
                if ((written.Below("metadata", "labels") ?? written.Below("spec", "template", "metadata", "labels")) is { } own)
                    metadata["labels"] = own.DeepClone();
                break;
            case JobKind:
                kind.AddDerived(view);
                break;
            case ReplicationControllerKind when view.Below("spec", "template", "metadata", "labels") is { } labels:
                metadata["labels"] ??= labels.DeepClone();
                break;
        }
    }

    /// <summary>What a new object gets between mutation and validation.</summary>
    public static void PrepareForCreate(JsonObject view, ServedKind kind)
    {
        if (kind is NamespaceKind) NamespaceKind.Complete(view, deleting: false);
        if (kind is PersistentVolumeClaimKind) view.Remove("status");
        if (kind is not PodKind) return;
        var status = view["status"] = new JsonObject { ["phase"] = "Pending" };
        if (WorkloadSpec.ReadTemplate(kind.Kind, ManifestMapper.ToFields(view, kind))?.Template is { } pod)
            status["qosClass"] = PodStatus.Quality(pod);
    }

    static void CompleteNew(JsonObject view, AdmissionRequest request)
    {
        var kind = request.Kind;
        kind.CompleteNew(view, request.Cluster);
        NamespaceBounds.Complete(view, null, kind, request.Name.Namespace, request.Cluster);
        if (kind is NamespaceKind or PersistentVolumeKind or PersistentVolumeClaimKind)
            view["status"] ??= new JsonObject { ["phase"] = kind is NamespaceKind ? "Active" : "Pending" };
    }

    static void AddAccount(JsonObject spec, string @namespace, ClusterIndex cluster)
    {
        TokenVolume.Admit(spec, @namespace, cluster);
        var account = cluster.Find(ServiceAccountKind.Instance.Name(@namespace, spec["serviceAccountName"].AsText()));
        if (account?["imagePullSecrets"] is { IsEmpty: false } secrets && JsonNode.Parse(secrets.Span) is JsonArray { Count: > 0 } names)
            spec["imagePullSecrets"] ??= names;
    }

    static void AddTolerations(JsonObject spec)
    {
        if (spec["tolerations"] is not JsonArray tolerations) spec["tolerations"] = tolerations = [];
        foreach (var key in (string[])["node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"])
        {
            var isTolerated = tolerations.Where(one => one.Below("effect").AsText() is "" or "NoExecute")
                .Select(one => one.Below("key").AsText()).Any(tolerated => tolerated.Length == 0 || tolerated == key);
            if (isTolerated) continue;
            tolerations.Add((JsonNode)new JsonObject
            {
                ["key"] = key,
                ["operator"] = "Exists",
                ["effect"] = "NoExecute",
                ["tolerationSeconds"] = DefaultTolerationSeconds,
            });
        }
    }

    /// <summary>A priority that the client wrote has no effect, so a policy must not see it.</summary>
    /// <param name="present">Of a pod that exists.</param>
    static void AddPriority(JsonObject spec, JsonNode? present, ClusterIndex cluster)
    {
        var classes = PriorityClassKind.Instance;
        var found = spec["priorityClassName"].AsText() is { Length: > 0 } name
            ? classes.Find(classes.Name("", name), cluster)?.Render()
            : classes.List(cluster).Select(one => one.Render()).Where(one => one["globalDefault"]?.ToJsonString() == "true")
                .MinBy(one => one["value"].AsInteger() ?? 0);
        if (found is not null) spec["priorityClassName"] = found.Below("metadata", "name").AsText();
        spec["priority"] = (present ?? found?["value"])?.DeepClone() ?? 0;
        spec["preemptionPolicy"] ??= found?["preemptionPolicy"]?.DeepClone() ?? PriorityClassKind.DefaultPolicy;
    }

    /// <summary>An object that is being deleted has stored it, or is done with it.</summary>
    static void AddFinalizer(JsonObject metadata, string name)
    {
        if (metadata["deletionTimestamp"] is not null) return;
        if (metadata["finalizers"] is not JsonArray finalizers) metadata["finalizers"] = finalizers = [];
        if (!finalizers.Any(one => one.AsText() == name)) finalizers.Add((JsonNode)name);
    }
}
