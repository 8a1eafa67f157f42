using Gossip.Core.View;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>The pods that a workload's status counts: those that are neither terminating nor forbidden.</summary>
sealed class Replicas(ObjectView workload, ClusterView view)
{
    const string IsReady = "ready";

    /// <summary>By owner, template and readiness.</summary>
    static readonly DerivedSums<PodView> Own = new(pod => Counts(pod) && !pod.IsReleased
        ? [new(pod.OwnerUid.ToString(), ShownObject.Text(pod.Id.Template), pod.Ready ? IsReady : "", 1)]
        : []);

    readonly Amount[] own = [.. view.PodIndex.Get(Own).In(workload.Uid.ToString())];

    /// <summary>Unlike the numbers, it costs as much as there are.</summary>
    public IEnumerable<PodView> Pods => view.PodsOf(workload.Uid).Where(Counts);

    public int Count => workload.Adopted is null ? Sum(_ => true) : Pods.Count();

    public int Ready => workload.Adopted is null ? Sum(some => some.Name == IsReady) : Pods.Count(pod => pod.Ready);

    public int Available =>
        workload["spec.minReadySeconds"] is null ? Ready : Pods.Count(pod => Revisions.IsAvailable(pod, workload, view.At));

    /// <summary>Without adopted pods.</summary>
    public int CountOf(ulong? template) => template is { } hash ? Sum(some => some.Group == ShownObject.Text(hash)) : 0;

    static bool Counts(PodView pod) => !pod.Deleting && !pod.IsForbidden;

    int Sum(Func<Amount, bool> includes) => own.Where(includes).Sum(some => (int)some.Value);
}
