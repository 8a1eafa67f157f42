using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.View;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>
/// The pods that clients see: each run of each slot. In a StatefulSet or DaemonSet the next run cannot start before the last has ended,
/// so it is hidden until then, and the ending one keeps its name.
/// </summary>
static class PodInstances
{
    /// <summary>Each name once, without remembering all of them: pods of one name are neighbours.</summary>
    public static IEnumerable<PodView> Of(IEnumerable<PodView> pods, ClusterIndex cluster)
    {
        PodView? last = null;
        foreach (var pod in pods)
        {
            if (last?.Name == pod.Name && last.Namespace == pod.Namespace) continue;
            last = pod;
            var awaited = AwaitedBy(pod, cluster);
            if (awaited is not null) yield return SharesName(awaited, pod) ? awaited with { Name = pod.Name } : awaited;
            else if (!IsUncreated(pod) && !IsAwaited(pod, cluster) && !AwaitsItsTurn(pod, cluster)) yield return pod;
            if (pod.Others.IsEmpty) continue;
            foreach (var other in pod.OtherPods)
                if (other.Uid != awaited?.Uid) yield return other;
        }
    }

    public static PodView? Find(ObjectName name, ClusterIndex cluster)
    {
        var pods = cluster.View.PodIndex;
        var slots = pods.RunsNamed(name.Namespace, name.Name).Select(run => pods.Find(run.Id) ?? run);
        return Of(pods.Named(name.Namespace, DerivedName.OwnerOf(name)).Concat(slots), cluster)
            .FirstOrDefault(pod => pod.Name == name.Name);
    }

    /// <summary>The names that may show something else when a pod has changed.</summary>
    public static IEnumerable<string> NamesOf(PodView pod, ClusterIndex cluster)
    {
        var names = pod.Others.Select(run => run.Name).Prepend(pod.Name);
        if (pod.Deleting && IsDaemon(pod)) return names.Concat(OthersOnItsNode(pod, cluster).Select(other => other.Name));
        return IsOfSet(pod)
            ? names.Concat([OwnName(pod), NameAt(pod, 1)]).Concat(PredecessorsOf(pod, cluster).Select(other => other.Name))
            : names;
    }

    /// <summary>Kubernetes would not have created the pod yet, so it is hidden.</summary>
    public static bool AwaitsItsTurn(PodView pod, ClusterIndex cluster) =>
        IsDaemon(pod) ? AwaitsOldDaemon(pod, cluster) : IsOfSet(pod) && AwaitsLowerOrdinal(pod, cluster);

    /// <summary>Kubernetes would have rejected its creation. A bare pod is stored all the same, so it stays visible.</summary>
    static bool IsUncreated(PodView pod) => pod.IsForbidden && !Core.Kinds.PodKind.IsOf(pod.Owner);

    static bool IsUnstarted(PodView pod) => pod.Phase == PodPhase.Pending
        && (pod.Standing is { Status.Containers: var containers }
            ? containers.IsDefaultOrEmpty || containers.All(container => container.Reason == PodReasons.WaitingForHandover)
            : pod.Admissions.IsEmpty);

    static bool AwaitsOldDaemon(PodView pod, ClusterIndex cluster) =>
        IsUnstarted(pod) && OthersOnItsNode(pod, cluster).Any(old => old is { Deleting: true, HasEnded: false });

    static IEnumerable<PodView> OthersOnItsNode(PodView daemon, ClusterIndex cluster) =>
        cluster.View.PodIndex.OfOwner(daemon.OwnerUid).Where(other => other.Id.Key == daemon.Id.Key && other.Id != daemon.Id);

    /// <summary>With <c>OrderedReady</c>, a pod waits until the one below it is ready.</summary>
    static bool AwaitsLowerOrdinal(PodView pod, ClusterIndex cluster) =>
        pod.Id.Ordinal > 0 && IsUnstarted(pod)
        && cluster.Object(pod.OwnerUid) is { } set
        && Core.Kinds.ObjectKinds.WorkloadOf(set.Name)!.StartsInOrder(path => set[path] ?? default)
        && cluster.View.PodIndex.Named(pod.Namespace, NameAt(pod, -1)).Any(below => !below.Ready);

    static string NameAt(PodView pod, int offset) => PodName.Of(pod.Owner, pod.Id with { Key = pod.Id.Ordinal + offset }).ToString();

    static bool SharesName(PodView ending, PodView next) => next.Name == next.SlotName && ending.Standing!.Identity.Tag == 0;

    /// <summary>A preempted run also keeps a shared name while the next has no node, so a watch sees one pod go and one come.</summary>
    static PodView? AwaitedBy(PodView pod, ClusterIndex cluster) =>
        pod is not { Deleting: false, Phase: PodPhase.Pending } ? null
        : IsOfSet(pod) ? EndingOf(pod, cluster).Concat(PredecessorsOf(pod, cluster)).FirstOrDefault()
        : IsDaemon(pod) ? EndingOf(pod, cluster).FirstOrDefault()
        : pod is { Standing: null, Admissions.IsEmpty: false } && pod.Name == pod.SlotName
            ? EndingOf(pod, cluster).FirstOrDefault(ending => ending.Standing!.Status.Reason == PodReasons.Preempted)
            : null;

    static bool IsAwaited(PodView pod, ClusterIndex cluster) => pod.Deleting && IsOfSet(pod) && HasSuccessor(pod, cluster);

    static bool HasSuccessor(PodView pod, ClusterIndex cluster) =>
        cluster.View.PodIndex.Named(pod.Namespace, OwnName(pod)).Any(next => AwaitedBy(next, cluster)?.Uid == pod.Uid);

    /// <summary>Of an earlier template, or of an earlier set of the same name.</summary>
    static IEnumerable<PodView> PredecessorsOf(PodView pod, ClusterIndex cluster) =>
        cluster.View.PodIndex.StartingWith(pod.Namespace, pod.Name + PodName.EndingMark)
            .Where(other => other.Deleting && other.Owner == pod.Owner && other.Id.Key == pod.Id.Key);

    /// <summary>Earlier instances of the same slot that still have their grace period.</summary>
    static IEnumerable<PodView> EndingOf(PodView pod, ClusterIndex cluster) => pod.OtherPods.Where(other =>
        other.Deleting && !(other.Run.Epoch >= pod.Standing?.Run.Epoch) && cluster.Node(other.Standing!.Node) is { Member.IsLive: true });

    static bool IsOfSet(PodView pod) => pod.Owner.Kind == Core.Kinds.StatefulSetKind.Kind;

    static bool IsDaemon(PodView pod) => pod.Owner.Kind == Core.Kinds.DaemonSetKind.Kind;

    static string OwnName(PodView pod) => PodName.Of(pod.Owner, pod.Id).ToString();
}
