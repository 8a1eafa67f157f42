using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Templates;
using Gossip.Core.Turns;

namespace Gossip.Core.Groups;

/// <summary>
/// Computes the hosts' bids for groups. A group reserves nothing, so a bid follows from replicated facts and needs no round of messages.
/// That also lets each side of a partition place its own.
/// </summary>
sealed class GroupAuction(IMemberList members, SlotTable slots) : INodePart, IMemberObserver, ISlotObserver
{
    static readonly IFilter[] CodeAndLabels = [new RuntimeFilter(), new NodeAffinityFilter()];

    readonly HashSet<NodeId> restarting = [];
    ulong changes;
    bool watchesPods;

    /// <summary>Grows whenever a bid, or the set of bidders, may have changed.</summary>
    public ulong Version => changes + slots.Nodes.SettingsChanges;

    /// <summary>Whether hosts are missing. A host that is alone by design is promised no second copy.</summary>
    public bool MissesHosts
    {
        get
        {
            foreach (var member in members.All)
            {
                if (member.IsWitness) continue;
                if (member.IsLive ? IsHung(member) : member.State != MemberState.Left && !members.IsDeleted(member.Id)) return true;
            }
            return members.Missed > 0;
        }
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.Before is not { } before || change.After is not { } after || Facts(before) != Facts(after)) changes++;

        static (bool, bool, bool, bool, ulong, bool, BidTier) Facts(Member member) => (
            member.IsLive, member.Capacity.HasStarted, member.Capacity.IsStopping, member.Capacity.IsNetworkSlow, member.Incarnation.Boot,
            member.Capacity.IsDiskHung, GroupBid.Best.ForCopy(member.Capacity).Tier);
    }

    /// <summary>Whether the host counts as down for storing data. If all disks hang, moving would gain nothing.</summary>
    public bool IsHung(Member member) =>
        member.Capacity.IsDiskHung && members.Live.ToArray().Any(other => !other.IsWitness && !other.Capacity.IsDiskHung);

    public void OnSlots(List<PodId> pods, Turn turn)
    {
        if (watchesPods && pods.Count > 0) changes++;
    }

    /// <summary>See <see cref="RestartWatch"/>.</summary>
    public bool KeepsRestarting(NodeId node) => restarting.Contains(node);

    public void SetRestarting(NodeId node, bool isRestarting)
    {
        if (isRestarting ? restarting.Add(node) : restarting.Remove(node)) changes++;
    }

    /// <summary>For running the group's code.</summary>
    public GroupBid BidOf(Member member, GroupRules rules)
    {
        var bid = GroupBid.Of(rules, Hearsay.Facts(member, slots.SettingsOf(member.Id), default));
        if (KeepsRestarting(member.Id) && bid.Tier < BidTier.Leaving) bid = bid with { Tier = BidTier.Leaving, Why = "keeps restarting" };
        if (member.Capacity.IsNetworkSlow && bid.Tier != BidTier.Rejected)
            bid = bid with { Tier = BidTier.BadDisk, Why = "network is too slow" };
        if (IsHung(member) && bid.Tier != BidTier.Rejected) bid = bid with { Tier = BidTier.BadDisk, Why = "disk hangs" };
        if (rules.Template.PodAffinity is not { IsNone: false } neighbours) return bid;
        watchesPods = true;
        if (neighbours.Required.FirstOrDefault(term => !Runs(member, term)) is { } missing)
            return new GroupBid(BidTier.Rejected, 0, $"runs no pod {missing.Pods}");
        return neighbours.RequiredAnti.FirstOrDefault(term => Runs(member, term)) is { } shunned
            ? new GroupBid(BidTier.Rejected, 0, $"runs a pod {shunned.Pods}")
            : bid;
    }

    /// <summary>The live hosts that have the code of some exclusive instances, and meet their placement options.</summary>
    public IEnumerable<NodeId> FindStatefulHosts()
    {
        var templates = InstanceIndex.FindStatefulTemplates(slots.Objects);
        return from member in members.Live.ToArray()
               let facts = Hearsay.Facts(member, slots.SettingsOf(member.Id), default)
               where templates.Any(template => Array.TrueForAll(CodeAndLabels, filter => filter.Check(template, facts).Reason is null))
               select member.Id;
    }

    /// <summary>The bids for storing the group's data, of this host and of the live ones that are no witnesses.</summary>
    /// <param name="isStopping">This host knows of its shutdown before its own record says so.</param>
    public List<CopyCandidate> Candidates(string group, GroupRules rules, bool isStopping = false)
    {
        var (seed, self) = (StableHash.Of(group), members.Find(members.Self)!);
        List<CopyCandidate> candidates = [Candidate(self)];
        foreach (var member in members.Live)
            if (member.Id != self.Id && !member.IsWitness) candidates.Add(Candidate(member));
        return candidates;

        CopyCandidate Candidate(Member member) => new(
            member, BidOf(member, rules).ForCopy(member.Capacity, isStopping && member.Id == self.Id), ZoneOf(member.Id),
            CopyCandidate.RankOf(seed, member.Id));
    }

    public bool IsCordoned(NodeId node) => slots.SettingsOf(node).Unschedulable;

    public string ZoneOf(NodeId node) => Siblings.ZoneOf(slots.SettingsOf(node).Labels);

    bool Runs(Member member, PodTerm term) => slots.AdmissionsOf(member.Id).Any(placed =>
        slots.Find(placed.Run.Pod) is { IsDesired: true } slot && slot.Counts(placed)
        && term.Pods.Matches(slot.Labels, slot.Workload.Namespace, "default", _ => Labels.Empty));
}
