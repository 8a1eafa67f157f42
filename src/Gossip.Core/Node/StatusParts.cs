using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Nodes;
using Gossip.Core.Pods;
using Gossip.Core.Turns;
using Gossip.Core.Upgrades;

namespace Gossip.Core;

/// <summary>The node's status in its cluster: its clock and identity, whether it may decide, and which members are gone.</summary>
sealed class StatusParts
{
    public StatusParts(
        NodeConfig config, MembershipParts membership, TableParts tables, ObjectParts objects, AuctionParts auction,
        ControllerParts controllers, RangeBook ranges, ulong lastBoot)
    {
        var swim = membership.Swim;
        var rows = tables.Replicator;
        Clock = new ClockMonitor(swim, rows.Stamps);
        Identity = new ClusterIdentity(config.Timings, swim, objects.Slots.Objects, objects.Voters, rows.Own);
        Authority = new AuthorityWatch(
            config, swim, objects.HasMetOthers, controllers.Alone.HadPeers, () => objects.Voters.List?.Ids ?? [])
        {
            IsCatchingUp = () => rows.IsCatchingUp,
            HoldsRunLocks = objects.Slots.Locks.AreHeldBy,
        };
        swim.AuthorityWatch = Authority;
        NewerData = new NewerDataWatch(config, rows.Table, objects.Slots.Objects, swim, auction.Room.Capacity);
        Conditions =
        [
            new LagAnnouncer(swim), NewerData, new HostControl(swim, objects.Slots, auction.Room),
            new OverflowWriter(swim, objects.Slots, rows),
        ];
        Deletion = new NodeDeletion(swim, objects.Slots.Objects, objects.Voters, rows);
        var roster = new RosterStore(swim.Roster, rows.Own, membership.Outbox);
        roster.Load(lastBoot);
        FormerMembers =
        [
            new MemberMemory(config.Timings, rows.Own, swim, swim.Former), Deletion,
            new RosterController(config, swim, Authority, membership.Coordinator, objects.Voters, roster, membership.Outbox),
            new NodeRetirement(config.Timings, swim, membership.Coordinator, objects.Slots, ranges, objects.Claims, objects.Voters, rows),
            new LossSettlement(swim, membership.Coordinator, objects.Slots.Objects, rows),
        ];
    }

    public ClockMonitor Clock { get; }
    public ClusterIdentity Identity { get; }
    public AuthorityWatch Authority { get; }
    public NewerDataWatch NewerData { get; }
    public NodeDeletion Deletion { get; }

    /// <summary>The parts that tell peers when this node is overloaded or has data that it cannot read, and its labels and offer.</summary>
    public INodePart[] Conditions { get; }

    /// <summary>The parts that track dead and deleted members, and retire them.</summary>
    public INodePart[] FormerMembers { get; }
}
