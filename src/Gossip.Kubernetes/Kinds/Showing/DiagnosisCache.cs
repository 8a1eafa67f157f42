using Gossip.Core.Explain;
using Gossip.Core.View;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>
/// Limits how often pending pods are diagnosed. That takes a look at every placed pod, so in a large cluster that keeps changing it would
/// take a whole core. There, the views of a short while share the diagnoses of the first. Not thread-safe.
/// </summary>
sealed class DiagnosisCache(TimeProvider clock)
{
    /// <summary>With fewer placed pods every view has its own.</summary>
    public const int MinPods = 500;

    /// <summary>About fifty times what a pod adds to the work: half a second for 5,000 pods.</summary>
    static readonly TimeSpan LifePerPod = TimeSpan.FromMicroseconds(100);

    ClusterView? diagnosed;
    Diagnoses? diagnoses;
    long madeAt;

    /// <summary>Until the diagnoses may be made again.</summary>
    public TimeSpan TimeLeft => diagnosed is not { PodIndex.Placed.Count: >= MinPods and var pods } ? TimeSpan.Zero
        : TimeSpan.FromTicks(Math.Max(0, (pods * LifePerPod - clock.GetElapsedTime(madeAt)).Ticks));

    public (Diagnoses Diagnoses, ClusterView Of) For(ClusterView view)
    {
        if (!ReferenceEquals(view, diagnosed) && TimeLeft == TimeSpan.Zero)
        {
            diagnosed = view;
            diagnoses = new Diagnoses(view);
            madeAt = clock.GetTimestamp();
        }
        return (diagnoses!, diagnosed!);
    }
}
