using Gossip.Core.Primitives;

namespace Gossip.Core.Scheduling;

/// <summary>
/// The work that has failed on this node. The node is the last resort for it for a while, since a node on which nothing runs is also the
/// emptiest.
/// </summary>
sealed class StartFailures(Books books)
{
    /// <summary>With so many failing workloads and none that runs, the node itself is taken to be broken.</summary>
    const int MinWorkloadsOfBrokenNode = 3;

    readonly Backoffs<PodId> pods = new(TimeSpan.FromMinutes(10), TimeSpan.FromHours(1));
    readonly Backoffs<(Uid Workload, ulong Template)> templates = new(TimeSpan.FromMinutes(2), TimeSpan.FromHours(1));
    readonly Dictionary<Uid, HashSet<PodRun>> failing = [];

    /// <summary>The runs that should be tried on another node.</summary>
    public HashSet<PodRun> Stuck { get; } = [];

    public bool IsFailing(PodRun run) => failing.GetValueOrDefault(run.Pod.Workload)?.Contains(run) == true;

    /// <param name="failsElsewhere">Then it says little about this node.</param>
    public void Add(PodRun run, bool failsElsewhere, Instant now)
    {
        if (!failing.TryGetValue(run.Pod.Workload, out var runs)) failing[run.Pod.Workload] = runs = [];
        runs.Add(run);
        pods.Begin(run.Pod, now);
        if (!failsElsewhere && IsMostlyFailing(run.Pod.Workload)) Avoid(run.Pod, now);
    }

    /// <summary>Makes this node the last resort for all pods like this one.</summary>
    public void Avoid(PodId pod, Instant now) => templates.Begin((pod.Workload, pod.Template), now);

    public void Recovered(PodRun run)
    {
        Forget(run);
        pods.Clear(run.Pod);
        templates.Clear((run.Pod.Workload, run.Pod.Template));
    }

    /// <summary>The run is gone from the books.</summary>
    public void Forget(PodRun run)
    {
        if (!failing.TryGetValue(run.Pod.Workload, out var runs) || !runs.Remove(run)) return;
        Stuck.Remove(run);
        if (runs.Count == 0) failing.Remove(run.Pod.Workload);
    }

    /// <summary>Why another node is better for a pod; null if nothing says so.</summary>
    public string? Against(PodId pod, Instant now) =>
        pods.IsWaiting(pod, now) || templates.IsWaiting((pod.Workload, pod.Template), now) ? "this work failed here a short while ago"
        : templates.CountWaiting(now) >= MinWorkloadsOfBrokenNode && books.Claims.All(claim => IsFailing(claim.Run))
        ? "all of its recent pods failed"
        : null;

    /// <summary>One bad key among many good ones is not the node's fault.</summary>
    bool IsMostlyFailing(Uid workload) => 2 * failing[workload].Count >= books.OfWorkload(workload);
}
