using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Pods.Departures;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Disruption;

/// <summary>
/// Moves the pods of this node whose addresses belong to another node since a partition healed: one at a time and within their budgets.
/// Other machines do not reach them any more; they come back with other addresses, here or elsewhere.
/// </summary>
/// <param name="inherited">See <see cref="InheritedAddresses"/>. Their pods stay, unless another node's range has the address.</param>
sealed class RangeMove(
    SlotTable slots, RangeBook ranges, ImmutableArray<Ipv4> inherited, IMemberList members, MoveReasons reasons, Evictor evictor)
    : INodePart
{
    static readonly TimeSpan Between = TimeSpan.FromSeconds(1);

    readonly PodMover mover = new(reasons, evictor);
    Instant next;

    public void OnSettled(Turn turn)
    {
        if (turn.Monotonic < next || mover.IsMoving || ranges.Own is not { } own) return;
        next = turn.Monotonic + Between;
        foreach (var admission in slots.AdmissionsOf(members.Self))
            if (!admission.Status.HasEnded && Ipv4.TryParse(admission.Status.Ip) is { } address && !own.Contains(address)
                && ranges.IsForPods(address) && (!inherited.Contains(address) || ranges.IsClaimed(address))
                && admission.Status.Ip != members.Find(members.Self)!.Address.Host)
            {
                mover.Move(admission.Run, $"its address {address} is outside the node's range {own}", turn);
                return;
            }
    }
}
