using System.Text.Json.Nodes;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Node.Metrics;

namespace Gossip.Kubernetes.Metrics.State;

/// <summary>
/// What the metrics need of a pod that kubectl lists. Each family is a pass over all pods, so the values lie side by side: following
/// the view's references each time would miss the processor's cache at every step.
/// </summary>
/// <param name="Labels">Its namespace, name and uid.</param>
/// <param name="ObjectLabels">Those of its metadata.</param>
readonly record struct PodRow(PodView Pod, byte[] Labels, byte[] ObjectLabels, PodRow.Origin From, PodRow.Host At)
{
    /// <summary>What the pods of one owner and template have in common.</summary>
    public sealed record Origin(byte[] Owner, byte[] Info, byte[] QosClass, PodTemplate Template);

    public sealed record Host(byte[] Node, byte[] Address);

    /// <summary>Null while it has no node.</summary>
    public AdmissionStatus? Status { get; } = Pod.Standing?.Status;

    public PodPhase Phase { get; } = Pod.Phase;
    public bool IsReady { get; } = Pod.Ready;
    public bool HasReason { get; } = Pod.Standing is { Status.Reason.Length: > 0 };

    // Unix milliseconds; 0 for not yet.
    public long CreatedAt { get; } = Pod.CreatedAt.UnixMilliseconds;
    public long StartedAt { get; } = Pod.Standing?.Status.StartedAt.UnixMilliseconds ?? 0;
    public long DeletedAt { get; private init; }

    public static IEnumerable<PodRow> Of(ClusterIndex cluster)
    {
        Dictionary<string, Host> hosts = new(StringComparer.Ordinal);
        PodRow last = default; // pods are sorted by name, so those that share an origin and labels follow each other
        Labels? lastLabels = null;
        foreach (var pod in PodInstances.Of(cluster.View.PodIndex.All, cluster))
        {
            var bare = pod.Owner.Kind == PodKind.Instance.Kind ? cluster.Object(pod.OwnerUid) : null;
            var labels = bare is not null ? ShownObject.LabelsOf(bare) : pod.Edits is null ? pod.InitialLabels : pod.Labels;
            if (!hosts.TryGetValue(pod.NodeName, out var host)) hosts[pod.NodeName] = host = HostOf(pod, cluster);
            yield return last = new PodRow(
                pod, MetricsText.Encode(("namespace", pod.Namespace), ("pod", pod.Name), ("uid", pod.Uid)),
                ReferenceEquals(labels, lastLabels) || labels.Equals(lastLabels) ? last.ObjectLabels : StateLabels.Of(labels),
                last.Pod?.Id.IsLike(pod.Id) == true && !last.Pod.IsReleased && !pod.IsReleased ? last.From : OriginOf(pod, bare), host)
            {
                DeletedAt = !pod.Deleting ? 0
                    : (cluster.Object(pod.OwnerUid)?.Deletion ?? new Deletion(cluster.View.At, pod.Template.TerminationGrace))
                        .Due.UnixMilliseconds,
            };
            lastLabels = labels;
        }
    }

    static Origin OriginOf(PodView pod, ObjectView? bare)
    {
        var owner = OwnerReferences.ControllerOf(pod)
            ?? (bare?[Fields.OwnerReferences] is { } json ? StateLabels.OwnerIn(JsonNode.Parse(json.Span)) : null);
        var info = MetricsText.Encode(
            ("created_by_kind", owner.Below("kind").AsText()), ("created_by_name", owner.Below("name").AsText()),
            ("host_network", pod.Template.HostNetwork ? "true" : "false"), ("priority_class", pod.Template.PriorityClassName));
        var quality = MetricsText.Encode(("qos_class", PodStatus.Quality(pod.Template)));
        return new Origin(StateLabels.OfOwner(owner), info, quality, pod.Template);
    }

    static Host HostOf(PodView pod, ClusterIndex cluster) => new(
        MetricsText.Encode(("node", pod.NodeName)),
        MetricsText.Encode(("host_ip", pod.Standing is { } placed && cluster.Node(placed.Node) is { } node ? NodeKind.IpOf(node) : "")));
}
