using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Node.Metrics;

namespace Gossip.Kubernetes.Metrics.State;

/// <summary>A pod that kubectl lists, with its labels encoded. Rendering 10,000 pods as JSON would take ten times as long.</summary>
/// <param name="Status">Null while it has no node.</param>
/// <param name="Labels">Its namespace, name and uid.</param>
/// <param name="ObjectLabels">Those of its metadata.</param>
sealed record PodRow(PodView Pod, AdmissionStatus? Status, byte[] Labels, byte[] ObjectLabels, PodRow.Origin From, PodRow.Host At)
{
    /// <summary>What the pods of one owner and template have in common.</summary>
    public sealed record Origin(byte[] Owner, byte[] Info, string QosClass);

    public sealed record Host(byte[] Node, byte[] Address);

    /// <summary>In milliseconds; null while nobody deletes it.</summary>
    public long? DeletedAt { get; private init; }

    public static List<PodRow> Of(ClusterIndex cluster)
    {
        Dictionary<(Uid, ulong), Origin> origins = [];
        Dictionary<string, Host> hosts = new(StringComparer.Ordinal);
        Dictionary<Labels, byte[]> encoded = new(ReferenceEqualityComparer.Instance);
        List<PodRow> rows = new(cluster.View.PodIndex.All.Count);
        foreach (var pod in PodInstances.Of(cluster.View.PodIndex.All, cluster))
        {
            var bare = pod.Owner.Kind == PodKind.Instance.Kind ? cluster.Object(pod.OwnerUid) : null;
            var (key, labels) = ((pod.OwnerUid, pod.Id.Template), bare is null ? pod.Labels : ShownObject.LabelsOf(bare));
            if (!origins.TryGetValue(key, out var origin)) origins[key] = origin = OriginOf(pod, bare);
            if (!encoded.TryGetValue(labels, out var own)) encoded[labels] = own = StateLabels.Of(labels);
            if (!hosts.TryGetValue(pod.NodeName, out var host)) hosts[pod.NodeName] = host = HostOf(pod, cluster);
            var names = MetricsText.Encode(("namespace", pod.Namespace), ("pod", pod.Name), ("uid", pod.Uid));
            rows.Add(new PodRow(pod, pod.Standing?.Status, names, own, origin, host)
            {
                DeletedAt = !pod.Deleting ? null
                    : (cluster.Object(pod.OwnerUid)?.Deletion ?? new Deletion(cluster.View.At, pod.Template.TerminationGrace))
                        .Due.UnixMilliseconds,
            });
        }
        return rows;
    }

    static Origin OriginOf(PodView pod, ObjectView? bare)
    {
        var owner = ServedKinds.Of(pod.Owner.Kind) is WorkloadKind workload ? workload.OwnerOf(pod)
            : bare?[Fields.OwnerReferences] is { } json ? StateLabels.OwnerIn(JsonNode.Parse(json.Span))
            : null;
        var info = MetricsText.Encode(
            ("created_by_kind", owner.Below("kind").AsText()), ("created_by_name", owner.Below("name").AsText()),
            ("host_network", pod.Template.HostNetwork ? "true" : "false"), ("priority_class", pod.Template.PriorityClassName));
        return new Origin(StateLabels.OfOwner(owner), info, PodStatus.Quality(pod.Template));
    }

    static Host HostOf(PodView pod, ClusterIndex cluster) => new(
        MetricsText.Encode(("node", pod.NodeName)),
        MetricsText.Encode(("host_ip", pod.Standing is { } placed && cluster.Node(placed.Node) is { } node ? NodeKind.IpOf(node) : "")));
}
