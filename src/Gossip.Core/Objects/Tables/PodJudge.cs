using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tables;

/// <summary>
/// What the tables say should become of one admission among those of its pod. The order of two admissions is all in
/// their rows, so that both nodes see the same one first; the other drains only once the first is ready, and never goes
/// back on it (protocols/auction.md). Pure: rows and members in, an opinion out.
/// </summary>
static class PodJudge
{
    /// <summary>Nobody wants this run any more.</summary>
    public static bool IsOver(Slot slot, Epoch epoch) =>
        !slot.IsDesired || epoch < slot.LeastEpoch || slot.FailedEpochs.Contains(epoch);

    /// <summary>Its files are on a dead node, so it may never run again.</summary>
    public static bool IsStranded(Slot slot, IMemberList members) => slot.Home is { } home && members.Find(home) is not { IsLive: true };

    /// <summary>
    /// When ours is not needed, because another copy comes before it, stands and is ready; null when there is none. One that
    /// does nothing yet but wait for what it depends on gives way to a first that waits as well: neither may ever be ready if
    /// the two take the room of what they wait for. Of a node that has only just come back, from a restart or a partition, the
    /// rows may be of before it went, and their pods have ended since: it is believed once it has told them anew, since draining is
    /// final. After a partition, <paramref name="patience"/> is enough too. After a restart it is not, because a start can take any time.
    /// </summary>
    /// <param name="ours">With the status that was last told, though the log may not have confirmed it.</param>
    public static Instant? DrainsAt(Slot slot, Admission ours, IMemberList members, TimeSpan patience)
    {
        Instant? first = null;
        var idle = IsIdle(ours);
        foreach (var other in slot.Admissions)
        {
            if (other.Uid == ours.Uid || !other.IsReady && !idle || !Stands(slot, other, members)) continue;
            if (!other.Precedes(ours) || ours.IsReplacing(other)) continue;
            var member = members.Find(other.Node)!;
            if (member.State == MemberState.Suspect) continue; // ours may be all that is left
            var isTold = other.Node == ours.Node || other.Status.ToldAs >= member.Incarnation;
            if (!isTold && IsUnconfirmed(other, members)) continue;
            var believed = isTold ? default : member.Since + patience;
            if (first is null || believed < first) first = believed;
        }
        return first;
    }

    /// <summary>Its node has restarted since it wrote the status. After a loss of power, the pod does not run.</summary>
    public static bool IsUnconfirmed(Admission admission, IMemberList members) =>
        admission.Status.ToldAs.Boot is > 0 and var boot && boot < members.Find(admission.Node)?.Incarnation.Boot;

    /// <summary>The first in order that stands.</summary>
    public static Admission? First(Slot slot, IMemberList members)
    {
        foreach (var admission in slot.Admissions)
            if (Stands(slot, admission, members)) return admission;
        return null;
    }

    /// <summary>A live node has it, or it has ended.</summary>
    public static bool IsHeld(Slot slot, IMemberList members)
    {
        foreach (var admission in slot.Admissions)
            if (slot.Counts(admission) && (admission.HasEnded || members.Find(admission.Node) is { IsLive: true })) return true;
        return false;
    }

    /// <summary>Somebody other than us has it.</summary>
    /// <param name="ready">And it is ready there, or has come to its end: to wait for it any longer is in vain.</param>
    public static bool AnotherStands(Slot slot, NodeId self, IMemberList members, bool ready = false)
    {
        foreach (var admission in slot.Admissions)
        {
            if (admission.Node == self || ready && !admission.IsReady && !admission.HasEnded) continue;
            if (Stands(slot, admission, members)) return true;
        }
        return false;
    }

    /// <summary>One more than every rank there is.</summary>
    public static uint RankToLead(Slot slot)
    {
        var greatest = 0u;
        foreach (var admission in slot.Admissions) greatest = Math.Max(greatest, admission.Status.Rank);
        return greatest + 1;
    }

    static bool IsIdle(Admission ours)
    {
        var containers = ours.Status.Containers;
        foreach (var container in containers)
            if (container.Stage != ContainerStage.Waiting || container.Reason != PodReasons.WaitingForDependencies) return false;
        return !containers.IsDefaultOrEmpty;
    }

    static bool Stands(Slot slot, Admission admission, IMemberList members) =>
        !admission.IsDraining && !IsOver(slot, admission.Run.Epoch) && members.Find(admission.Node) is { IsLive: true }
        && (slot.Home is null || slot.Home == admission.Node); // a copy away from its volumes is about to leave
}
