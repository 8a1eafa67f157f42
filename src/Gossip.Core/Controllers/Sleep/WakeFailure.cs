using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;

namespace Gossip.Core.Sleep;

/// <summary>Why none of a workload's pods is about to serve.</summary>
/// <param name="Reason">One word, which a caller from outside may see.</param>
/// <param name="Message">For the event and the log.</param>
sealed record WakeFailure(string Reason, string Message)
{
    /// <summary>Time for a second auction, and for a preemption.</summary>
    static readonly TimeSpan PlacementTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Time for a replicated volume to fail over.</summary>
    static readonly TimeSpan VolumeTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Time for a node to sync, and to find its runtimes.</summary>
    static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Null while any of its pods may yet start.</summary>
    public static WakeFailure? Of(CatalogObject workload, Catalog objects, IMemberList members, Instant now)
    {
        // A run that is ending still has the capacity that its successor may need.
        var isAnyEnding = workload.Slots.Any(slot => slot.Admissions.Any(run =>
            PodJudge.IsOver(slot, run.Run.Epoch) && !run.HasEnded && members.Find(run.Node) is { IsLive: true }));
        WakeFailure? failure = null;
        Slot? below = null;
        foreach (var slot in workload.Slots.Where(slot => slot.IsDesired))
        {
            // In an ordered StatefulSet a pod waits for the one below, unless it has run before and that one's volume is on a dead node.
            var mayPass = below is null || slot.IsPinned && PodJudge.IsStranded(below, members);
            if (!mayPass && ObjectKinds.WorkloadOf(workload.Name)!.StartsInOrder(workload.Json)) break;
            if (PodJudge.First(slot, members) is { } run) failure = OfRun(slot, run);
            else failure = isAnyEnding ? null : OfPending(slot, objects, members, now);
            if (failure is null) break;
            below = slot;
        }
        return failure;
    }

    static WakeFailure? OfPending(Slot slot, Catalog objects, IMemberList members, Instant now)
    {
        var mayFailOver = MountedVolumes.Of(slot, objects).Any(volume => volume.IsReplicated);
        if (!slot.IsGated && !(now - slot.OpenSince > (mayFailOver ? VolumeTimeout : PlacementTimeout))) return null;
        if (slot.Home is { } home && members.Find(home) is not { HasPods: true })
            return new WakeFailure("Unschedulable", $"{slot.Name} has its volume on {members.NameOf(home)}, which is down");
        return slot.IsGated || IsRejectedByAll(slot, members, now)
            ? new WakeFailure("Unschedulable", $"{slot.Name}: {PendingReason.Of(slot, members.NameOf)}")
            : null;
    }

    /// <summary>A node that is silent, restarting or has only just started may yet take it.</summary>
    static bool IsRejectedByAll(Slot slot, IMemberList members, Instant now)
    {
        foreach (var member in members.All)
            if (member.HasPods && (member.State != MemberState.Alive || now < member.LiveSince + StartTimeout)) return false;
        return slot.Summary is { } round && round.Winner == NodeId.None && round.Run.Epoch >= slot.NextEpoch
            && round.Answers.All(answer => answer.Why != "no response");
    }

    static WakeFailure? OfRun(Slot slot, Admission run)
    {
        if (run.Status.Reason is PodReasons.FailedMount or PodReasons.VolumeLost)
            return new WakeFailure(run.Status.Reason, $"{slot.NameOf(run)}: {run.Status.Message}");
        foreach (var container in run.Status.Containers)
        {
            var hasExited = container.Stage == ContainerStage.Terminated && slot.Template.Containers.Any(one => one.Name == container.Name);
            if (hasExited) return new WakeFailure("Exited", $"{slot.NameOf(run)}, container {container.Name}: it has exited");
            if (container.Stage == ContainerStage.Waiting && IsLasting(container.Reason))
                return new WakeFailure(container.Reason, $"{slot.NameOf(run)}, container {container.Name}: {container.Message}");
        }
        return null;
    }

    static bool IsLasting(string reason) => reason.EndsWith(PodReasons.Error, StringComparison.Ordinal) || reason
        is PodReasons.CrashLoopBackOff or PodReasons.ErrImagePull or PodReasons.ImagePullBackOff
        or ImageUnavailable.NeverPulled or ImageUnavailable.InvalidName;
}
