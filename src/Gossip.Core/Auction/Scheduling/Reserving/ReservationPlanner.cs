using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Upgrades;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Chooses the one node that keeps its capacity for a waiting lot: of those where it would fit once the pods that may end have ended, the
/// one that lacks least. The lot stays with that node for as long as the node confirms it.
/// </summary>
sealed class ReservationPlanner(SlotTable slots, IMemberList members, Hearsay hearsay)
{
    /// <summary>A search looks at every node, and at the pods of some. These limits keep a round cheap.</summary>
    const int MaxSearches = 16, MaxNodesExamined = 32;

    /// <summary>So many nodes are tried without a back-off in between.</summary>
    const int QuickTries = 3;

    readonly HashSet<NodeId> chosen = [];
    int searches;

    public void BeginRound()
    {
        chosen.Clear();
        searches = 0;
    }

    /// <summary>Takes the responses of a round that the lot has failed in.</summary>
    /// <returns>Whether another node should be tried at once.</returns>
    public static bool OnFailed(Lot lot, Round round, int index)
    {
        var node = round.Plan.Lots[index].Request.ReservedOn;
        if (node == NodeId.None) return false;
        if (round.BidsFor(index).Any(one => one.Node == node && one.Bid.IsReserved))
        {
            lot.CannotReserve.Remove(node);
            return false;
        }
        lot.CannotReserve.Add(node);
        lot.ReservationTries++;
        return lot.ReservationTries <= QuickTries;
    }

    /// <summary>Sets <see cref="Lot.ReservedOn"/>, to none if no node can help.</summary>
    public void Choose(Lot lot, Slot slot, Func<NodeId, string?>? whyNot)
    {
        // A gang holds nothing while it waits, and one node cannot judge a hard spread.
        if (slot.Gang is not null || slot.Rules is { HasHardSpread: true }) return;
        var isConfirmed = members.Find(lot.ReservedOn) is { IsLive: true } && !lot.CannotReserve.Contains(lot.ReservedOn)
            && whyNot?.Invoke(lot.ReservedOn) is null;
        if (!isConfirmed && searches < MaxSearches)
        {
            searches++;
            lot.ReservedOn = Search(lot, slot, whyNot);
        }
        chosen.Add(lot.ReservedOn);
    }

    NodeId Search(Lot lot, Slot slot, Func<NodeId, string?>? whyNot)
    {
        var pod = slot.Template;
        List<(NodeId Node, Resources Free, int Lacks)> options = [];
        foreach (var member in members.Live)
        {
            var isLargeEnough = ResourceFilter.Fits(pod.Requests with { Extended = [] }, member.Card.Allocatable);
            if (!isLargeEnough || slot.HasHomeOtherThan(member.Id) || !Gates.ReadsRatings(member.Release)) continue;
            var facts = hearsay.Of(member, default);
            if (whyNot?.Invoke(member.Id) is not null || !Filtering.PassesFixed(pod, facts)) continue;
            var lacks = Load.Of(pod.Requests).Above(Load.Of(facts.Free)).SharesOf(Load.Of(facts.Allocatable)).Max;
            options.Add((member.Id, facts.Free, lacks));
        }

        // Once all have been tried, they get another turn: what runs on them changes.
        if (options.TrueForAll(option => lot.CannotReserve.Contains(option.Node))) lot.CannotReserve.Clear();
        var inOrder = options.Where(option => !lot.CannotReserve.Contains(option.Node))
            .OrderBy(option => chosen.Contains(option.Node)).ThenBy(option => option.Lacks).ThenBy(option => option.Node);
        foreach (var (node, free, _) in inOrder.Take(MaxNodesExamined))
        {
            if (MayGainRoom(node, free, slot)) return node;
            lot.CannotReserve.Add(node);
        }

        // It keeps its last node rather than none, since that may still learn that its pods will end.
        return options.Exists(option => option.Node == lot.ReservedOn) ? lot.ReservedOn : NodeId.None;
    }

    bool MayGainRoom(NodeId node, Resources free, Slot slot)
    {
        if (ResourceFilter.Fits(slot.Template, free)) return true;
        var mayEnd = false;
        foreach (var placement in slots.AdmissionsOf(node))
        {
            if (placement.HasEnded || slots.Find(placement.Run.Pod) is not { } other || !RunTimes.MayEnd(other.Template)) continue;
            free = free.GivenBack(other.Template.Requests);
            mayEnd = true;
        }
        return mayEnd && ResourceFilter.Fits(slot.Template.Requests, free);
    }
}
