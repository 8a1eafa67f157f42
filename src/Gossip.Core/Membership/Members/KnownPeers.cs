using Gossip.Core.Primitives;

namespace Gossip.Core.Membership;

/// <summary>How this node stands with another that it has met. Numbers are the disk's format; a greater one is tried first.</summary>
enum PeerStanding : byte
{
    /// <summary>It left: nobody looks for it.</summary>
    Left = 0,

    /// <summary>Dead for so long that its record is forgotten, or a guest; only its address is kept.</summary>
    Forgotten = 1,

    /// <summary>Dead for longer than the grace of a partition: what it ran is elsewhere.</summary>
    Lost = 2,

    /// <summary>Alive, or away, or dead for a short while.</summary>
    MayRunPods = 3,
}

/// <summary>Where another node was last, and how this one stood with it.</summary>
readonly record struct KnownPeer(NodeId Node, NodeAddress Address, PeerStanding Standing);

/// <summary>
/// Whom this node has met, as its store keeps it: a restarted node finds its cluster again although every seed is gone, and knows that
/// it was not alone. The newest <see cref="Most"/>; the least useful are forgotten first.
/// </summary>
sealed class KnownPeers
{
    /// <summary>4,096 x 21 B = 86 kB of a snapshot.</summary>
    public const int Most = RememberedAddresses.Most;

    readonly Dictionary<NodeId, (KnownPeer Peer, ulong Order)> known = []; // enumerated only to be sorted
    ulong last;

    public int Count => known.Count;

    public PeerStanding? StandingOf(NodeId node) => known.TryGetValue(node, out var held) ? held.Peer.Standing : null;

    /// <summary>False when that is what is known already.</summary>
    public bool Set(in KnownPeer peer)
    {
        if (peer.Standing == PeerStanding.Left) return known.Remove(peer.Node);
        if (known.TryGetValue(peer.Node, out var held) && held.Peer == peer) return false;
        known[peer.Node] = (peer, ++last);
        if (known.Count > Most) known.Remove(known.Values.MinBy(each => (each.Peer.Standing, each.Order)).Peer.Node);
        return true;
    }

    /// <summary>By standing, then by when it was met: the last is the first to try.</summary>
    public KnownPeer[] InOrder() =>
        [.. known.Values.OrderBy(each => each.Peer.Standing).ThenBy(each => each.Order).Select(each => each.Peer)];
}
