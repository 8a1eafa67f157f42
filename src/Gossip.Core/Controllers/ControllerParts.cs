using Gossip.Core.Backups;
using Gossip.Core.Disk;
using Gossip.Core.Disruption;
using Gossip.Core.Floating;
using Gossip.Core.Images;
using Gossip.Core.Leases;
using Gossip.Core.Membership;
using Gossip.Core.Moves;
using Gossip.Core.Network;
using Gossip.Core.Pods;
using Gossip.Core.Pods.Departures;
using Gossip.Core.Pods.Ending;
using Gossip.Core.Pods.Recovery;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Scheduling;
using Gossip.Core.Sleep;
using Gossip.Core.Survival;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Volumes;
using Gossip.Core.Workloads;
using Gossip.Core.Workloads.Scaling;

namespace Gossip.Core;

/// <summary>Rollouts, the pod lifecycle, evictions, addresses and volumes.</summary>
sealed class ControllerParts
{
    readonly NodeConfig config;
    readonly Swim swim;
    readonly Replicator rows;
    readonly ObjectParts objects;
    readonly SlotTable slots;

    /// <param name="onPreempted">For the simulator's checkers.</param>
    public ControllerParts(
        NodeConfig config, AddressIndexes addresses, Action<PodRun, PodRun>? onPreempted, MembershipParts membership, TableParts tables,
        ObjectParts objects, AuctionParts auction, VoterParts voting)
    {
        this.config = config;
        this.objects = objects;
        swim = membership.Swim;
        rows = tables.Replicator;
        slots = objects.Slots;
        var outbox = membership.Outbox;
        var room = auction.Room;
        var hearsay = new Hearsay(slots, objects.Typical, swim);
        var moves = new MoveReasons();

        // The watches come first, because they decide whether the node takes pods at all.
        Disk = new DiskWatch(config.Card.Name, rows, room.Capacity, swim.Health);
        Alone = new AloneWatch(config, rows.Peers, swim, room.Capacity);
        Pods = new PodKeeper(
            config, slots, objects.Placed, addresses.Services, addresses.Ranges, hearsay, swim, rows, rows, room, moves, voting.Leases,
            onPreempted);
        OwnPods = [Disk, Alone, Pods];

        // Whatever moves a pod goes through one evictor, so that disruption budgets hold.
        var budgets = new BudgetKeeper(config, slots, objects.Budgets, swim, rows, rows, outbox);
        var evictor = new Evictor(slots, swim, budgets, outbox);
        var moveAuction = new MoveAuction(config.Timings, slots, swim, rows, outbox, auction.Auctioneer, auction.Rules, evictor, moves);
        Mover = new Mover(config.Timings, slots, objects.Placed, hearsay, swim, room, auction.Auctioneer.Open, auction.Rules, moveAuction);
        Cluster =
        [
            .. StorageParts(auction, voting),
            budgets, evictor, moveAuction, Mover,
            new MachineShutdown(swim, room.Capacity, Pods, outbox),
            new WorkloadKeeper(config, slots, swim, rows, rows),
            new Autoscaler(config, slots, swim, rows, rows),
            new VolumeKeeper(objects.Claims, slots.Objects, swim, rows, rows),
            new DiskEvacuation(slots, objects.Placed, hearsay, swim, moves, evictor, Disk),
            new RangeMove(slots, addresses.Ranges, InheritedAddresses.Read(rows.Own), swim, moves, evictor, rows, rows),
            new AddressMove(slots, swim, moves, evictor),
            .. AddressParts(addresses, outbox),
        ];
        Sleep = new SleepController(config, slots, objects.Views, addresses.Services, swim, rows);
    }

    public DiskWatch Disk { get; }
    public AloneWatch Alone { get; }
    public PodKeeper Pods { get; }
    public Mover Mover { get; }
    public SleepController Sleep { get; }

    /// <summary>The parts that run this node's pods.</summary>
    public INodePart[] OwnPods { get; }

    /// <summary>The controllers of the cluster's objects.</summary>
    public INodePart[] Cluster { get; }

    INodePart[] StorageParts(AuctionParts auction, VoterParts voting)
    {
        var bids = new ReplicaBids(swim, slots, objects.Placed, auction.Groups);
        return
        [
            new ClaimFilesWatch(swim.Self, objects.Claims, slots.Objects, Pods, rows),
            new VolumeReclaimer(swim, objects.Claims, slots.Objects, rows),
            new ClaimOwners(swim, objects.Claims, slots.Objects, Pods, rows),
            new VolumeHealth(swim, slots.Objects, objects.Claims, objects.Views, rows),
            new ImageHealth(slots, swim),
            new BackupHealth(slots, swim),
            new ReplicatedVolumes(swim, slots, objects.Claims, bids, Pods, voting.Proposer, rows),
        ];
    }

    // The cluster's ranges are recorded before any address is taken from them.
    INodePart[] AddressParts(AddressIndexes addresses, Outbox outbox) =>
    [
        new RangesRecorder(config, addresses.Ranges, addresses.Ranges.Stored(rows.Own, rows.IsDamaged), objects.KnowsOthers, swim, rows),
        new RangeKeeper(config, addresses.Ranges, slots.Objects, swim, rows),
        new ServiceKeeper(addresses.Services, slots.Objects, swim, rows),
        new AddressElection(swim, slots, objects.Voters, objects.Views, rows, outbox),
    ];
}
