using System.Globalization;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Rollouts;
using Gossip.Core.Templates;

namespace Gossip.Core.Workloads;

/// <summary>How the pods of a workload do, as its keeper sees them at one moment.</summary>
/// <param name="Pods">Those that there may be now.</param>
/// <param name="IsWhole">All are of the present template and available, and nothing of another runs.</param>
/// <param name="OldRuns">Something still runs of pods that were taken away.</param>
/// <param name="ChangesAt">When time alone makes another available; null when it does not.</param>
/// <param name="WhyNot">Of the first new pod that is not available: what it says. Empty when all are.</param>
sealed record RolloutSight(
    IReadOnlyList<RolledPod> Pods, bool IsWhole, bool OldRuns, Instant? ChangesAt, string WhyNot)
{
    /// <summary>Until a node that has only just come back is believed.</summary>
    static readonly TimeSpan Doubt = TimeSpan.FromSeconds(1);

    /// <param name="wish">Hash of the workload's present template.</param>
    /// <param name="minReady">For how long a pod must be ready before it is available.</param>
    /// <param name="adopted">They count as pods of old templates.</param>
    public static RolloutSight Of(
        CatalogObject workload, ulong wish, TimeSpan minReady, RolloutWatch watch, Keepership keepership, IMemberList members, Instant now,
        IEnumerable<Slot> adopted)
    {
        var pods = new List<RolledPod>(workload.Slots.Count);
        var (fresh, freshAvailable, oldRuns, why) = (0, 0, false, "");
        Instant? changesAt = null;
        var changedAt = workload.Row[Fields.Template]?.Stamp ?? Stamp.Zero;
        var surplus = OrderedScaleDown.Waiting(workload, members);
        foreach (var slot in workload.Slots.Where(own => own.Ownership is not { IsReleased: true }).Concat(adopted))
        {
            var template = slot.Id.Workload == workload.Uid ? slot.Id.Template : OwnershipKeeper.CohortOf(slot.Id);
            if (!slot.IsDesired || surplus?.Contains(slot.Id) == true)
            {
                oldRuns |= RunsAnywhere(slot, members);
                foreach (var admission in slot.Admissions) watch.Unwanted(admission.Run, now);
                continue;
            }
            var standing = PodJudge.First(slot, members);
            var exitCode = RemainingExitCode(slot, standing);
            if (exitCode is not null && template != wish)
            {
                oldRuns = true; // it serves nobody, so it goes with this step
                continue;
            }
            var isAvailable = exitCode == 0 && IsTask(slot.Template);
            if (standing is not { IsReady: true }) watch.Unready(slot.Id);
            else if (MayBeStale(standing, members.Find(standing.Node)!, watch, keepership, now))
                changesAt = Earlier(changesAt, now + Doubt);
            else
            {
                var at = watch.ReadySince(standing.Run, now) + minReady;
                isAvailable = now >= at;
                if (!isAvailable) changesAt = Earlier(changesAt, at);
            }
            var isVacant = standing is null || standing.AdmittedAt.CompareTo(changedAt) > 0;
            var isUnproven = !isAvailable && standing is { IsReady: true };
            pods.Add(new RolledPod(slot.Id.Key, template, isAvailable, isVacant, isUnproven));
            if (template != wish) continue;
            fresh++;
            if (isAvailable) freshAvailable++;
            else if (why.Length == 0) why = WhyOf(slot, standing);
        }
        watch.Note(fresh, freshAvailable, pods.Count - fresh, now);
        var isWhole = freshAvailable == workload.Spec!.Keys.Count && fresh == pods.Count && fresh == freshAvailable && !oldRuns;
        return new RolloutSight(pods, isWhole, oldRuns, changesAt, why);
    }

    /// <summary>Of a pod that remains after its containers have ended for good: the highest of their codes. Null for any other.</summary>
    static int? RemainingExitCode(Slot slot, Admission? standing) =>
        RestartAnnotations.Remains(slot.Template.Annotations) && standing is { Status.Containers: { IsEmpty: false } containers }
        && containers.All(container => container.Stage == ContainerStage.Terminated)
            ? containers.Max(container => container.ExitCode)
            : null;

    /// <summary>A server that exits with 0 has still stopped serving, so it must not displace one that runs.</summary>
    static bool IsTask(PodTemplate template) => template.Containers.All(container => container is { Ports.IsEmpty: true, Readiness: null });

    /// <summary>Its row says "ready", and the pod may have ended. A node cannot tell that while its disk hangs.</summary>
    static bool MayBeStale(Admission ready, Member node, RolloutWatch watch, Keepership keepership, Instant now) =>
        keepership.IsDoubtful(node, now) || node.Capacity.CannotWrite || now < watch.UnwantedAt(ready.Run) + keepership.Patience;

    static Instant Earlier(Instant? one, Instant other) => one < other ? one.Value : other;

    static bool RunsAnywhere(Slot slot, IMemberList members)
    {
        foreach (var admission in slot.Admissions)
            if (!admission.HasEnded && members.Find(admission.Node) is { IsLive: true }) return true;
        return false;
    }

    static string WhyOf(Slot slot, Admission? standing)
    {
        if (standing is null) return $"{slot.Name} has no node: {PendingReason.Of(slot, node => node.ToString())}";
        foreach (var container in standing.Status.Containers)
            if (!container.Ready && (container.Message.Length > 0 || container.Reason.Length > 0 || container.Last is not null))
                return $"{slot.NameOf(standing)}, container {container.Name}: {Both(container.Reason, container.Message)}"
                    + (container.Last is { Message: { Length: > 0 } words } ? $"; its termination message: {words}" : "");
        foreach (var note in standing.Status.Notes.Reverse()) return $"{slot.NameOf(standing)}: {Both(note.Reason, note.Message)}";
        return $"{slot.NameOf(standing)} is not ready";
    }

    static string Both(string reason, string message) =>
        reason.Length == 0 || message.Length == 0 ? reason + message : string.Create(CultureInfo.InvariantCulture, $"{reason}: {message}");
}
