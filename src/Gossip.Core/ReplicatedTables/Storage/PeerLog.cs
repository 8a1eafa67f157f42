using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Replication;

/// <summary>
/// Writes down where others are, and how this node stands with them, as it changes. Nothing waits for it: after a power cut the last
/// second of it may be missing.
/// </summary>
sealed class PeerLog(NodeConfig config, Replica replica, IMemberList members)
{
    /// <summary>Nobody becomes lost or forgotten in seconds.</summary>
    static readonly TimeSpan ReviewEvery = TimeSpan.FromSeconds(10);

    readonly KnownPeers known = replica.Peers;
    Instant started, reviewAt;

    public void Start(Turn turn)
    {
        started = turn.Monotonic;
        reviewAt = started + ReviewEvery;
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.Node == members.Self || change.After is not { } member) return;
        var standing = member.State switch
        {
            MemberState.Left => PeerStanding.Left,
            _ when member.IsGuest => PeerStanding.Forgotten, // nobody waits for it after a restart
            MemberState.Dead => known.StandingOf(member.Id) ?? PeerStanding.Lost, // for how long is seen in a review
            _ => PeerStanding.MayRunPods,
        };
        Write(new KnownPeer(member.Id, member.Address, standing), turn);
    }

    /// <summary>Looks for those who have been dead, or have not been met in this life, for too long to count as peers.</summary>
    public void Review(Turn turn)
    {
        if (turn.Monotonic < reviewAt) return;
        reviewAt = turn.Monotonic + ReviewEvery;
        foreach (var peer in known.InOrder())
        {
            var member = members.Find(peer.Node);
            if (member is { IsLive: true } or { State: MemberState.Left }) continue;
            var missedFor = turn.Monotonic - (member?.Since ?? started);
            var standing = missedFor >= config.Timings.DeadRecord ? PeerStanding.Forgotten
                : missedFor >= config.Timings.PartitionGrace ? PeerStanding.Lost
                : PeerStanding.MayRunPods;
            if (member is null && peer.Address != NodeAddress.None && members.Remembered?.Has(peer.Node) == false)
                standing = PeerStanding.Left;
            if (standing < peer.Standing) Write(peer with { Standing = standing }, turn);
        }
    }

    void Write(in KnownPeer peer, Turn turn)
    {
        if (known.Set(peer)) replica.Journal.Peer(peer, turn);
    }
}
