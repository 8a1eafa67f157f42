using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Pods.Departures;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Disruption;

/// <summary>
/// Moves the pods of this node whose addresses belong to another node since a partition healed: at first one at a time, within budgets.
/// Other machines do not reach them any more; they come back with other addresses, here or elsewhere.
/// </summary>
/// <param name="inherited">See <see cref="InheritedAddresses"/>. Their pods stay, unless another node's range has the address.</param>
sealed class RangeMove(
    SlotTable slots, RangeBook ranges, ImmutableArray<Ipv4> inherited, IMemberList members, MoveReasons reasons, Evictor evictor,
    ITables tables, IRowWriter writer) : INodePart
{
    static readonly TimeSpan Between = TimeSpan.FromSeconds(1), MaxBudgetWait = TimeSpan.FromSeconds(30);

    readonly PodMover mover = new(reasons, evictor);
    Instant next;
    Instant? lostSince;

    public void OnSettled(Turn turn)
    {
        if (turn.Monotonic < next || mover.IsMoving) return;
        next = turn.Monotonic + Between;
        if (ranges.Own is not { } own)
        {
            EndPodsWithLostAddresses(own: null, turn);
            return;
        }
        foreach (var admission in slots.AdmissionsOf(members.Self))
            if (!admission.HasEnded && Ipv4.TryParse(admission.Ip) is { } address && !own.Contains(address)
                && ranges.IsForPods(address) && (!inherited.Contains(address) || ranges.IsClaimed(address))
                && admission.Ip != members.Find(members.Self)!.Address.Host)
            {
                mover.Move(admission.Run, $"its address {address} is outside the node's range {own}", turn);
                EndPodsWithLostAddresses(own, turn);
                return;
            }
        lostSince = null;
    }

    /// <summary>Calls to such a pod reach another node's pod or nothing, so a budget must not keep it for good.</summary>
    void EndPodsWithLostAddresses(Ipv4Range? own, Turn turn)
    {
        if (!evictor.MayMovePods || ranges.Record is null) return;
        var lost = slots.AdmissionsOf(members.Self)
            .Where(one => !one.HasEnded && Ipv4.TryParse(one.Status.Ip) is { } address && own?.Contains(address) != true
                && ranges.IsClaimed(address) && one.Status.Ip != members.Find(members.Self)!.Address.Host).ToArray();
        lostSince = lost.Length > 0 ? lostSince ?? turn.Monotonic : null;
        if (lostSince is null) return;
        // A node that can get no range starts no replacement, so it has nothing to wait for.
        var machines = members.All.ToArray().Select(member => Ipv4.TryParse(member.Address.Host)).OfType<Ipv4>();
        if (own is null ? ranges.Free([.. machines]) is not null : turn.Monotonic - lostSince < MaxBudgetWait) return;
        foreach (var placement in lost)
        {
            if (slots.Find(placement.Run.Pod) is not { } slot || PodJudge.IsOver(slot, placement.Run.Epoch)) continue;
            reasons.Add(placement.Run, $"its address {placement.Status.Ip} now belongs to another node");
            RunEnds.Raise(slot, placement.Run.Epoch.Next, RunEnd.Evicted, tables, writer, turn, (_, _) => { });
        }
    }
}
