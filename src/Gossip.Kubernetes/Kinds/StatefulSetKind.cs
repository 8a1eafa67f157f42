using System.Text.Json.Nodes;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>StatefulSets: pods with names and volumes that stay theirs.</summary>
sealed class StatefulSetKind : WorkloadKind
{
    public static readonly StatefulSetKind Instance = new()
    {
        Kind = "StatefulSet",
        Plural = "statefulsets",
        Singular = "statefulset",
        ShortName = "sts",
        Group = "apps",
        Model = typeof(V1StatefulSet),
    };

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        new("Ready", (shown, _) => $"{StatusOf(shown, "readyReplicas")}/{Wanted(shown)}"),
        Column.OfAge,
        new("Containers", (shown, _) => OfContainers(shown, "name"), Wide: true),
        new("Images", (shown, _) => OfContainers(shown, "image"), Wide: true),
    ];

    protected override bool IsRolledOut => true;

    public override JsonObject Normalize(JsonObject root) => NormalForms.OfStatefulSet(root);

    public override PodPart? PodOf(JsonObject root) => base.PodOf(Normalize(root));

    public override void Label(JsonObject metadata, PodView pod)
    {
        if (metadata["labels"] is not JsonObject labels) metadata["labels"] = labels = [];
        labels["statefulset.kubernetes.io/pod-name"] = pod.Name;
        labels["apps.kubernetes.io/pod-index"] = pod.Id.Key.ToString();
        labels["controller-revision-hash"] = NameOf(pod.Owner.Name, pod.Id.Template);
    }

    protected override void Complete(JsonObject status, ObjectView held, PodView[] pods, int wanted, ClusterIndex cluster)
    {
        var template = cluster.TemplateHash(held.Uid) ?? 0;
        var updated = pods.Count(pod => pod.Id.Template == template);
        var old = pods.FirstOrDefault(pod => pod.Id.Template != template)?.Id.Template ?? template;
        status["replicas"] = cluster.PodsOf(held.Uid).Count(pod => !pod.IsForbidden); // a terminating pod still has its ordinal
        status["collisionCount"] = 0;
        status["updatedReplicas"] = updated;
        status["currentReplicas"] = pods.Count(pod => pod.Id.Template == old);
        status["updateRevision"] = NameOf(held.Name.Name, template);
        status["currentRevision"] = NameOf(held.Name.Name, old);
    }

    static string NameOf(string workload, ulong template) => $"{workload}-{Revisions.HashOf(template)}";
}
