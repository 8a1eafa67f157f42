using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;

namespace Gossip.Core.Scheduling;

/// <summary>What pods that are asleep mean for this node's bids. They lend their capacity, but keep their placements.</summary>
sealed class SleepingNeighbours(SlotTable slots, PlacedPods placed, IMemberList members)
{
    SleepingSlots Sleeping => slots.Objects.Sleeping;

    /// <summary>A required anti-affinity counts a sleeping pod, which could not wake otherwise. Null if none is in the way.</summary>
    /// <remarks>One that the pod could have preempted only makes the node a last resort.</remarks>
    public string? WhyExcluded(Slot slot, in NodeFacts node) =>
        Sleeping.IsEmpty ? null : FindConflict(slot, node, minPriority: slots.MayPreempt(slot) ? slots.PriorityOf(slot) : int.MinValue);

    string? FindConflict(Slot slot, in NodeFacts node, int minPriority)
    {
        if (node.IsWakingHere || slot.Template.NamesNode) return null;
        foreach (var sleeper in slot.Template.PodAffinity.RequiredAnti.IsEmpty ? Sleeping.WithAntiAffinity : Sleeping.All)
        {
            if (sleeper.Kept!.Priority < minPriority || members.Find(NodeId.Of(sleeper.Kept.Node)) is not { HasPods: true } host) continue;
            foreach (var key in KeysAgainst(slot, sleeper).Concat(KeysAgainst(sleeper, slot)))
                if (node.Labels[key] is { } domain && domain == slots.SettingsOf(host.Id).Labels[key])
                    return $"must not share {key} with a pod that is asleep on {host.Name}";
        }
        return null;
    }

    /// <summary>Why any other node with room is better for the pod; null if there is no such reason.</summary>
    public string? WhyLastResort(Slot slot, in NodeFacts node)
    {
        if (node.IsWakingHere && !Filtering.PassesFixed(slot.Template, node with { Around = default }))
            return $"it would not take the pod if that had not {(slot.Wake is null ? "been stopped" : "fallen asleep")} here";
        if (Sleeping.IsEmpty) return null;
        if (FindConflict(slot, node, int.MinValue) is { } conflict) return conflict;
        var left = Sleeping.On(node.Name).Where(sleeper => WakePlacement.HasFewNodes(sleeper.Template))
            .Aggregate(node.Free, (free, sleeper) => free - sleeper.Template.Requests);
        return ResourceFilter.Fits(slot.Template.Requests, left) ? null : "sleeping pods that are tied to it need the capacity";
    }

    /// <summary>Whether a pod of this node may be evicted if one of the same priority wakes here, and needs its capacity.</summary>
    public bool GivesWay(Slot slot, Admission run, Slot to) =>
        to.Wake is { } kept && kept.Priority == run.Priority && kept.Node == members.NameOf(members.Self)
        && slot.Id.Workload != to.Id.Workload && IsMovable(slot)
        // Otherwise a namespace could fill its sleeper's capacity itself, and then push out those who were there first.
        && (slot.Workload.Namespace == to.Workload.Namespace || run.AdmittedAt.Value > kept.AsleepSince.Value);

    /// <summary>Those of the pods for which no other node or no disruption is left, once the earlier ones have moved.</summary>
    public IEnumerable<Slot> UnableToMove(IEnumerable<Slot> pods)
    {
        Dictionary<NodeId, Resources> free = []; // looked up only
        List<Budget> spent = [];
        foreach (var pod in pods)
        {
            var budgets = BudgetBook.Of(pod);
            var isAllowed = budgets.All(budget => spent.Count(one => one == budget) < budget.Status.DisruptionsAllowed);
            if (isAllowed && TryReserve(pod, free)) spent.AddRange(budgets);
            else yield return pod;
        }
    }

    bool TryReserve(Slot pod, Dictionary<NodeId, Resources> free)
    {
        var whyNot = pod.Claims?.ObjectionsTo(pod);
        foreach (var other in members.Live)
        {
            if (other.Id == members.Self || other.State != MemberState.Alive || !pod.MayGoTo(other.Id)) continue;
            var left = free.GetValueOrDefault(other.Id, Hearsay.Free(other));
            var facts = Hearsay.Facts(other, slots.SettingsOf(other.Id), left) with { Around = placed.Around(pod) };
            if (!Filtering.Passes(pod.Template, facts) || (whyNot?.Invoke(other.Id) ?? WhyExcluded(pod, facts)) is not null) continue;
            free[other.Id] = left - pod.Template.Requests;
            return true;
        }
        return false;
    }

    bool IsMovable(Slot slot) =>
        slot.Gang is null && ObjectKinds.WorkloadOf(slot.Workload) is not (PodKind or { RunsToEnd: true })
        && !WakePlacement.WritesToNode(slot.Template) && RebalanceChoice.Of(slot, slots.Objects.Find(slot.Id.Workload)) != false;

    IEnumerable<string> KeysAgainst(Slot pod, Slot other) =>
        from term in pod.Template.PodAffinity.RequiredAnti
        where term.Pods.Matches(other.Template.Labels, other.Workload.Namespace, pod.Workload.Namespace, placed.LabelsOfNamespace)
        select term.TopologyKey;
}
