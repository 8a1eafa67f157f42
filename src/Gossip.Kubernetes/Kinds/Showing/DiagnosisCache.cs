using Gossip.Core.Explain;
using Gossip.Core.View;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>
/// Limits how often pending pods are diagnosed. That may take a look at every placed pod, so in a large cluster the views of a short while
/// share the diagnoses of the first. And each placement changes by how much every waiting pod misses, so while many wait, they keep their
/// messages for a few seconds instead of all being sent to watchers again. Not thread-safe.
/// </summary>
sealed class DiagnosisCache(TimeProvider clock)
{
    /// <summary>With fewer placed pods every view has its own.</summary>
    public const int MinPods = 500;

    /// <summary>About fifty times what a pod adds to the work: half a second for 5,000 pods.</summary>
    static readonly TimeSpan LifePerPod = TimeSpan.FromMicroseconds(100);

    /// <summary>With fewer waiting pods, their messages follow every change of capacity.</summary>
    public const int MinWaiting = 50;

    /// <summary>About fifty times what it takes to render a pod and send it.</summary>
    static readonly TimeSpan ReusePerPod = TimeSpan.FromMilliseconds(10);

    public static readonly TimeSpan MaxReuse = TimeSpan.FromSeconds(10);

    ClusterView? diagnosed;
    Diagnoses? diagnoses;
    long madeAt, renewedAt;

    /// <summary>Until the diagnoses may be made again.</summary>
    TimeSpan TimeLeft => diagnosed is not { PodIndex.Placed.Count: >= MinPods and var pods } ? TimeSpan.Zero
        : TimeSpan.FromTicks(Math.Max(0, (pods * LifePerPod - clock.GetElapsedTime(madeAt)).Ticks));

    /// <summary>Until a view gets better diagnoses than it has.</summary>
    public TimeSpan TimeLeftFor(ClusterView view) => ReferenceEquals(view, diagnosed) && diagnoses!.IsStale ? ReuseLeft(view) : TimeLeft;

    public (Diagnoses Diagnoses, ClusterView Of) For(ClusterView view)
    {
        var isCurrent = ReferenceEquals(view, diagnosed) && !diagnoses!.IsStale;
        if (isCurrent || TimeLeftFor(view) > TimeSpan.Zero) return (diagnoses!, diagnosed!);
        madeAt = clock.GetTimestamp();
        diagnoses = diagnoses is { IsReusable: true } && Diagnoses.DifferOnlyInLoad(view, diagnosed!) ? diagnoses.ReusedFor(view) : null;
        if (diagnoses is null || diagnoses.IsStale && ReuseLeft(view) == TimeSpan.Zero || HasOutgrown(diagnoses, view))
        {
            diagnoses = new Diagnoses(view) { IsReusable = WaitingIn(view) >= MinWaiting };
            renewedAt = madeAt;
        }
        diagnosed = view;
        return (diagnoses, view);
    }

    static int WaitingIn(ClusterView view) => view.PodIndex.All.Count - view.PodIndex.Placed.Count;

    /// <summary>Most of its results are for pods that are gone. A pod has one from before its first auction, and one from after.</summary>
    static bool HasOutgrown(Diagnoses reused, ClusterView view) => reused.Count > 4 * WaitingIn(view);

    TimeSpan ReuseLeft(ClusterView view)
    {
        var life = WaitingIn(view) < MinWaiting ? 0 : Math.Min(MaxReuse.Ticks, WaitingIn(view) * ReusePerPod.Ticks);
        return TimeSpan.FromTicks(Math.Max(0, life - clock.GetElapsedTime(renewedAt).Ticks));
    }
}
