using Gossip.Core.Broadcasts;
using Gossip.Core.Crashes;
using Gossip.Core.Instances;
using Gossip.Core.KindPods;
using Gossip.Core.Leases;
using Gossip.Core.Locks;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Registers;
using Gossip.Core.Replication;
using Gossip.Core.Schedules;
using Gossip.Core.Scheduling;
using Gossip.Core.Shards;
using Gossip.Core.State;
using Gossip.Core.Survey;
using Gossip.Core.Turns;

namespace Gossip.Core;

/// <summary>The components behind what a host app uses besides workloads.</summary>
sealed class LibraryParts
{
    readonly Scheduler scheduler;
    readonly CrashGuard crashes;
    readonly LockPeers peers;
    readonly HolderWatch watch;
    readonly ProcessExits exits;

    public LibraryParts(
        NodeConfig config, StoreContents contents, MembershipParts membership, TableParts tables, ObjectParts objects,
        AuctionParts auction, VoterParts voting)
    {
        var swim = membership.Swim;
        var outbox = membership.Outbox;
        var replicator = tables.Replicator;
        var slots = objects.Slots;
        var voters = objects.Voters;
        var groups = auction.Groups;

        var registers = new TextRegisters(voting.Proposer, slots.Objects);
        Registers = registers;
        var epochs = new FencingEpochs(registers);
        peers = new LockPeers(voters, swim, outbox);
        var lookups = new LockLookups(voters, swim, peers);
        var wasAlone = voters.List is not null && !objects.HasMetOthers && !replicator.IsDamaged;
        var claims = new OwnClaims(config, contents.Processes, outbox);
        var ended = new EndedClaims(config, claims, swim, outbox);
        Locks = new LockClient(config, voting.Leases, voters, swim, epochs, peers, lookups, claims, outbox);
        watch = new HolderWatch(config, voting.Voter, Locks, swim);
        exits = swim.Exits;
        var grantees = new GranteeLog(voting.Voter, swim, replicator.Own);
        var recovery = new GrantRecovery(config, contents.Processes, voting, grantees, voters, swim, outbox);
        scheduler = new Scheduler(new ScheduleContext(config.Card.Name, registers, Locks, peers, swim, groups), slots);

        Queues = new QueueRouter(config, swim, groups, auction.Room.Jobs, slots.Objects, replicator, contents.Items, outbox);
        var bids = new OwnBids(groups, swim);
        var records = new GroupRecords(registers, slots.Objects);
        var followsCrash = contents.Processes?.Crashed.Length > 0 && !replicator.IsDamaged;
        var counts = new ShardCounts(registers);
        var shards = new ShardController(config, swim, voters, bids, counts, outbox) { FollowsCrash = followsCrash };
        var server = new StateServer(swim, replicator.Own, outbox);
        var copies = new StateHost(config, swim, groups, records, server, replicator.Own, outbox);
        var partitions = new PartitionPlacement(copies, shards, new VoteHandover(voters, swim));
        var instanceSync = new InstanceSync(slots, outbox);
        State = new StateRouter(copies, partitions, Locks, bids, slots.Objects, replicator.IsDamaged);
        var hostLocks = new HostLocks(Locks, peers) { OwnerChanged = State.OnLock };
        var placements = new GroupPlacements(swim, groups, shards, Queues, records);
        crashes = new CrashGuard(swim, new WorkLedger(swim, replicator.Own, outbox), Queues.Isolation);
        Pods = new KindPodParts(config, slots, swim, replicator, objects.WriteOrder, outbox);
        All =
        [
            .. Pods.All,
            .. InstanceParts(objects, auction, swim, replicator, outbox),
            new LockVoter(voting.Voter, voters, swim, epochs, recovery, watch, outbox, ended, wasAlone),
            recovery, watch, claims, ended, Locks, lookups, hostLocks,
            scheduler, exits,
            Queues, shards, State, new StateHandover(copies, State, partitions, shards, bids, instanceSync), crashes,
            new ReadinessGate(config, swim, voters, voting.Registers, Queues, State, instanceSync, outbox),
            new ShardCountGuard(shards, counts, registers, records, slots.Objects),
            new ReachabilityHealth(voters, swim), new WorkHealth(config, slots),
            new Broadcaster(swim, outbox),
            new HostSurvey(swim, peers, hostLocks, scheduler, shards, Queues, placements, outbox),
        ];
    }

    public INodePart[] All { get; }
    public KindPodParts Pods { get; }
    public LockClient Locks { get; }
    public QueueRouter Queues { get; }
    public StateRouter State { get; }
    public TextRegisters Registers { get; }

    public int LiveVoters => peers.LiveVoters;

    /// <summary>When a schedule of this host is next due, for drivers that skip time.</summary>
    public WallTime? NextTick => scheduler.WakeAt is { } at ? new WallTime(at) : null;

    /// <summary>When work is next retried or reaches an age that counts, for drivers that skip time.</summary>
    public WallTime? NextCrashCheck => crashes.WakeAt is { } at ? new WallTime(at) : null;

    /// <summary>When the next delayed item on this node becomes due, for drivers that skip time.</summary>
    public WallTime? NextQueueItem(WallTime now) => Queues.NextDue(now);

    INodePart[] InstanceParts(ObjectParts objects, AuctionParts auction, Swim swim, Replicator replicator, Outbox outbox)
    {
        var slots = objects.Slots;
        var keys = new KeyResolver(slots.Instances, State);
        var counts = new PlacementCounts(slots);
        var likely = new LikelyHosts(slots, swim, objects.Typical, auction.Rules, auction.Auctioneer.Open.Distrust, counts);
        var writer = new InstanceWriter(slots, replicator, objects.WriteOrder, new RandomStream(outbox.StartId).For("instances"));
        var idle = new IdleInstances(slots, swim, writer);
        var reader = new InstanceReader(slots, swim);
        var uses = new InstanceUses(slots, reader, keys, idle, outbox);
        idle.Written = uses.Signal;
        return
        [
            new InstanceRouter(reader, writer, keys, swim.Self), idle,
            new InstanceEvacuator(slots, swim, auction.Groups, writer, likely.Of),
            writer, new InstanceHealth(slots, swim, reader),
            uses, new InstanceDrainer(slots, swim, uses, outbox), // Callers hear of a change before the drain that follows from it.
            new InstanceSweeper(slots, swim, replicator, replicator), new InstanceDeleter(slots, swim, writer, State, Locks),
            counts, new InstanceLocator(slots, reader, keys, likely.Of),
        ];
    }

    public void OnStreamFailed(NodeAddress peer, StreamFailure why, Turn turn)
    {
        watch.OnStreamFailed(peer, why, turn);
        exits.OnStreamFailed(peer, why, turn);
    }
}
