using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Core.Queues;

/// <summary>One process of a host. A restarted host is another peer, because it may have lost its disk.</summary>
readonly record struct QueuePeer(NodeId Id, ulong Boot);

/// <summary>
/// Where a queue lives, by this node's member list: the two live hosts with the highest hash of queue and host are its homes, the first
/// of them its owner. Source: Thaler and Ravishankar, "Using name-based mappings to increase hit rates", 1998 (rendezvous hashing).
/// </summary>
/// <param name="Homes">The owner, and the backup if there is a second host.</param>
/// <param name="Nearby">The other hosts that are likely to have been homes before.</param>
sealed record QueuePlacement(QueuePeer[] Homes, NodeId[] Nearby)
{
    const int Copies = 2, MaxNearby = 8;

    public QueuePeer Owner => Homes[0];

    public bool IsHome(NodeId node) => Array.Exists(Homes, home => home.Id == node);

    public static QueuePlacement Of(string queue, QueueHost host)
    {
        var (self, seed) = (host.Members.Self, StableHash.Of(queue));
        List<Member> ranked = [host.Members.Find(self)!];
        foreach (var member in host.Members.Live)
            if (member.Id != self && member.Supports(Protocol.Queues)) ranked.Add(member);
        ranked.Sort((a, b) => StableHash.Mix(seed, b.Id.Value).CompareTo(StableHash.Mix(seed, a.Id.Value)));
        var homes = ranked.OrderBy(member => member.Id == self && host.IsStopping ? Math.Max(1, Tier(member)) : Tier(member)).Take(Copies);
        return new QueuePlacement(
            [.. homes.Select(member => new QueuePeer(member.Id, member.Incarnation.Boot))],
            [.. ranked.Select(member => member.Id).Where(node => node != self).Take(MaxNearby)]);
    }

    public static bool MayMove(in MemberChange change) =>
        change.Before is not { } before || change.After is not { } after || Tier(before) != Tier(after)
        || before.Incarnation.Boot != after.Incarnation.Boot || before.Release != after.Release;

    /// <summary>A host that is stopping or has a bad disk is a home only when there is no other.</summary>
    static int Tier(Member member) =>
        !member.IsLive ? 3
        : member.Capacity.Disk is DiskState.Full or DiskState.Failing ? 2
        : member.Capacity.IsStopping || member.Capacity.Disk == DiskState.Slow ? 1
        : 0;
}
