using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Keeps this node from calling an auction that another node may be calling, or has just decided. Both would place the pod, and it would
/// run twice until they heard of each other.
/// </summary>
sealed class AuctionHandover(NodeTimings timings, IMemberList members, ITables tables)
{
    /// <summary>Up to this size each join moves a large share of the ring, and inviting every node costs little.</summary>
    const int SmallCluster = 8;

    readonly Dictionary<NodeId, Instant> lastActive = [];
    bool isAlone = members.Live.Length <= 1;
    Instant? joinedAt;

    /// <summary>Enough for news of this node to reach the previous auctioneer, and for its last placements to come back.</summary>
    TimeSpan GossipDelay => 5 * timings.GossipInterval;

    public void OnMember(in MemberChange change, Instant now)
    {
        if (change.After is null) lastActive.Remove(change.Node);
        if (isAlone && members.Live.Length > 1) joinedAt = now;
        isAlone = members.Live.Length <= 1;
    }

    /// <summary>A pod was placed without a round of this node, so its ring owner is at work.</summary>
    public void OnPlacedByOther(Auction auction, Instant now)
    {
        if (OwnerOf(auction) is { } owner) lastActive[owner] = now;
    }

    public void OnInvited(Auction auction, NodeId by, Instant now)
    {
        if (OwnerOf(auction) == by) lastActive[by] = now;
    }

    /// <summary>
    /// A new run is to be auctioned. If nothing here explains why the last one is over, news is probably on its way: either its placement,
    /// or the change to the workload that made its node remove it.
    /// </summary>
    public void OnNewRun(Auction auction, Slot slot, Instant now)
    {
        var last = slot.GreatestEpoch;
        if (last == Epoch.None || slot.Home is not null || last < slot.LeastEpoch || slot.FailedEpochs.Contains(last)) return;
        if (slot.Gang is not null || slot.Admissions.Any(known => known.Run.Epoch == last)) return;
        if (slot.LastRound is { } round && round.Run.Epoch == last && round.Winner != NodeId.None && IsGoingAway(round.Winner)) return;
        auction.MayBePlaced = true;
        if (auction.NextRound < now + GossipDelay) auction.WaitUntil(now + GossipDelay);
    }

    /// <summary>
    /// Whether to award nothing yet, because an invited node knows more than this one. The wait is bounded, since that node may be
    /// stale or stuck itself.
    /// </summary>
    public bool IsContested(Auction auction, Instant now)
    {
        var isTakingOver = IsTakingOver(now);
        foreach (var candidate in auction.Round.Asked)
            if (candidate.State == AnswerState.Refused && Contests(auction, candidate.Why)
                || candidate.State == AnswerState.Silent && isTakingOver && members.Find(candidate.Node) is { IsLive: true })
                return now - (auction.ContestedSince ??= now) < timings.Comeback;
        if (!isTakingOver) return false;
        foreach (var member in members.Live)
            if (member.Capacity.Disk == DiskState.Slow) return true; // it is not invited, and may be writing a placement
        return false;
    }

    /// <summary>The least number of nodes that a round invites, as far as there are so many.</summary>
    public int MinWidth(Instant now) => IsTakingOver(now) && members.Live.Length <= SmallCluster ? SmallCluster : 0;

    /// <summary>
    /// This node has just joined, and the previous auctioneer's last award may be with a node that is slow to write it. So a round needs
    /// a response from each invited node, and in a small cluster it invites all.
    /// </summary>
    bool IsTakingOver(Instant now) => now < joinedAt + timings.Comeback;

    /// <summary>Until when an auction that is due must wait; null if it may be called now.</summary>
    public Instant? WaitsUntil(Auction auction, Slot slot, Instant now)
    {
        if (slot.Home is not null) return null; // only one node can take it
        if (joinedAt is { } joined && !isAlone)
        {
            if (now < joined + GossipDelay) return joined + GossipDelay;
            if (!tables.HasSynced && now < joined + timings.Comeback) return now + timings.GossipInterval;
        }

        // An owner with a long queue is not silent, although it has not reached this pod yet.
        return OwnerOf(auction) is { } owner && owner != members.Self && lastActive.TryGetValue(owner, out var active)
            && now < active + timings.AuctioneerSilence
            ? active + timings.AuctioneerSilence
            : null;
    }

    static bool Contests(Auction auction, string why) =>
        why is Objections.AlreadyRuns or Objections.NotWanted || why.StartsWith(Objections.HoldsBidFor, StringComparison.Ordinal)
        || auction.MayBePlaced && why.EndsWith(Objections.HasIt, StringComparison.Ordinal);

    bool IsGoingAway(NodeId node) =>
        members.Find(node) is { } member && (!member.IsLive || member.Capacity.Unready is { Length: > 0 } and not Capacity.Starting);

    NodeId? OwnerOf(Auction auction) => members.Live.IsEmpty ? null : members.Live[members.Successor(auction.Point)].Id;
}
