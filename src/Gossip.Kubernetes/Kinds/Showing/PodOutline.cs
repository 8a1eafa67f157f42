using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>What can be told of an ordinary replica without rendering it: who selects it, and most of its changes.</summary>
sealed record PodOutline(PodView Pod, ClusterIndex Cluster)
{
    static readonly string[] KnownFields = ["metadata.name", "metadata.namespace", "spec.nodeName", "status.phase", "status.podIP"];

    /// <summary>Null for a pod that shows more than its template and its placement, or whose deletion time must be remembered.</summary>
    public static PodOutline? Of(PodView pod, ClusterIndex cluster) =>
        pod is { Deleting: false, Edits: null, Ownership: null, Template.NodeName.Length: 0 }
        && ServedKinds.Of(pod.Owner.Kind) is WorkloadKind
            ? new PodOutline(pod, cluster)
            : null;

    /// <summary>Null if that depends on a field that only the rendering has.</summary>
    public bool? IsSelectedBy(Choice choice)
    {
        var fields = choice.Fields;
        var matches = (choice.Namespace.Length == 0 || choice.Namespace == Pod.Namespace)
            && (choice.Name.Length == 0 || choice.Name == Pod.Name)
            && fields.Allows("metadata.name", Pod.Name) && fields.Allows("metadata.namespace", Pod.Namespace)
            && fields.Allows("spec.nodeName", Pod.NodeName) && fields.Allows("status.phase", Pod.Phase.ToString())
            && fields.Allows("status.podIP", Pod.Ip) && choice.Labels.Matches(Pod.Labels);
        return matches && !fields.UsesOnly(KnownFields) ? null : matches;
    }

    /// <summary>Whether it is the same instance, and certain to be rendered differently. False proves nothing.</summary>
    public bool IsUpdateOf(PodOutline earlier)
    {
        var before = earlier.Pod;
        if (before.Uid != Pod.Uid) return false;
        if (before.NodeName != Pod.NodeName || before.Phase != Pod.Phase || before.Ready != Pod.Ready) return true;
        if (before.CreatedAt.UnixMilliseconds / 1000 != Pod.CreatedAt.UnixMilliseconds / 1000) return true;
        if (before.Standing is { } then && Pod.Standing is { } now) return Differ(then.Status, now.Status);
        return Pod.Phase == PodPhase.Pending && earlier.Cluster.WhyPending(before) != Cluster.WhyPending(Pod);
    }

    /// <summary>Whether it is certain to be rendered as before: at most the notes changed, which are shown as events.</summary>
    public bool LooksLike(PodOutline earlier)
    {
        var before = earlier.Pod;
        var updated = before with
        {
            Version = Pod.Version,
            Standing = Pod.Standing,
            Admissions = Pod.Admissions,
            Summary = Pod.Summary,
            PendingBecause = Pod.PendingBecause,
        };
        return ReferenceEquals(before.Template, Pod.Template) && updated == Pod && HasStatusOf(earlier)
            && ReferenceEquals(earlier.Cluster.Object(Pod.OwnerUid), Cluster.Object(Pod.OwnerUid))
            && TokenVolume.IsShownIn(before, earlier.Cluster) == TokenVolume.IsShownIn(Pod, Cluster);
    }

    bool HasStatusOf(PodOutline earlier) => (earlier.Pod.Standing, Pod.Standing) switch
    {
        ({ } then, { } now) => then.Uid == now.Uid && now.Status.SaysTheSame(then.Status with { Notes = now.Status.Notes })
            && earlier.Cluster.Node(now.Node)?.Member.Address == Cluster.Node(now.Node)?.Member.Address,
        (null, null) => earlier.Pod.PendingBecause.Length > 0 && Pod.PendingBecause.Length > 0
            && earlier.Cluster.WhyPending(earlier.Pod) == Cluster.WhyPending(Pod),
        _ => false,
    };

    static bool Differ(AdmissionStatus one, AdmissionStatus other) =>
        one.Reason != other.Reason || one.Message != other.Message || one.Ip != other.Ip;
}
