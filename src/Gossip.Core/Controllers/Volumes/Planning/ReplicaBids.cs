using Gossip.Core.Groups;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Templates;

namespace Gossip.Core.Volumes;

/// <summary>
/// Judges nodes for a volume by the auction's filters for its pods. <see cref="BidTier.Rejected"/> means that they could never run
/// there, and <see cref="BidTier.Reserved"/> that they could not now.
/// </summary>
sealed class ReplicaBids(IMemberList members, SlotTable slots, PlacedPods placed, GroupAuction auction)
{
    /// <summary>The other nodes that have the programs, the best first. All volumes of a group rank them alike.</summary>
    public List<CopyCandidate> Rank(VolumeGroup group)
    {
        var seed = StableHash.Of(group.Volumes.Min(one => one.Uid).ToString());
        var able = members.Live.ToArray().Where(member => member.Id != members.Self && ReplicaNodes.IsAble(member));
        var runnable = WithRunnablePods(group);
        var candidates = able.Select(one =>
            new CopyCandidate(one, Bid(one, runnable), auction.ZoneOf(one.Id), CopyCandidate.RankOf(seed, one.Id)));
        return [.. CopyCandidate.InOrder(candidates, [auction.ZoneOf(members.Self)])];
    }

    public GroupBid Of(Member member, VolumeGroup group) => Bid(member, WithRunnablePods(group));

    /// <summary>A pod that no node could ever run, such as a Job with a mistyped selector, must not cost the others their copy.</summary>
    public VolumeGroup WithRunnablePods(VolumeGroup group)
    {
        var nodes = members.Live.ToArray().OrderBy(member => member.Id != members.Self).Select(FactsOf);
        return group with { Pods = group.Pods.FindAll(pod => nodes.Any(node => WhyNever(node, pod.Template) is null)) };
    }

    NodeFacts FactsOf(Member member) => Hearsay.Facts(member, slots.SettingsOf(member.Id), Hearsay.Free(member));

    GroupBid Bid(Member member, VolumeGroup group)
    {
        var facts = FactsOf(member);
        if (group.Pods.Count == 0) return GroupBid.Of(GroupRules.None, facts).ForCopy(member.Capacity);
        var never = group.Pods.Select(pod => WhyNever(facts, pod.Template)).FirstOrDefault(why => why is not null);
        var bid = never is not null ? new GroupBid(BidTier.Rejected, 0, never)
            : WhyNotNow(member, facts, group) is { } notNow ? new GroupBid(BidTier.Reserved, 0, notNow)
            : GroupBid.Best;
        return bid.ForCopy(member.Capacity);
    }

    /// <summary>As if the node were empty, ready and not cordoned.</summary>
    static string? WhyNever(NodeFacts node, PodTemplate pod)
    {
        var ideal = node with { Unschedulable = false, Unready = "", LostRuntimes = "", Free = node.Allocatable };

        // Gossip tells only which devices and extended resources are free, not which exist.
        var fits = ResourceFilter.Fits(pod.Requests with { Extended = [] }, node.Allocatable);
        return fits && Filtering.PassesFixed(pod, ideal) ? null : Filtering.Check(pod, ideal).Reason;
    }

    /// <summary>Whether all pods fit together, in place of those of the group that the node has.</summary>
    string? WhyNotNow(Member member, NodeFacts node, VolumeGroup group)
    {
        var free = node.Free;
        HashSet<HostPort> taken = [];
        var hasOwn = false;
        foreach (var admission in slots.AdmissionsOf(member.Id))
        {
            if (admission.HasEnded || slots.Find(admission.Run.Pod) is not { } pod) continue;
            if (group.IsUsedBy(pod))
            {
                free = free.GivenBack(pod.Template.Requests);
                hasOwn = true;
            }
            else taken.UnionWith(PortsOf(pod));
        }
        foreach (var pod in group.Pods)
        {
            // Rules between pods may object to the group's own, which would be just the same on any other node.
            var around = hasOwn || FollowsGroup(pod, group) ? default : placed.Around(pod);
            var facts = node with { Free = free, Taken = taken, Around = around };
            if (!Filtering.Passes(pod.Template, facts)) return Filtering.Check(pod.Template, facts).Reason;
            free -= pod.Template.Requests;
            taken.UnionWith(PortsOf(pod));
        }
        return null;
    }

    /// <summary>It requires a neighbour that moves with it.</summary>
    static bool FollowsGroup(Slot pod, VolumeGroup group) => pod.Rules is { } rules
        && rules.Affinity.Any(tally => group.Pods.Exists(other => other != pod && other.Rules?.CountedIn.Contains(tally) == true));

    static IEnumerable<HostPort> PortsOf(Slot pod) => pod.Template.HostPorts.IsDefault ? [] : pod.Template.HostPorts;
}
