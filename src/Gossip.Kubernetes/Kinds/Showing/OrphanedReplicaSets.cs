using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Owners;
using Gossip.Core.View;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>The ReplicaSets that a Deployment leaves when it is deleted with orphaning. Each is made from its pods.</summary>
static class OrphanedReplicaSets
{
    static readonly DerivedIndex<PodView, PodView> Orphans = PodIndex.Subset(pod => NameOf(pod) is not null);

    public static IEnumerable<Entry> All(ClusterIndex cluster) => Among(cluster.View.PodIndex.Get(Orphans));

    /// <summary>Null for a pod of no such ReplicaSet.</summary>
    public static ObjectName? NameOf(PodView pod) => pod is { Deleting: false, Ownership.Control: PodControl.ReplicaSet }
        ? ReplicaSetKind.Instance.Name(pod.Namespace, Revisions.NameOf(pod.Owner, pod.Id.Template))
        : null;

    public static IEnumerable<Entry> Among(IEnumerable<PodView> pods) =>
        pods.Where(pod => NameOf(pod) is not null).GroupBy(pod => NameOf(pod)!.Value)
            .Select(set => new Entry(set.Key, () => Show(set.Key, [.. set])));

    public static Entry? Find(ObjectName name, ClusterIndex cluster) =>
        Among(cluster.View.PodIndex.StartingWith(name.Namespace, name.Name)).Where(set => set.Name == name).Cast<Entry?>().FirstOrDefault();

    static JsonObject Show(ObjectName name, PodView[] pods)
    {
        var first = pods[0];
        var root = ShownObject.Of(ReplicaSetKind.Instance, name, Revisions.UidOf(first.OwnerUid, first.Id.Template), first.Version);
        var metadata = (JsonObject)root["metadata"]!;
        var labels = PodSpecOf.Map(first.InitialLabels);
        var template = OriginalTemplate.AsWritten(first.Ownership!.TemplateJson);
        (template["metadata"] ??= new JsonObject())["labels"] = labels.DeepClone();
        metadata["creationTimestamp"] = ShownTime.Of(pods.Min(pod => pod.CreatedAt.UnixMilliseconds));
        metadata["generation"] = 1;
        metadata["labels"] = labels.DeepClone();
        OwnerReferences.Show(metadata, first.Adopter);
        root["spec"] = new JsonObject
        {
            ["replicas"] = pods.Length,
            ["selector"] = new JsonObject { ["matchLabels"] = labels },
            ["template"] = template,
        };
        var ready = pods.Count(pod => pod.Ready);
        root["status"] = new JsonObject
        {
            ["observedGeneration"] = 1,
            ["replicas"] = pods.Length,
            ["fullyLabeledReplicas"] = pods.Length,
            ["readyReplicas"] = ready,
            ["availableReplicas"] = ready,
        };
        return root;
    }
}
