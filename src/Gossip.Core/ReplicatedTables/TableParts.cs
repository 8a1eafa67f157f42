using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core;

/// <summary>How rows merge, spread and reach the disk.</summary>
sealed class TableParts
{
    public TableParts(NodeConfig config, StoreContents contents, RandomStream random, SharedRows? shared, MembershipParts membership)
    {
        var swim = membership.Swim;
        Replicator = new Replicator(config, contents, random.For("replication"), membership.Outbox, swim, shared);
        swim.Recall(Replicator.Peers);

        // Members and rows share the spare bytes of each datagram.
        membership.Outbox.Piggyback = new Rumours(swim, Replicator);
    }

    public Replicator Replicator { get; }
}
