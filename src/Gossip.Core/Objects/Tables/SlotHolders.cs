using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Rollouts;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables;

/// <summary>
/// Which placement of a slot counts. A node that goes silent keeps its pods until it is dead and their grace is over. But a workload that
/// has no ready replica elsewhere is down meanwhile, so those pods get a second placement while the node is only suspect. If the node
/// returns, the two are ordinary duplicates, and the newer one drains.
/// </summary>
sealed class SlotHolders(Catalog catalog, NodeBook nodes, IMemberList members, NodeTimings timings)
{
    /// <summary>The placement that stands for the slot. A pod that must not repeat stays with the run that has begun.</summary>
    public Admission? Shown(Slot slot, Instant now)
    {
        var active = FirstActive(slot, now);
        if (slot.Begun.IsEmpty || !slot.IsDesired || slot.Succeeded) return active;
        var begun = slot.Begun.FirstOrDefault(run => run.Placement == active?.Uid) ?? slot.Begun[0];
        return begun.ShownIn(slot);
    }

    /// <summary>The first active placement, unless it is doubtful and has a successor.</summary>
    Admission? FirstActive(Slot slot, Instant now)
    {
        foreach (var admission in slot.Admissions)
        {
            if (!IsActive(slot, admission, now)) continue;
            if (slot.Admissions.Count == 1) return admission;
            if (IsSilent(admission.Node)) return Serving(slot) ?? admission;
            return IsUnconfirmed(admission) ? Successor(slot, admission, now) ?? admission : admission;
        }
        return null;
    }

    /// <inheritdoc cref="PodJudge.IsUnconfirmed"/>
    public bool IsUnconfirmed(Admission admission) => PodJudge.IsUnconfirmed(admission, members);

    public bool IsDoubtful(Admission admission) => IsSilent(admission.Node) || IsUnconfirmed(admission);

    /// <summary>The placement that keeps the slot from being auctioned.</summary>
    public Admission? Holding(Slot slot, Instant now)
    {
        foreach (var admission in slot.Admissions)
            if (IsActive(slot, admission, now) && !IsReplacedEarly(slot, admission, now)) return admission;
        return null;
    }

    /// <summary>Whether time alone may open the slot while the node is still suspect. Only for pods that may run twice.</summary>
    public bool MayBeReplacedEarly(Slot slot, Admission admission) =>
        IsSilent(admission.Node) && timings.ReplacesEarly && admission.IsReady
        && slot is { Home: null, Claims: null, Gang: null }
        && slot.Template is { LossGrace: null, IsSingleton: false, KeepsNewest: false, StopsAlone: false, StopsFirst: false }
        && slot.Template.RuntimeClass != RuntimeNames.InProcess // the host app's code owns its ordinal
        && ObjectKinds.WorkloadOf(slot.Workload) is DeploymentKind or ReplicaSetKind or ReplicationControllerKind;

    /// <summary>It counts, and has ended or its node is live, or dead for less than the grace.</summary>
    bool IsActive(Slot slot, Admission admission, Instant now) => slot.Counts(admission)
        && (admission.HasEnded || nodes.Answers(admission.Node, slot.Template.LossGrace, now) && !IsLeftBehind(slot, admission));

    /// <summary>Its volume has a new owner, and its node is not there to give the pod up. So the grace has nothing left to save.</summary>
    bool IsLeftBehind(Slot slot, Admission admission) =>
        slot.IsPinned && slot.Home != admission.Node && members.Find(admission.Node) is { IsLive: false };

    bool IsReplacedEarly(Slot slot, Admission admission, Instant now)
    {
        if (!MayBeReplacedEarly(slot, admission) || catalog.Find(slot.Id.Workload) is not { } workload) return false;
        // A suspect is told directly, so one that runs has refuted by now, and that has spread.
        var wait = timings.ProbeInterval / 2 * Math.Max(1, Math.Log10(members.Live.Length));
        wait += Timeouts.OverloadGrace(members.LagWith(admission.Node));
        if (now < members.Find(admission.Node)!.SilentSince + wait) return false;
        foreach (var sibling in workload.Slots)
            if (sibling != slot && sibling.IsDesired && Serving(sibling) is not null) return false;
        return !RolloutRules.Of(workload).IsRecreate;
    }

    Admission? Successor(Slot slot, Admission lost, Instant now) =>
        slot.Admissions.FirstOrDefault(other => other.Run.Epoch > lost.Run.Epoch && !other.IsReplacing(lost) && IsActive(slot, other, now));

    Admission? Serving(Slot slot)
    {
        foreach (var admission in slot.Admissions)
            if (admission.IsReady && slot.Counts(admission) && members.Find(admission.Node) is { HasPods: true, SilentSince: null })
                return admission;
        return null;
    }

    bool IsSilent(NodeId node) => members.Find(node) is { SilentSince: not null };
}
