using Gossip.Core.Groups;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;

namespace Gossip.Core.Volumes;

/// <summary>Chooses where a volume's second copy is, so that its pods can run there, and when the owner changes.</summary>
sealed class ReplicaPlanner(IMemberList members, SlotTable slots, ClaimBook claims, GroupAuction auction)
{
    /// <summary>Volumes that move together arrive one after the other, so a short separation is no reason to move.</summary>
    static readonly TimeSpan FollowAfter = TimeSpan.FromSeconds(10);

    static readonly IFilter[] Requirements =
        [new NodeNameFilter(), new NodeSelectorFilter(), new NodeAffinityFilter(), new RuntimeFilter()];
    static readonly IFilter[] Reservations = [new CordonFilter(), new TaintFilter()];

    readonly Dictionary<Uid, Instant> separatedSince = []; // looked up only

    public VolumeGoals Plan(LocalVolume volume, PlanVolume request, Instant now)
    {
        if (request.Record is not { } record) return new VolumeGoals();
        var pods = claims.PodsOf(volume.Claim).ToList();
        if (NodeId.Of(record.Owner) != members.Self) return new VolumeGoals { IsOwnerLost = IsLost(record.Owner, pods, now) };

        var group = GroupOf(volume);
        var candidates = Candidates(group.Min(one => one.Uid), pods).Where(one => !request.Avoid.Contains(one.Member.Name)).ToList();
        var wanted = request.MoveTo.Length > 0 ? request.MoveTo : Leader(volume, group, now);
        if (wanted is null && group.TrueForAll(one => one.IsReplicated) && IsUnwelcome(pods))
            wanted = candidates.Where(one => one.Bid.Tier == BidTier.Ready).Select(one => one.Member.Name).FirstOrDefault();
        if (wanted is not null && candidates.Exists(one => one.Member.Name == wanted))
        {
            // The pods stop once, when all that they need has arrived.
            var together = group.Where(one => one.IsReplicated && one.Uid != volume.Uid && one.Node == record.Owner);
            var areReady = together.All(one => one.Replica is { IsInSync: true } replica && replica.Node == wanted);
            return new VolumeGoals { Replica = wanted, HandsOver = areReady };
        }

        var best = candidates.Where(one => one.Bid.Tier is not (BidTier.BadDisk or BidTier.Leaving)).FirstOrDefault();
        var isUnsuited = candidates.Exists(one =>
            one.Member.Name == record.Replica && one.Bid.Tier is BidTier.Reserved or BidTier.Rejected);
        var stays = record.Replica.Length > 0 && !IsLost(record.Replica, [], now)
            && !(isUnsuited && best is { Member: not null, Bid.Tier: BidTier.Ready });
        return new VolumeGoals { Replica = stays ? record.Replica : best.Member?.Name ?? "" };
    }

    /// <summary>The pods cannot start on this node. A cordon or a taint alone moves none that runs.</summary>
    bool IsUnwelcome(List<Slot> pods) => pods.Count > 0 && BidOf(members.Find(members.Self)!, pods).Tier is var tier
        && (tier == BidTier.Rejected
            || tier == BidTier.Reserved && !pods.Exists(pod => pod.Admissions.Any(one => one.Node == members.Self)));

    public void Forget(Uid claim) => separatedSince.Remove(claim);

    /// <summary>A volume moves when its pods would be replaced, so not while their node restarts.</summary>
    public bool IsLost(string node, List<Slot> pods, Instant now) =>
        !slots.Nodes.Answers(NodeId.Of(node), pods.Max(pod => pod.Template.LossGrace), now);

    /// <summary>Volumes of one group rank the nodes alike, so that their copies are together too.</summary>
    IEnumerable<CopyCandidate> Candidates(Uid group, List<Slot> pods)
    {
        var seed = StableHash.Of(group.ToString());
        var able = members.Live.ToArray().Where(member => member.Id != members.Self && ReplicaNodes.IsAble(member));
        return CopyCandidate.InOrder(
            able.Select(one => new CopyCandidate(one, BidOf(one, pods), auction.ZoneOf(one.Id), CopyCandidate.RankOf(seed, one.Id))),
            [auction.ZoneOf(members.Self)]);
    }

    GroupBid BidOf(Member member, List<Slot> pods)
    {
        var facts = Hearsay.Facts(member, slots.SettingsOf(member.Id), default) with { LostRuntimes = "" };
        PodTemplate[] templates = pods.Count > 0 ? [.. pods.Select(pod => pod.Template)] : [GroupRules.None.Template];
        string? Objection(IFilter[] filters) =>
            templates.SelectMany(pod => filters.Select(filter => filter.Check(pod, facts).Reason)).FirstOrDefault(why => why is not null);
        var bid = pods.Count > 0 && Objection(Requirements) is { } mismatch ? new GroupBid(BidTier.Rejected, 0, mismatch)
            : Objection(Reservations) is { } reserved ? new GroupBid(BidTier.Reserved, 0, reserved)
            : GroupBid.Best;
        return bid.ForCopy(member.Capacity);
    }

    /// <summary>This volume and those that must be on the same node, because pods use them together, directly or not.</summary>
    List<LocalVolume> GroupOf(LocalVolume volume)
    {
        List<ObjectName> names = [volume.Claim];
        for (var i = 0; i < names.Count; i++)
            foreach (var pod in claims.PodsOf(names[i]))
                names.AddRange([.. pod.Template.Volumes.OfType<ClaimVolume>().Select(one => ClaimBook.NameOf(one, pod))
                    .Concat(ClaimBook.CompanionsOf(pod)).Except(names)]);
        var others = names.Skip(1).Select(name => slots.Objects.Find(name) is { } claim ? LocalVolume.Of(claim) : null);
        return [volume, .. others.OfType<LocalVolume>()];
    }

    /// <summary>The node to follow the group to, if it is another. A volume that is not replicated cannot follow, so it leads.</summary>
    string? Leader(LocalVolume volume, List<LocalVolume> group, Instant now)
    {
        var leader = group.MinBy(one => (one.IsReplicated, one.Uid))!;
        if (NodeId.Of(leader.Node) == members.Self)
        {
            Forget(volume.Uid);
            return null;
        }
        separatedSince.TryAdd(volume.Uid, now);
        return now >= separatedSince[volume.Uid] + FollowAfter ? leader.Node : null;
    }
}
