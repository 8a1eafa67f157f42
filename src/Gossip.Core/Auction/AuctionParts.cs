using Gossip.Core.Groups;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Turns;

namespace Gossip.Core;

/// <summary>Where pods, owners and replicas go.</summary>
sealed class AuctionParts
{
    public AuctionParts(
        NodeConfig config, SchedulingRules rules, RandomStream random, MembershipParts membership, TableParts tables, ObjectParts objects)
    {
        var swim = membership.Swim;
        var outbox = membership.Outbox;
        var rows = tables.Replicator;
        var slots = objects.Slots;
        Room = new OwnRoom(config, objects.Placed, swim);
        if (rows.IsDamaged) Room.Capacity.BeginDamaged(rows.Damage, rows.NeedsPeer);

        var ring = new AuctionRing(config.Timings, swim, rows);
        var open = new OpenPods(config.Timings, slots, objects.Placed, swim, ring);
        Groups = new GroupAuction(swim, slots);
        Bidder = new Bidder(config, slots, objects.Placed, objects.Typical, Room, ring, open, swim, rows, outbox, rules);
        Auctioneer = new Auctioneer(
            config, slots, objects.Placed, objects.Typical, objects.Budgets, ring, open, swim, rows, rows, random.For("auction"), outbox,
            rules);
        Rules = rules;

        // The bidder and the auctioneer both read the open pods, and neither reads the other.
        Bidding = [new LargestNode(swim, objects.Typical.Use), open, Groups, new RestartWatch(swim, Groups, Room, outbox), Bidder];
    }

    public SchedulingRules Rules { get; }
    public OwnRoom Room { get; }
    public GroupAuction Groups { get; }
    public Bidder Bidder { get; }
    public Auctioneer Auctioneer { get; }

    /// <summary>The parts that know what is unplaced, and bid for it.</summary>
    public INodePart[] Bidding { get; }
}
