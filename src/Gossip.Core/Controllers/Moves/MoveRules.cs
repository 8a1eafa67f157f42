using Gossip.Core.Kinds;
using Gossip.Core.Templates;

namespace Gossip.Core.Moves;

/// <summary>Decides whether a pod may move. The mover, drains and <c>gossip why</c> all ask here. Pure.</summary>
static class MoveRules
{
    const string Annotation = AnnotationReader.Rebalance;

    /// <summary>Why that cause may not move the pod; null if it may.</summary>
    public static string? WhyNot(MoveCause cause, HeldPod pod, MovePolicy policy)
    {
        var mobility = pod.Mobility;
        if (mobility.WhyFixed is { } tie) return tie;

        // A drain ends the pod anyway, so all that matters is whether a second run helps.
        if (cause == MoveCause.Drain) return mobility.WhyStopsFirst(pod.Replicas) ?? WhyNotServing(pod);
        if (mobility.WhyOptedOut is { } optOut) return optOut;
        if (mobility.IsEdited) return NeedsAnnotation("its labels or annotations were edited");
        if (cause == MoveCause.Failing) return mobility.Choice == true ? null : WhyNoRetry(pod);
        if (cause == MoveCause.NeverReady) return mobility.WhyStopsFirst(pod.Replicas) ?? WhyNotChosen(pod, policy);
        if (WhyNotServing(pod) is { } unready) return unready;
        if (pod.Replicas.IsRollingOut) return "its workload is rolling out";

        // These two repair what the pod's own manifest demands, whatever the cluster's setting is.
        var isDemanded = cause == MoveCause.BrokenSkew && !mobility.RunsToEnd
            || cause == MoveCause.Spread && pod.Slot.Template is { SpreadsFirst: true, IsSingleton: false };
        return isDemanded && !pod.Slot.Template.Volumes.Any(volume => volume is EmptyDirVolume) ? null : WhyNotChosen(pod, policy);
    }

    static string? WhyNotServing(HeldPod pod) => pod.Placement.IsReady ? null : "it is not ready";

    static string? WhyNotChosen(HeldPod pod, MovePolicy policy)
    {
        var mobility = pod.Mobility;
        if (mobility.Choice == true) return null;
        if ((mobility.WhyStopsFirst(pod.Replicas) ?? mobility.WhyFilesStay ?? mobility.WhyExpectedHere) is { } risk)
            return NeedsAnnotation(risk);
        if (policy == MovePolicy.None) return "the cluster's setting is none. 'gossip rebalance --set replicas' changes that";
        var readySiblings = pod.Replicas.Ready - (pod.Placement.IsReady ? 1 : 0);
        return policy == MovePolicy.Replicas && readySiblings < 1 ? NeedsAnnotation("its workload has no other ready replica") : null;
    }

    /// <summary>Why a pod that does not start is not tried elsewhere.</summary>
    static string? WhyNoRetry(HeldPod pod)
    {
        var hasRun = pod.Placement.Status.Containers.Any(container => container.Last is not null || container.Started);
        var why = pod.Mobility.MountsNodeFiles ? "it has files on its node"
            : PodKind.IsOf(pod.Slot.Workload) ? "it is a bare Pod"
            : RestartAnnotations.Limit(pod.Slot.Template.Annotations) is not null ? "its restarts are counted"
            : pod.Mobility.RunsToEnd && hasRun ? "its Job counts its failures"
            : null;
        return why is null ? null : NeedsAnnotation(why);
    }

    static string NeedsAnnotation(string why) => $"{why}. The annotation {Annotation}: \"true\" lets it move";
}
