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
using Gossip.Core.Requests;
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
        var quorum = new StartQuorum(config.Timings, swim, slots, rows, new ObjectSync(slots.Objects, rows).Merge, outbox);
        Pods = new PodKeeper(
            config, slots, objects.Placed, addresses.Services, addresses.Ranges, hearsay, swim, rows, rows, room, moves, voting.Leases,
            quorum, onPreempted);
        OwnPods = [Disk, Alone, quorum, new StartResponder(slots, rows, outbox), Pods];

        // Whatever moves a pod goes through one evictor, so that disruption budgets hold.
        var budgets = new BudgetKeeper(config, slots, objects.Budgets, swim, rows, rows, outbox);
        var evictor = new Evictor(slots, swim, budgets, outbox);
        var pacer = new MovePacer(config.Timings, swim, room.Load);
        Moves = new MoveLog(slots, rows, pacer);
        Cluster =
        [
            .. StorageParts(auction, voting),
            budgets, evictor, .. MoveParts(auction, addresses, hearsay, outbox, pacer, evictor, moves),
            new MachineShutdown(swim, room.Capacity, Pods, outbox),
            new WorkloadKeeper(config, slots, swim, rows, rows, quorum),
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
    public MoveLog Moves { get; }
    public SleepController Sleep { get; }

    /// <summary>The parts that run this node's pods.</summary>
    public INodePart[] OwnPods { get; }

    /// <summary>The controllers of the cluster's objects.</summary>
    public INodePart[] Cluster { get; }

    INodePart[] MoveParts(
        AuctionParts auction, AddressIndexes addresses, Hearsay hearsay, Outbox outbox, MovePacer pacer, Evictor evictor,
        MoveReasons reasons)
    {
        var timings = config.Timings;
        var room = auction.Room;
        var limits = new SurgeLimits(slots, objects.Quotas, swim);
        var criteria = new MoveCriteria(auction.Rules, room.Load);
        var targets = new TargetPorts(addresses.Services);
        var moveAuction = new MoveAuction(
            timings, slots, swim, outbox, auction.Auctioneer, auction.Rules, criteria, targets, evictor, reasons, Moves);
        MoveBoard NewBoard(Now now) => new(timings, slots, objects.Placed, hearsay, swim, room, criteria, now);
        var mover = new Mover(
            timings, slots, objects.Placed, swim, room, auction.Auctioneer.Open, objects.Quotas, NewBoard, pacer, moveAuction);

        // A drain has somebody waiting for it, so its moves come first.
        return
        [
            limits, new SurgeController(timings, swim, limits, outbox), Moves, moveAuction,
            new DrainMover(slots, swim, outbox, NewBoard, moveAuction),
            mover, new OverloadWatch(slots, room, NewBoard, mover),
        ];
    }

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
        new PathHealth(config, slots.Objects, swim),
        new ServiceKeeper(addresses.Services, slots.Objects, swim, rows),
        new AddressElection(swim, slots, objects.Voters, objects.Views, rows, outbox),
    ];
}
