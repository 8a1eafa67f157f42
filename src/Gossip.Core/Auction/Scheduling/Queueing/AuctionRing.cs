using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Decides which node auctions a pod: the ring owner of its namespace, and after a silence the next node. It also holds back a node
/// that has just become an owner, since the previous one may be placing the same pods.
/// </summary>
sealed class AuctionRing(NodeTimings timings, IMemberList members, ITables tables)
{
    /// <summary>Up to this size each join moves a large share of the ring, and asking every node costs little.</summary>
    const int SmallCluster = 8;

    /// <summary>Of the nodes before it on the ring, a node that takes over asks so many first.</summary>
    const int MaxConsulted = 3;

    readonly Dictionary<NodeId, Instant> lastActive = [];
    bool isAlone = members.Live.Length <= 1;
    Instant? becameOwner, previousOwnerStopped;

    /// <summary>Enough for news of this node to reach the previous auctioneer, and for its last placements to come back.</summary>
    public TimeSpan GossipDelay => 5 * timings.GossipInterval;

    /// <summary>A pod that only one node can take is auctioned by that node, unless it is part of a gang.</summary>
    public ulong PointOf(Slot slot) => slot is { Gang: null, Home: { } home } ? home.Value : StableHash.Of(slot.Workload.Namespace);

    /// <returns>Whether some pod may have another auctioneer now.</returns>
    public bool OnMember(in MemberChange change, Instant now)
    {
        if (change.After is null) lastActive.Remove(change.Node);

        if (isAlone && members.Live.Length > 1) becameOwner = now;
        isAlone = members.Live.Length <= 1;

        // Unlike one that dies, a node that is stopped hands its namespaces on while its last awards are still on their way.
        if (change is { ChangesLiveness: true, After.State: MemberState.Away or MemberState.Left } && !members.Live.IsEmpty
            && OwnerOf(change.Node.Value) == members.Self) previousOwnerStopped = now;
        return change.ChangesLiveness;
    }

    /// <summary>A pod was placed without an award of this node, so its ring owner is at work.</summary>
    public void OnPlacedByOther(Slot slot, Instant now)
    {
        if (!members.Live.IsEmpty) lastActive[OwnerOf(PointOf(slot))] = now;
    }

    /// <summary>When this node takes over from the <paramref name="rank"/> nodes before it, unless they show a sign of life.</summary>
    /// <param name="backlog">Pods that the owner has to place. A long queue is no silence.</param>
    public Instant TakeoverAt(ulong point, int rank, Instant lastSign, int backlog)
    {
        var owner = OwnerOf(point);
        var ownerActive = lastActive.GetValueOrDefault(owner);
        var silence = timings.AuctioneerSilence + RoundTimeouts.WorkOf(backlog) + Timeouts.OverloadGrace(members.LagWith(owner));
        return (ownerActive > lastSign ? ownerActive : lastSign) + rank * silence;
    }

    /// <summary>The suspects that are next on the ring. The one whose pod is replaced early may be its auctioneer.</summary>
    public int SuspectsAhead(ulong point, int rank) => Ahead(point, rank).TakeWhile(member => member.State == MemberState.Suspect).Count();

    /// <summary>Until when a new owner starts no round; the past if it may.</summary>
    public Instant HandoverEnds(Instant now)
    {
        if (isAlone) return default;
        if (becameOwner + GossipDelay is { } joined && now < joined) return joined;
        if (previousOwnerStopped + timings.GossipInterval is { } handedOn && now < handedOn) return handedOn;
        return !tables.HasSynced && now < becameOwner + timings.Comeback ? now + timings.GossipInterval : default;
    }

    /// <summary>The previous auctioneer's last award may be with a node that is slow to write it.</summary>
    public bool IsNewOwner(Instant now) => now < becameOwner + timings.Comeback || now < previousOwnerStopped + GossipDelay;

    /// <summary>The nodes that a round asks only to hear whether another node is placing the same pods.</summary>
    public IEnumerable<Member> ToConsult(ulong point, Instant now) =>
        IsNewOwner(now) && members.Live.Length <= SmallCluster
            ? members.Live.ToArray()
            : Ahead(point, Math.Min(members.RankOfSelf(point), MaxConsulted)).Where(member => member.State == MemberState.Alive);

    /// <summary>Whether a round must hear from a node that it asked before it awards anything.</summary>
    public bool MustRespond(NodeId node, ulong point, Instant now) =>
        members.Find(node) is { IsLive: true } member && (IsNewOwner(now) || member.State == MemberState.Alive && IsAhead(node, point));

    public bool IsAhead(NodeId node, ulong point) => Chunk.Distance(point, node) < Chunk.Distance(point, members.Self);

    /// <summary>
    /// Whether a live node before this one has published a failed round for the run. It waits for capacity as long as that takes.
    /// </summary>
    public bool IsAnothers(Slot slot, ulong point)
    {
        foreach (var row in slot.Facts is { } facts ? facts.Rounds : [])
        {
            var round = PodFacts.HeadOf(row);
            if (round.Run.Epoch == slot.NextEpoch && round.Winner == NodeId.None && IsAhead(round.Auctioneer, point)
                && members.Find(round.Auctioneer) is { IsLive: true }) return true;
        }
        return false;
    }

    public Member OwnerOf(string @namespace) => members.Live[members.Successor(StableHash.Of(@namespace))];

    NodeId OwnerOf(ulong point) => members.Live[members.Successor(point)].Id;

    IEnumerable<Member> Ahead(ulong point, int count)
    {
        var first = members.Successor(point);
        for (var i = 0; i < count; i++) yield return members.Live[(first + i) % members.Live.Length];
    }
}
