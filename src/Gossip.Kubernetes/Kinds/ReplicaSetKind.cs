using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>
/// ReplicaSets: those that users made, and one for each template that a Deployment keeps, for clients look there for its history.
/// </summary>
sealed class ReplicaSetKind : WorkloadKind
{
    public static readonly ReplicaSetKind Instance = new()
    {
        Kind = "ReplicaSet",
        Plural = "replicasets",
        Singular = "replicaset",
        ShortName = "rs",
        Group = "apps",
        Model = typeof(V1ReplicaSet),
    };

    public override IReadOnlyList<SelectableField> SelectableFields { get; } = ["status.replicas"];

    public override IReadOnlyList<Column> Columns => SetColumns;

    protected override bool AdoptsPods => true;

    public override bool TakeOutShown(JsonObject root, ClusterIndex cluster) => OwnerReferences.TakeOut(
        root, cluster.Find(Name(root.Below("metadata", "namespace").AsText(), root.Below("metadata", "name").AsText()))?.Adopter);

    protected override IEnumerable<Entry> ListWith(ClusterIndex cluster, IEnumerable<Entry> stored) =>
        stored.Concat(cluster.ObjectsOf(DeploymentKind.Instance.Kind).SelectMany(held => RevisionsOf(held, cluster)))
            .Concat(OrphanedReplicaSets.All(cluster));

    public override IEnumerable<Entry> Candidates(ClusterIndex cluster, Choice choice)
    {
        var revisions = Selections.Deployments(cluster.View.ObjectIndex, choice.Namespace, choice.Labels)
            .SelectMany(held => RevisionsOf(held, cluster));
        var orphaned = OrphanedReplicaSets.All(cluster).Select(entry => Find(entry.Name, cluster) ?? entry);
        return Unshadowed(Labelled(cluster, choice).Concat(revisions).Concat(orphaned), cluster, choice);
    }

    /// <summary>The same list, where a revision has only its owner, age and numbers of pods. Its template is costly to render.</summary>
    public IEnumerable<Entry> ListCounts(ClusterIndex cluster) => Stored(cluster).Concat(
        from deployment in cluster.ObjectsOf(DeploymentKind.Instance.Kind)
        from revision in Revisions.Of(deployment, cluster)
        select new Entry(
            Name(deployment.Name.Namespace, Revisions.NameOf(deployment.Name, revision.Template)),
            () => Counts(deployment, revision, cluster)));

    public override Entry? Find(ObjectName name, ClusterIndex cluster) => base.Find(name, cluster)
        ?? RevisionsOf(cluster.Find(DeploymentKind.Instance.Name(name.Namespace, DerivedName.OwnerOf(name))), cluster)
            .Where(entry => entry.Name == name).Cast<Entry?>().FirstOrDefault()
        ?? OrphanedReplicaSets.Find(name, cluster);

    public override IEnumerable<ObjectName>? Changed(ClusterChange change) => base.Changed(change)!.Concat(
        from deployment in DeploymentKind.Instance.Changed(change)!.Distinct()
        from cluster in (ClusterIndex[])[change.Before, change.After]
        from entry in RevisionsOf(cluster.Find(deployment), cluster)
        select entry.Name).Concat(change.Pods.Select(OrphanedReplicaSets.NameOf).OfType<ObjectName>());

    IEnumerable<Entry> RevisionsOf(ObjectView? deployment, ClusterIndex cluster) =>
        deployment is null || deployment.Deleting && OrphanedReplicaSets.Among(cluster.View.PodIndex.OfOwner(deployment.Uid)).Any()
        ? []
        : Revisions.Of(deployment, cluster).Select(revision => new Entry(
            Name(deployment.Name.Namespace, Revisions.NameOf(deployment.Name, revision.Template)),
            () => Show(deployment, revision, cluster)));

    public override string WhyNotWritten(string name, JsonObject shown) => shown.Below("metadata", "ownerReferences") is null
        ? $"replicaset {name} was left by a deleted Deployment: create that again to change or scale its pods, or delete the replicaset"
        : $"replicaset {name} is a revision of a Deployment, which manages its pods: change or scale that, or roll back to this revision "
            + "with `kubectl rollout undo`";

    protected override void Complete(JsonObject status, ObjectView held, Replicas replicas, int wanted, ClusterIndex cluster)
    {
        status["fullyLabeledReplicas"] = replicas.Count;
        AddReplicaFailure(status, ForbiddenOf(held, cluster));
    }

    /// <summary>What a pod of a Deployment names as its owner.</summary>
    public JsonObject RevisionOf(PodView pod) =>
        ShownObject.OwnerReference(
            ApiVersion, Kind, Revisions.NameOf(pod.Owner, pod.Id.Template), Revisions.UidOf(pod.OwnerUid, pod.Id.Template));

    static PodView[] DesiredOf(ObjectView deployment, RevisionView revision, ClusterIndex cluster) =>
        [.. cluster.PodsOf(deployment.Uid).Where(pod => !pod.Deleting && pod.Id.IsLike(new(deployment.Uid, 0, revision.Template)))];

    static JsonObject Counts(ObjectView deployment, RevisionView revision, ClusterIndex cluster)
    {
        var desired = DesiredOf(deployment, revision, cluster);
        var owner = ShownObject.OwnerReference(deployment.ApiVersion, deployment.Name.Kind, deployment.Name.Name, "");
        return new JsonObject
        {
            ["metadata"] = new JsonObject
            {
                ["creationTimestamp"] = Revisions.CreationTimeOf(deployment, revision), ["ownerReferences"] = new JsonArray(owner),
            },
            ["spec"] = new JsonObject { ["replicas"] = desired.Length },
            ["status"] = new JsonObject
            {
                ["replicas"] = desired.Count(pod => !pod.IsForbidden), ["readyReplicas"] = desired.Count(pod => pod.Ready),
            },
        };
    }

    JsonObject Show(ObjectView deployment, RevisionView revision, ClusterIndex cluster)
    {
        var desired = DesiredOf(deployment, revision, cluster);
        var pods = Array.FindAll(desired, pod => !pod.IsForbidden);
        var root = ShownObject.Of(
            this, Name(deployment.Name.Namespace, Revisions.NameOf(deployment.Name, revision.Template)),
            Revisions.UidOf(deployment.Uid, revision.Template), deployment.Version);
        var metadata = (JsonObject)root["metadata"]!;
        var sent = ManifestMapper.ToJson(deployment);
        var hash = Revisions.HashOf(revision.Template);
        var template = OriginalTemplate.AsWritten(revision.Json);
        if (template["metadata"] is not JsonObject of) template["metadata"] = of = [];
        if (of["labels"] is not JsonObject labels) of["labels"] = labels = [];
        labels[Revisions.HashLabel] = hash;
        metadata["creationTimestamp"] = Revisions.CreationTimeOf(deployment, revision);
        metadata["generation"] = 1;
        metadata["labels"] = labels.DeepClone();
        metadata["annotations"] = AnnotationsOf(deployment, revision, sent);
        metadata["ownerReferences"] = new JsonArray(
            ShownObject.OwnerReference(deployment.ApiVersion, deployment.Name.Kind, deployment.Name.Name, deployment.ShownUid));
        var selector = sent.Below("spec", "selector")?.DeepClone() as JsonObject ?? [];
        if (selector["matchLabels"] is not JsonObject match) selector["matchLabels"] = match = [];
        match[Revisions.HashLabel] = hash;
        root["spec"] = new JsonObject { ["replicas"] = desired.Length, ["selector"] = selector, ["template"] = template };
        root["status"] = new JsonObject
        {
            ["observedGeneration"] = 1,
            ["replicas"] = pods.Length,
            ["fullyLabeledReplicas"] = pods.Length,
            ["readyReplicas"] = pods.Count(pod => pod.Ready),
            ["availableReplicas"] = pods.Count(pod => Revisions.IsAvailable(pod, deployment, cluster.View.At)),
        };
        if (sent.Below("spec", "minReadySeconds") is { } seconds) root["spec"]!["minReadySeconds"] = seconds.DeepClone();
        AddReplicaFailure((JsonObject)root["status"]!, desired);
        // Helm waits for a Deployment's newest ReplicaSet.
        if (deployment.IsAsleep && revision.Template == deployment.TemplateHash)
        {
            root["spec"]!["replicas"] = Wanted(sent);
            SleepCondition.AddTo((JsonObject)root["status"]!, deployment, Wanted(sent), cluster.View);
        }
        return root;
    }

    /// <summary>The Deployment's own too: <c>kubectl rollout undo</c> gives it those of the revision.</summary>
    static JsonObject AnnotationsOf(ObjectView deployment, RevisionView revision, JsonObject sent)
    {
        var annotations = sent.Below("metadata", "annotations")?.DeepClone() as JsonObject ?? [];
        annotations.Remove(Revisions.LastApplied);
        annotations.Remove(Revisions.CauseAnnotation);
        if (Revisions.CauseOf(deployment, revision) is { Length: > 0 } cause) annotations[Revisions.CauseAnnotation] = cause;
        annotations[Revisions.Annotation] = Revisions.Shown(deployment, revision.Number);
        annotations["deployment.kubernetes.io/max-replicas"] = $"{DeploymentKind.BoundsOf(deployment, (int)Wanted(sent)).Max}";
        annotations[Revisions.DesiredAnnotation] = $"{Wanted(sent)}";
        return annotations;
    }
}
