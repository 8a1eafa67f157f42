using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.View;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>
/// The pods that clients see. A workload's pod keeps its name when it is replaced, so an instance that is still ending is listed as
/// <c>NAME-runN</c>. In a StatefulSet or DaemonSet the next one cannot start before that, so the ending one keeps the name.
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
            if (awaited is not null) yield return awaited with { Name = pod.Name };
            else if (!pod.IsForbidden && !IsAwaited(pod, cluster) && !AwaitsItsTurn(pod, cluster)) yield return pod;
            if (pod.Admissions.IsEmpty || pod.Admissions is [var only] && ReferenceEquals(only, pod.Standing)) continue;
            foreach (var ending in EndingOf(pod, cluster).DistinctBy(one => one.Name))
                if (ending.Uid != awaited?.Uid) yield return ending;
        }
    }

    public static PodView? Find(ObjectName name, ClusterIndex cluster)
    {
        var pods = cluster.View.PodIndex;
        return Of(pods.Named(name.Namespace, DerivedName.OwnerOf(name)).Concat(pods.Named(name.Namespace, name.Name)), cluster)
            .FirstOrDefault(pod => pod.Name == name.Name);
    }

    /// <summary>The names that may show something else when a pod has changed.</summary>
    public static IEnumerable<string> NamesOf(PodView pod, ClusterIndex cluster)
    {
        var names = pod.Admissions.Select(held => PodName.OfEnding(pod.Name, held.Run.Epoch)).Prepend(pod.Name);
        if (pod.Deleting && IsDaemon(pod)) return names.Concat(OthersOnItsNode(pod, cluster).Select(other => other.Name));
        return IsOfSet(pod)
            ? names.Concat([OwnName(pod), NameAt(pod, 1)]).Concat(PredecessorsOf(pod, cluster).Select(other => other.Name))
            : names;
    }

    /// <summary>Kubernetes would not have created the pod yet, so it is hidden.</summary>
    public static bool AwaitsItsTurn(PodView pod, ClusterIndex cluster) =>
        IsDaemon(pod) ? AwaitsOldDaemon(pod, cluster) : IsOfSet(pod) && AwaitsLowerOrdinal(pod, cluster);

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

    /// <summary>A preempted instance also keeps the name while the next has no node, so a watch sees one pod go and one come.</summary>
    static PodView? AwaitedBy(PodView pod, ClusterIndex cluster) =>
        pod is not { Deleting: false, Phase: PodPhase.Pending } ? null
        : IsOfSet(pod) ? EndingOf(pod, cluster).Concat(PredecessorsOf(pod, cluster)).FirstOrDefault()
        : IsDaemon(pod) ? EndingOf(pod, cluster).FirstOrDefault()
        : pod is { Standing: null, Admissions.IsEmpty: false }
            ? EndingOf(pod, cluster).FirstOrDefault(ending => ending.Standing!.Status.Reason == PodReasons.Preempted)
            : null;

    static bool IsAwaited(PodView pod, ClusterIndex cluster) => pod.Deleting && IsOfSet(pod)
        && cluster.View.PodIndex.Named(pod.Namespace, OwnName(pod)).Any(next => AwaitedBy(next, cluster)?.Uid == pod.Uid);

    /// <summary>Of an earlier template, or of an earlier set of the same name.</summary>
    static IEnumerable<PodView> PredecessorsOf(PodView pod, ClusterIndex cluster) =>
        cluster.View.PodIndex.StartingWith(pod.Namespace, pod.Name + PodName.EndingMark)
            .Where(other => other.Deleting && other.Owner == pod.Owner && other.Id.Key == pod.Id.Key);

    /// <summary>Earlier instances of the same slot that still have their grace period.</summary>
    static IEnumerable<PodView> EndingOf(PodView pod, ClusterIndex cluster)
    {
        if (pod.Deleting) yield break;
        foreach (var held in pod.Admissions)
            if (!(held.Run.Epoch >= pod.Standing?.Run.Epoch) && !held.Status.HasEnded
                && cluster.Node(held.Node) is { Member.IsLive: true } node)
                yield return pod with
                {
                    Name = PodName.OfEnding(pod.Name, held.Run.Epoch),
                    Uid = held.Run.Uid,
                    CreatedAt = new WallTime(held.AdmittedAt.UnixMilliseconds),
                    Standing = held,
                    NodeName = node.Member.Name,
                    Phase = held.Status.Phase,
                    PendingBecause = "",
                    Deleting = true,
                    Written = null,
                };
    }

    static bool IsOfSet(PodView pod) => pod.Owner.Kind == Core.Kinds.StatefulSetKind.Kind;

    static bool IsDaemon(PodView pod) => pod.Owner.Kind == Core.Kinds.DaemonSetKind.Kind;

    static string OwnName(PodView pod) => PodName.Of(pod.Owner, pod.Id).ToString();
}
