using Gossip.Core.Membership;
using Gossip.Core.Pods.Departures;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Disruption;

/// <summary>
/// After the node's address has changed, replaces the pods that had it as their own: those on the host's network or in a host app.
/// Nobody reaches them there. They go one at a time, within their budgets.
/// </summary>
sealed class AddressMove(SlotTable slots, IMemberList members, MoveReasons reasons, Evictor evictor) : INodePart, IMemberObserver
{
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    readonly PodMover mover = new(reasons, evictor);
    readonly HashSet<string> former = new(StringComparer.Ordinal); // looked up only
    Instant next;

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change is not { Before: { } before, After: { } after } || change.Node != members.Self) return;
        if (before.Address == after.Address) return;
        former.Add(before.Address.Host);
        former.Remove(after.Address.Host);
    }

    public void OnSettled(Turn turn)
    {
        if (former.Count == 0 || mover.IsMoving || turn.Monotonic < next) return;
        next = turn.Monotonic + Interval;
        foreach (var admission in slots.AdmissionsOf(members.Self))
            if (!admission.HasEnded && former.Contains(admission.Status.Ip))
            {
                mover.Move(admission.Run, $"its node no longer has the address {admission.Status.Ip}", turn);
                return;
            }
    }
}
