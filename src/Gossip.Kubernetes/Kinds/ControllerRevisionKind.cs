using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>
/// ControllerRevisions: those that somebody wrote, and one for each template that a DaemonSet or StatefulSet keeps, for clients look there
/// for its history.
/// </summary>
[method: SetsRequiredMembers]
sealed class ControllerRevisionKind() : StoredKind(typeof(V1ControllerRevision))
{
    public static readonly ControllerRevisionKind Instance = new();

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        new("Controller", (one, _) => (one.Below("metadata", "ownerReferences") as JsonArray)?.FirstOrDefault() is { } owner
            ? $"{owner.Below("kind").AsText().ToLowerInvariant()}/{owner.Below("name").AsText()}" : "<none>"),
        new("Revision", (one, _) => Cells.Number(one["revision"]), Type: "integer", Format: "int64"),
        Column.OfAge,
    ];

    static WorkloadKind[] Owners => [DaemonSetKind.Instance, StatefulSetKind.Instance];

    public override Entry? Find(ObjectName name, ClusterIndex cluster) => base.Find(name, cluster)
        ?? RevisionsOf(kind => cluster.View.ObjectIndex.Named(new(kind, name.Namespace, DerivedName.OwnerOf(name))), cluster)
            .Where(entry => entry.Name == name).Cast<Entry?>().FirstOrDefault();

    public override IEnumerable<ObjectName>? Changed(ClusterChange change) => change.Names(Kind).Concat(
        RevisionsOf(change.Objects, change.Before).Concat(RevisionsOf(change.Objects, change.After)).Select(entry => entry.Name));

    protected override IEnumerable<Entry> ListWith(ClusterIndex cluster, IEnumerable<Entry> stored) =>
        stored.Concat(RevisionsOf(cluster.ObjectsOf, cluster));

    IEnumerable<Entry> RevisionsOf(Func<string, IEnumerable<ObjectView>> workloadsOfKind, ClusterIndex cluster) =>
        from kind in Owners
        from workload in workloadsOfKind(kind.Kind)
        where !workload.NameConflict
        from revision in Revisions.Of(workload, cluster)
        select new Entry(
            Name(workload.Name.Namespace, Revisions.NameOf(workload.Name, revision.Template)), () => Show(kind, workload, revision))
        {
            Stamp = StableHash.Mix(ShownObject.StampOf(workload), revision.Template),
        };

    public override string WhyNotWritten(string name, JsonObject shown) =>
        $"controllerrevision {name} is managed by its workload: roll back to it with `kubectl rollout undo`";

    JsonObject Show(WorkloadKind kind, ObjectView workload, RevisionView revision)
    {
        var root = ShownObject.Of(
            this, Name(workload.Name.Namespace, Revisions.NameOf(workload.Name, revision.Template)),
            Revisions.UidOf(workload.Uid, revision.Template), workload.Version);
        var metadata = (JsonObject)root["metadata"]!;
        var template = OriginalTemplate.AsWritten(revision.Json);
        var labels = template.Below("metadata", "labels")?.DeepClone() as JsonObject ?? [];
        labels["controller-revision-hash"] = Revisions.HashOf(revision.Template);
        metadata["creationTimestamp"] = Revisions.CreationTimeOf(workload, revision);
        metadata["labels"] = labels;
        if (Revisions.CauseOf(workload, revision) is { Length: > 0 } cause)
            metadata["annotations"] = new JsonObject { [Revisions.CauseAnnotation] = cause };
        metadata["ownerReferences"] = new JsonArray(
            ShownObject.OwnerReference(kind.ApiVersion, kind.Kind, workload.Name.Name, workload.ShownUid));
        ClaimTemplateVolumes.RemoveFrom(template, ManifestMapper.ToJson(workload));
        template = AsClientsWrite(template);
        template["$patch"] = "replace"; // going back to it is to send this as a patch
        root["data"] = new JsonObject { ["spec"] = new JsonObject { ["template"] = Sorted(template) } };
        root["revision"] = revision.Number;
        return root;
    }

    /// <summary>Go clients find the current revision by comparing its bytes with their own JSON of the template.</summary>
    static JsonObject AsClientsWrite(JsonObject template)
    {
        Defaults.FillIn(template, typeof(V1PodTemplateSpec));
        (template["metadata"] ??= new JsonObject())["creationTimestamp"] = null;
        foreach (var container in PodResources.ContainersOf(template["spec"])) container["resources"] ??= new JsonObject();
        return template;
    }

    static JsonNode? Sorted(JsonNode? node) => node switch
    {
        JsonObject fields => new JsonObject(fields.OrderBy(field => field.Key, StringComparer.Ordinal)
            .Select(field => KeyValuePair.Create(field.Key, Sorted(field.Value)))),
        JsonArray items => new JsonArray([.. items.Select(Sorted)]),
        _ => node?.DeepClone(),
    };
}
