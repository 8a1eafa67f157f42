using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Templates;

namespace Gossip.Core.Scheduling;

/// <summary>What pods that are asleep mean for this node's bids. They lend their capacity, but keep their placements.</summary>
sealed class SleepingNeighbours(SlotTable slots, PlacedPods placed, IMemberList members)
{
    SleepingSlots Sleeping => slots.Objects.Sleeping;

    /// <summary>A required anti-affinity counts a sleeping pod, which could not wake otherwise. Null if none is in the way.</summary>
    public string? WhyExcluded(Slot slot, in NodeFacts node)
    {
        if (Sleeping.IsEmpty || node.IsWakingHere || slot.Template.NamesNode) return null;
        foreach (var sleeper in slot.Template.PodAffinity.RequiredAnti.IsEmpty ? Sleeping.WithAntiAffinity : Sleeping.All)
        {
            if (members.Find(NodeId.Of(sleeper.Kept!.Node)) is not { HasPods: true } host) continue;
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
            return "it would not take the pod if that had not fallen asleep here";
        if (Sleeping.IsEmpty) return null;
        var left = Sleeping.On(node.Name).Where(sleeper => WakePlacement.HasFewNodes(sleeper.Template))
            .Aggregate(node.Free, (free, sleeper) => free - sleeper.Template.Requests);
        return ResourceFilter.Fits(slot.Template.Requests, left) ? null : "sleeping pods that are tied to it need the capacity";
    }

    /// <summary>Whether a pod of this node is evicted if one that wakes here needs its capacity.</summary>
    public bool GivesWay(Slot slot, Slot to)
    {
        if (to.Wake?.Node != members.NameOf(members.Self) || slot.Id.Workload == to.Id.Workload || !IsMovable(slot)) return false;
        foreach (var other in members.Live)
        {
            if (other.Id == members.Self || other.State != MemberState.Alive || !slot.MayGoTo(other.Id)) continue;
            var facts = Hearsay.Facts(other, slots.SettingsOf(other.Id), Hearsay.Free(other)) with { Around = placed.Around(slot) };
            if (Filtering.Passes(slot.Template, facts)) return true;
        }
        return false;
    }

    static bool IsMovable(Slot slot) =>
        slot.Gang is null && ObjectKinds.WorkloadOf(slot.Workload) is not (PodKind or { RunsToEnd: true })
        && !WakePlacement.WritesToNode(slot.Template) && slot.Template.Annotations[AnnotationReader.Rebalance] != "false"
        && BudgetBook.Of(slot).All(budget => budget.Status.DisruptionsAllowed > 0);

    IEnumerable<string> KeysAgainst(Slot pod, Slot other) =>
        from term in pod.Template.PodAffinity.RequiredAnti
        where term.Pods.Matches(other.Template.Labels, other.Workload.Namespace, pod.Workload.Namespace, placed.LabelsOfNamespace)
        select term.TopologyKey;
}
