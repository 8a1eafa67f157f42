using Gossip.Core.Groups;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;

namespace Gossip.Core.Volumes;

/// <summary>Chooses where one volume's second copy is, so that its pods can run there, and when the owner changes.</summary>
sealed class ReplicaPlanner(IMemberList members, SlotTable slots, ClaimBook claims, ReplicaBids bids)
{
    /// <summary>Volumes that move together arrive one after the other, so a short separation is no reason to move.</summary>
    static readonly TimeSpan FollowAfter = TimeSpan.FromSeconds(10);

    /// <summary>How long a passing obstacle may keep the pods from the owner, and from the replica's node, before the copy moves.</summary>
    static readonly TimeSpan HandOverAfter = TimeSpan.FromSeconds(3), ReplaceAfter = TimeSpan.FromSeconds(20);

    /// <summary>A replica that shuts down serves on for so long, because this machine may be about to shut down too.</summary>
    static readonly TimeSpan DropAfter = TimeSpan.FromSeconds(5);

    /// <summary>A writer that disconnected earlier than this before its node stopped may only be idle.</summary>
    static readonly TimeSpan RecentClient = TimeSpan.FromSeconds(10);

    readonly ReplicaHistory history = new();
    MoveWish? wish;
    string? tooSmall;
    Instant? separatedSince, blockedSince, unsuitedSince, leavingSince, clientSeenAt;

    /// <summary>This machine shuts down, but the owner still needs its vote or its daemon to go on without it.</summary>
    public bool IsNeededByOwner { get; private set; }

    Member Self => members.Find(members.Self)!;

    public void OnSync(string node) => history.OnSync(node);

    /// <summary>The replica's disk has no room for the volume's new size.</summary>
    public void OnTooSmall(string node, Instant now)
    {
        history.OnTooSmall(node, now);
        tooSmall = node;
    }

    public void OnFailure(string node, string? why, Instant now)
    {
        history.OnFailure(node, now);
        if (wish?.Node == node) wish.Failure = why;
    }

    /// <returns>Why the move has failed; null while it goes on.</returns>
    public string? Move(string node, VolumeRecord? record, Instant now)
    {
        if (wish?.Node != node || wish.HasLapsed(now)) wish = new MoveWish(node, now);
        if (record?.Owner == node) wish.OnProgress(now);
        var error = wish.Repeat(now);
        if (error is not null) wish = null;
        return error;
    }

    public VolumeGoals Plan(LocalVolume volume, VolumeRecord? record, CopyStatus copy, Instant now)
    {
        IsNeededByOwner = false;
        if (wish?.HasLapsed(now) == true) wish = null;
        if (record is null) return new VolumeGoals { Stops = Self.IsShuttingDown };
        var group = VolumeGroup.Of(volume, claims, slots.Objects);
        if (record.Owner == Self.Name) return Self.IsShuttingDown ? Leave(record, group, now) : AsOwner(record, group, now);
        separatedSince = blockedSince = unsuitedSince = leavingSince = null;
        return AsOther(record, group, copy, now);
    }

    VolumeGoals AsOther(VolumeRecord record, VolumeGroup group, CopyStatus copy, Instant now)
    {
        var owner = Find(record.Owner);
        if (Self.IsShuttingDown)
        {
            IsNeededByOwner = record.SessionOf(Self.Name) is not null && owner is { IsLive: true, IsShuttingDown: false };
            return new VolumeGoals { Stops = !copy.HasClient || owner is null };
        }
        if (copy.HasClient) clientSeenAt = now;

        // A node that only restarts leaves its writer running. If that has ended too, the whole machine went down.
        var isOff = owner is { IsLive: false, IsShuttingDown: true }
            || owner is { State: MemberState.Away } && copy is { Serving: not null, HasClient: false }
                && clientSeenAt >= owner.Since - RecentClient;
        var grace = group.Pods.Max(pod => pod.Template.LossGrace);
        return new VolumeGoals { IsOwnerLost = isOff || !slots.Nodes.Answers(NodeId.Of(record.Owner), grace, now) };
    }

    /// <summary>A replica that shuts down as well still takes the last writes, so the copies stay in sync for the next start.</summary>
    VolumeGoals Leave(VolumeRecord record, VolumeGroup group, Instant now) => new()
    {
        Replica = IsThere(record.Replica, now) ? record.Replica : "",
        WhyAlone = $"node {Self.Name} is shutting down",
        Stops = true,
        KeepsOwner = Find(record.Replica) is not { IsLive: true, IsShuttingDown: false } || !group.Leader.IsReplicated
            || !group.AreOthersReady(Self.Name, record.Replica),
    };

    VolumeGoals AsOwner(VolumeRecord record, VolumeGroup group, Instant now)
    {
        var isLeaving = HasLasted(ref leavingSince, Find(record.Replica) is { IsShuttingDown: true }, DropAfter, now);
        var current = isLeaving || !IsThere(record.Replica, now) ? "" : record.Replica;
        var destination = Destination(record, group, now);
        var target = destination ?? ChooseReplica(current, record.Successor, group, now);
        var goals = new VolumeGoals { Replica = target, KeepsOwner = current == "" || leavingSince is not null };
        if (target == "") return goals with { WhyAlone = WhyAlone(group) };
        if (target == current)
            return goals with { HandsOver = target == destination && record.IsInSync && group.AreOthersReady(Self.Name, target) };

        // Make before break.
        var overlaps = record.IsInSync && current != "" && Find(current) is not null && Find(target) is not null;
        return overlaps ? goals with { Replica = current, Successor = target } : goals;
    }

    /// <summary>The node that should become the owner; null if this one should stay it.</summary>
    string? Destination(VolumeRecord record, VolumeGroup group, Instant now)
    {
        var node = wish?.Node ?? Leader(group, now) ?? Refuge(record, group, now);
        if (node is null || Find(node) is not { IsLive: true, IsShuttingDown: false } member || !ReplicaNodes.IsAble(member)) return null;
        if (member.Id == members.Self || history.Avoids(node, now)) return null;
        wish?.OnProgress(now);
        return node;
    }

    /// <summary>The node to follow the group to, if it is another.</summary>
    string? Leader(VolumeGroup group, Instant now) =>
        HasLasted(ref separatedSince, group.Leader.Node != Self.Name, FollowAfter, now) ? group.Leader.Node : null;

    /// <summary>Where a pod could start that this node cannot take. A cordon or a lack of room alone moves none that runs.</summary>
    string? Refuge(VolumeRecord record, VolumeGroup group, Instant now)
    {
        var isWaiting = group.Leader.IsReplicated
            && bids.WithRunnablePods(group).Pods.Exists(pod => pod.IsDesired && !pod.IsGated && !pod.Admissions.Any(pod.Counts));
        var tier = isWaiting && !Self.Capacity.IsStopping ? bids.Of(Self, group).Tier : BidTier.Ready;
        var patience = IsLasting(Self, tier) ? TimeSpan.Zero : HandOverAfter;
        if (!HasLasted(ref blockedSince, tier != BidTier.Ready, patience, now)) return null;
        return Choose(group, BidTier.Ready, now, record.Replica, record.Successor);
    }

    string ChooseReplica(string current, string successor, VolumeGroup group, Instant now)
    {
        // A copy on a node that is cordoned or full is better than none.
        if (current == "") return Choose(group, BidTier.Reserved, now) ?? "";
        var isTooSmall = tooSmall == current;
        tooSmall = null;
        if (isTooSmall && Choose(group, BidTier.Ready, now, successor) is { } larger && !history.IsTooSmall(larger, now)) return larger;
        var member = Find(current);
        var tier = member is { IsLive: true } ? bids.Of(member, group).Tier : BidTier.Leaving;
        var patience = member is not null && IsLasting(member, tier) ? TimeSpan.Zero : ReplaceAfter;
        if (!HasLasted(ref unsuitedSince, tier is not (BidTier.Ready or BidTier.Leaving), patience, now)) return current;
        if (tier != BidTier.Reserved) return Choose(group, BidTier.Reserved, now, successor) ?? current;

        // A cordoned machine is about to go off, so a node that cannot take the pods just now is still better.
        var fallback = IsCordoned(current) ? Suited(group, BidTier.Reserved, now).FindAll(node => !IsCordoned(node)) : [];
        return Choose(group, BidTier.Ready, now, successor) ?? First(fallback, successor) ?? current;
    }

    /// <param name="preferred">Nodes that have a copy already, or part of one.</param>
    string? Choose(VolumeGroup group, BidTier worst, Instant now, params string[] preferred) => First(Suited(group, worst, now), preferred);

    static string? First(List<string> suited, params string[] preferred) =>
        Array.Find(preferred, suited.Contains) ?? suited.FirstOrDefault();

    List<string> Suited(VolumeGroup group, BidTier worst, Instant now) =>
    [
        .. bids.Rank(group).Where(one => one.Bid.Tier <= worst).Select(one => one.Member.Name)
            .Where(node => !history.Avoids(node, now)).OrderBy(node => history.IsTooSmall(node, now)),
    ];

    string WhyAlone(VolumeGroup group) => bids.Rank(group) is [{ Bid.Tier: > BidTier.Reserved } best, ..]
        ? $"no other node could run its pods (node {best.Member.Name}: {best.Bid.Why})"
        : "no other node can hold a copy. Start one, and run 'gossip doctor' there";

    /// <summary>An operator has ruled the node out, so waiting does not help.</summary>
    bool IsLasting(Member member, BidTier tier) => tier == BidTier.Rejected || IsCordoned(member.Name);

    bool IsCordoned(string node) => slots.SettingsOf(NodeId.Of(node)).Unschedulable;

    /// <summary>Also while its node restarts.</summary>
    bool IsThere(string node, Instant now) => node != "" && slots.Nodes.Answers(NodeId.Of(node), null, now);

    Member? Find(string node) => node == "" ? null : members.Find(NodeId.Of(node));

    static bool HasLasted(ref Instant? since, bool holds, TimeSpan time, Instant now)
    {
        since = holds ? since ?? now : null;
        return now >= since + time;
    }
}
