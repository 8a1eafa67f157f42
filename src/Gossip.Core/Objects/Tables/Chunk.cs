using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tables;

/// <summary>
/// Points on the ring of node ids. A point belongs to its live successor, as in consistent hashing (Karger et al., 1997). At most 1,024
/// alike slots (workload, template, ordinals) make a chunk.
/// </summary>
static class Chunk
{
    internal const int Size = 1024;

    /// <summary>How far behind a point a node comes on the ring: the nearest live one is the auctioneer.</summary>
    public static ulong Distance(ulong point, NodeId node) => unchecked(node.Value - point);

    /// <summary>
    /// 0 when this node is the auctioneer of a point, k when k live nodes come before it, -1 when it is not on the ring: it leaves.
    /// </summary>
    public static int RankOfSelf(this IMemberList members, ulong point)
    {
        var live = members.Live;
        var own = members.Successor(members.Self.Value);
        return own < live.Length && live[own].Id == members.Self ? (own - members.Successor(point) + live.Length) % live.Length : -1;
    }
}
