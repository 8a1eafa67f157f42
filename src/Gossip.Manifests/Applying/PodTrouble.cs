using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.View;

namespace Gossip.Formats.Applying;

/// <summary>From harmless to worst.</summary>
enum TroubleKind : byte
{
    /// <summary>It is being created, or runs and is not ready yet.</summary>
    Starting,

    /// <summary>It runs, and its probe fails.</summary>
    Unhealthy,

    /// <summary>It has ended, and has not started again.</summary>
    Exited,

    /// <summary>It has ended too often for that to be an accident.</summary>
    Crashing,
}

/// <summary>The container that holds up a workload.</summary>
/// <param name="Starts">How often it was started.</param>
/// <param name="GraceSeconds">For how long its probe may fail before it counts as unhealthy.</param>
sealed record PodTrouble(TroubleKind Kind, string Pod, string Container, int Starts, long GraceSeconds = 0)
{
    /// <summary>Annotation of a pod: its health check's <c>start_period</c>, such as <c>30s</c>.</summary>
    public const string StartPeriodKey = "gossip.dev/start-period";

    /// <summary>A container may crash twice, as while its database starts.</summary>
    const int MinCrashes = 3;

    /// <summary>Of several, the worst. Null if none of the pods has come as far as starting a container.</summary>
    public static PodTrouble? Of(IEnumerable<PodView> pods) =>
        (from pod in pods
         where !pod.Ready && pod.Phase != PodPhase.Succeeded && pod.Standing is not null
         from container in pod.Standing!.Status.Containers
         select Of(pod, container)).OfType<PodTrouble>().MaxBy(trouble => (trouble.Kind, trouble.Starts));

    static PodTrouble? Of(PodView pod, ContainerState container)
    {
        var trouble = new PodTrouble(TroubleKind.Starting, pod.Name, container.Name, container.Restarts + 1);
        switch (container)
        {
            case { Stage: ContainerStage.Terminated }:
                return container.ExitCode == 0 ? null : trouble with { Kind = TroubleKind.Exited };
            case { Reason: PodReasons.CrashLoopBackOff }:
                return trouble with { Kind = trouble.Starts >= MinCrashes ? TroubleKind.Crashing : TroubleKind.Exited };
            case { Stage: ContainerStage.Waiting }:
                return container.Reason is PodReasons.ContainerCreating ? trouble : null;
            case { Ready: true }:
                return null;
        }
        var spec = pod.Template.Find(container.Name);
        var probe = container.Started ? spec?.Readiness : spec?.Startup;
        var startPeriod = TimeSpan.Zero;
        // Compose's start_period becomes a startup probe that never gives up. After that period, its failures count as any others.
        if (!container.Started && pod.Template.Annotations[StartPeriodKey] is { } text && Duration.TryRead(text, out startPeriod))
            probe = spec?.Readiness;
        var failures = pod.Standing!.Status.Notes.Where(note => note.Reason == "Unhealthy" && note.Container == container.Name)
            .Sum(note => note.Count);
        // A node reports the number of failed probes whenever it has doubled.
        if (probe is null || failures < PodNotes.ReportedCount(probe.Failures)) return trouble;
        var grace = startPeriod.TotalSeconds + probe.Period.TotalSeconds * probe.Failures;
        return trouble with { Kind = TroubleKind.Unhealthy, GraceSeconds = (long)grace };
    }
}
