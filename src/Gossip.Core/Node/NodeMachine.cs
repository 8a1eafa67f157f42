using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Gossip.Core.Backups;
using Gossip.Core.Disk;
using Gossip.Core.Disruption;
using Gossip.Core.Floating;
using Gossip.Core.Images;
using Gossip.Core.Leases;
using Gossip.Core.Links;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Nodes;
using Gossip.Core.Pods;
using Gossip.Core.Pods.Departures;
using Gossip.Core.Pods.Recovery;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Scheduling;
using Gossip.Core.Sleep;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Tables.Quotas;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Turns;
using Gossip.Core.Upgrades;
using Gossip.Core.View;
using Gossip.Core.Workloads;
using Gossip.Core.Workloads.Scaling;

namespace Gossip.Core;

/// <summary>
/// The whole node: (input, now) -> effects. Production and simulation drive the same one.
/// A turn takes one input to the part that it is for, then lets what changed run down the parts in one direction:
/// members and rows -> slots -> auctions and pods -> books -> capacity; last, what there is to say is sent.
/// </summary>
/// <remarks>
/// One owner calls it, never two at once; it holds no lock, clock, thread or randomness of its own. Inputs:
/// <see cref="NodeInput"/>. Outputs: <see cref="NodeEffects"/>. Timers: <see cref="NodeTimerKind"/>.
/// </remarks>
sealed class NodeMachine
{
    // An edit of a row that is here in part would be older than what the others have of it, and lost against that.
    const string DamagedWait = "the node lost part of its data and is syncing with its peers: retry in a moment, or use another node";

    readonly Outbox outbox;
    readonly Swim swim;
    readonly LinkRouter router;
    readonly Replicator replicator;
    readonly SlotTable slots;
    readonly Bidder bidder;
    readonly OwnRoom room;
    readonly PodKeeper keeper;
    readonly Proposer strong;
    readonly DiskWatch disk;
    readonly AloneWatch alone;
    readonly VoterParts voting;
    readonly ClusterIdentity identity;
    readonly ClockMonitor clock;
    NodeDeletion deletion;
    readonly NewerDataWatch newer;
    readonly ViewBuilder views;
    readonly NodeParts parts;
    readonly IMemberObserver[] memberObservers;
    readonly IRowObserver[] rowObservers;
    readonly ISlotObserver[] slotObservers;
    readonly IReportObserver[] reportObservers;
    readonly List<PodId> dirty = [];
    readonly NodeCard self;
    readonly INodeTrace? trace;
    bool believesTables;

    /// <param name="rules">How the node judges itself when it bids; null for the defaults.</param>
    public NodeMachine(
        NodeConfig config, StoreContents contents, SchedulingRules? rules = null) : this(config, contents, rules, null, null) { }

    /// <param name="trace">The simulator's checkers.</param>
    /// <param name="shared">The pool of rows of a large simulation.</param>
    internal NodeMachine(NodeConfig config, StoreContents contents, SchedulingRules? rules, INodeTrace? trace, SharedRows? shared)
    {
        this.trace = trace;
        rules ??= SchedulingRules.Default;
        var boot = Replicator.NextBoot(config, contents);
        var random = new RandomStream(StableHash.Mix(config.Seed, boot));
        self = config.Card;
        outbox = new Outbox(self.Id) { Boot = boot, StartId = random.For("start").Next(), Address = self.Address };
        swim = new Swim(config, boot, random.For("swim"), outbox);
        replicator = new Replicator(config, contents, random.For("replication"), outbox, swim, shared);
        swim.Recall(replicator.Peers);
        outbox.Router = router = new LinkRouter(swim, swim.Links, outbox);
        outbox.Piggyback = new Rumours(swim, replicator);
        var workloads = new WorkloadReader();
        slots = new SlotTable(replicator, swim, config.Timings, shared, workloads);
        Placed = new PlacedPods(self.Id, slots.ById);
        Budgets = new BudgetBook(swim, slots.ById, slots.Objects);
        Gangs = new Gangs();
        Voters = new VoterBook(slots.Objects, slots.ById);
        var services = new ServiceBook(Ranges = new RangeBook(self.Name));
        var claims = new ClaimBook(slots.Objects, swim);
        slots.Load(Placed, Budgets, Gangs, Typical, Voters, Ranges, services, claims);
        views = new ViewBuilder(slots, Budgets, swim, notesEvents: shared is null) { Voters = Voters };
        room = new OwnRoom(config, Placed, swim);
        if (replicator.IsDamaged) room.Capacity.BeginDamaged(replicator.Damage, replicator.NeedsPeer);
        if (replicator.NeedsPeer && !KnowsOthers(config))
            Refusal = $"its data is damaged ({replicator.Damage}), and it knows no other node to recover from";
        var ring = new AuctionRing(config.Timings, swim, replicator);
        Auctioneer = new Auctioneer(
            config, slots, Placed, Typical, ring, swim, replicator, replicator, random.For("auction"), outbox, rules);
        bidder = new Bidder(config, slots, Placed, Typical, room, ring, Auctioneer.Open, swim, replicator, outbox, rules);
        var hearsay = new Hearsay(slots, Typical, swim);
        var moves = new MoveReasons();
        var leases = new LeaseHolder(config, Voters, swim, outbox);
        keeper = new PodKeeper(config, slots, Placed, services, Ranges, hearsay, swim, replicator, replicator, room, moves, leases,
            trace is null ? null : trace.OnPreempted);
        var budgetKeeper = new BudgetKeeper(config, slots, Budgets, swim, replicator, replicator, outbox);
        var evictor = new Evictor(slots, swim, budgetKeeper, outbox);
        Rebalancer = new Rebalancer(config, slots, Placed, hearsay, swim, room.Books, moves, evictor);
        Spreader = new Spreader(config, slots, Placed, hearsay, swim, moves, evictor);
        disk = new DiskWatch(self.Name, replicator, room.Capacity, swim.Health);
        alone = new AloneWatch(config, replicator.Peers, swim, room.Capacity);
        Registers = new RegisterBook(replicator.Own, replicator.IsDamaged);
        strong = new Proposer(Voters, swim, slots.Objects, replicator, new Mirror(slots.Objects, replicator), outbox);
        voting = new VoterParts(config, HasMetOthers(config), Voters, Registers, strong, slots, swim, replicator, outbox, contents);
        Library = new LibraryParts(
            config, HasMetOthers(config), voting, leases, Voters, strong, slots, swim, replicator, contents, room, outbox);
        parts = new NodeParts([
            clock = new ClockMonitor(swim, replicator.Stamps), identity = new ClusterIdentity(config.Timings, swim, Voters, replicator.Own),
            swim, WatchAuthority(config), replicator, slots, new LingeringPods(slots, swim), new QuotaBook(slots, swim), views, bidder,
            new LagAnnouncer(swim), disk, alone, newer = new NewerDataWatch(config, replicator.Table, slots.Objects, swim, room.Capacity),
            keeper, Auctioneer, leases, leases.Shared, .. voting.All, .. LossParts(config, claims),
            budgetKeeper, evictor, Rebalancer, Spreader, new MachineShutdown(swim, room.Capacity, keeper, outbox),
            new WorkloadKeeper(config, slots, swim, replicator, replicator), new Autoscaler(config, slots, swim, replicator, replicator),
            new VolumeKeeper(claims, slots.Objects, swim, replicator, replicator),
            new DiskEvacuation(slots, Placed, hearsay, swim, moves, evictor, disk),
            new RangeMove(slots, Ranges, InheritedAddresses.Read(replicator.Own), swim, moves, evictor),
            new AddressMove(slots, swim, moves, evictor),
            new RangesRecorder(config, Ranges, Ranges.Stored(replicator.Own, IsDamaged), KnowsOthers(config), swim, replicator),
            new RangeKeeper(config, Ranges, slots.Objects, swim, replicator), new ServiceKeeper(services, slots.Objects, swim, replicator),
            new AddressElection(swim, slots, Voters, views, replicator, outbox),
            .. RequestParts(services, workloads), .. Library.All, new ContainerAdder(slots, replicator, replicator),
            new PodStatusWriter(slots, replicator, replicator), new SleepController(config, slots, views, services, swim, replicator),
            new Sweeper(slots, swim, replicator), router, new LinkMonitor(config, swim, swim.Links, router, random.For("links")),
        ]);
        memberObservers = parts.That<IMemberObserver>();
        rowObservers = parts.That<IRowObserver>();
        slotObservers = parts.That<ISlotObserver>();
        reportObservers = parts.That<IReportObserver>();
    }

    /// <summary>
    /// Why this node must not start as it is; null when it may. The tables are then only a part of what was acknowledged, and nobody is
    /// known who has the rest: an operator names a node to join, or says that the loss is accepted (<see cref="NodeConfig.AcceptsLoss"/>).
    /// </summary>
    public string? Refusal { get; }

    /// <summary>Which life of the node this is. It may still grow, when peers remember a later one.</summary>
    public ulong Boot => outbox.Boot;

    /// <summary>True once the tables may be believed: a session with a peer is over, or there are no peers.</summary>
    public bool HasSynced => believesTables;

    /// <summary>
    /// Its store was damaged when it started. Once <see cref="HasSynced"/>, what peers have is here again: the driver then says
    /// <see cref="IStore.ForgetDamage"/>.
    /// </summary>
    public bool IsDamaged => replicator.IsDamaged;

    /// <summary>False once the disk failed: what it would persist goes nowhere.</summary>
    public bool IsWriter => !disk.HasFailed;

    /// <summary>
    /// The disk failed, and nothing runs here any more; or nobody else is there, and what runs goes on until the node's next life. The
    /// driver ends the process then.
    /// </summary>
    public bool HasGivenUp => disk.HasFailed && (keeper.HasNothing || !disk.HandsOver);

    /// <summary>Where those were whom an earlier life of this node had met, the first to try last.</summary>
    public IEnumerable<NodeAddress> KnownAddresses =>
        replicator.Peers.InOrder().Select(peer => peer.Address).Where(address => address != NodeAddress.None);

    /// <summary>Members that live, this node among them.</summary>
    public int LiveMembers => swim.Live.Length;

    /// <summary>Pods that this node has admitted.</summary>
    public int OwnPods => slots.AdmissionsOf(self.Id).Count();

    /// <summary>The parts, for checkers and benchmarks.</summary>
    internal Swim Members => swim;
    internal Replicator Tables => replicator;
    internal SlotTable Slots => slots;
    internal PlacedPods Placed { get; }
    internal BudgetBook Budgets { get; }
    internal RangeBook Ranges { get; }
    internal Gangs Gangs { get; }
    internal TypicalPods Typical { get; } = new();
    internal VoterBook Voters { get; }
    internal RegisterBook Registers { get; }
    internal LibraryParts Library { get; }
    internal Bidder Bidder => bidder;
    internal OwnRoom Room => room;
    internal PodKeeper Keeper => keeper;
    internal Auctioneer Auctioneer { get; }
    internal Rebalancer Rebalancer { get; }
    internal Spreader Spreader { get; }

    /// <summary>Takes one input to its end.</summary>
    public void Handle(in NodeInput input, Now now, NodeEffects effects)
    {
        var turn = clock.BeginTurn(now, effects, parts);
        swim.Health.BeginTurn(turn);
        switch (input.Kind)
        {
            case NodeInputKind.Started:
                parts.Start(turn);
                break;
            case NodeInputKind.DatagramArrived or NodeInputKind.FrameArrived:
                Inbox.Receive(input, turn);
                break;
            case NodeInputKind.StreamFailed:
                swim.OnStreamFailed(input.Peer, input.Failure, turn);
                Library.OnStreamFailed(input.Peer, input.Failure, turn);
                break;
            case NodeInputKind.TimerDue:
                parts.Fire(input.Timer, turn);
                break;
            case NodeInputKind.Persisted:
                replicator.OnPersisted(input.Position, turn);
                break;
            case NodeInputKind.PodReported:
                foreach (var part in reportObservers) part.OnReport(input.Report!, turn);
                break;
            case NodeInputKind.Asked when input.Question is ReadHealth:
                turn.Reply(input.Request, new HealthProblems(CheckHealth(now)));
                break;
            case NodeInputKind.Asked when replicator.IsDamaged && !keeper.HasSynced && input.Question is not (Look or DisklessRequest):
                turn.Reply(input.Request, new Refused(RefusedBecause.Unavailable, DamagedWait));
                break;
            case NodeInputKind.Asked when disk.Objection(input.Question!) is { } objection:
                turn.Reply(input.Request, new Refused(RefusedBecause.Unavailable, objection));
                break;
            case NodeInputKind.Asked when deletion.IsFor(input.Question!):
                deletion.OnQuestion(input.Request, input.Question!, turn);
                break;
            case NodeInputKind.Asked when StrongWrites.IsFor(input.Question!, slots.Objects):
                strong.OnQuestion(input.Request, input.Question!, turn);
                break;
            case NodeInputKind.Asked:
                parts.Ask(input.Request, input.Question!, turn);
                break;
            case NodeInputKind.DiskReported:
                disk.Take(input.Disk!, isAlone: LiveMembers <= 1);
                if (disk.HasFailed && disk.HandsOver) parts.Leave(turn);
                break;
            case NodeInputKind.HostAnswered:
                bidder.OnHostAnswer(input.HostAnswer!, turn);
                break;
            case NodeInputKind.StopRequested:
                parts.Stop(turn);
                break;
            case NodeInputKind.AwayRequested:
                GoAway(turn);
                break;
            case NodeInputKind.SeedsReported:
                OnSeeds(input.Seeds!, turn);
                break;
            case NodeInputKind.AddressChanged:
                swim.Move(input.Peer, turn);
                break;
            case NodeInputKind.LeaveRequested:
                parts.Leave(turn);
                break;
        }
        EndTurn(turn);
    }

    void EndTurn(Turn turn)
    {
        Settle(turn);
        while (outbox.TakeLooped() is { IsEmpty: false } toSelf)
        {
            Inbox.ReadMessages(toSelf, self.Id, outbox.Address, isStale: false, turn);
            Settle(turn);
        }
        outbox.Flush(turn);
        parts.Sent(turn);
    }

    void GoAway(Turn turn)
    {
        if (IsWriter && Voters.List is not null) voting.Saved.Save(turn);
        swim.GoAway(turn);
    }

    void OnSeeds(SeedReport seeds, Turn turn)
    {
        swim.OnSeeds(seeds, turn);
        swim.AuthorityWatch!.OnSeeds(seeds);
        alone.OnSeeds(seeds, turn);
        voting.Founder.OnSeeds(seeds);
    }

    AuthorityWatch WatchAuthority(NodeConfig config) =>
        swim.AuthorityWatch = new AuthorityWatch(config, swim, HasMetOthers(config), alone.HadPeers, () => Voters.List?.Ids ?? []);

    [MemberNotNull(nameof(deletion))]
    INodePart[] LossParts(NodeConfig config, ClaimBook claims) =>
    [
        new MemberMemory(config.Timings, replicator.Own, swim, swim.Former),
        deletion = new NodeDeletion(swim, slots.Objects, replicator),
        .. ClaimFilesWatch.WithReclaimer(swim, claims, slots.Objects, keeper, replicator),
        new Survival.VolumeHealth(swim, slots.Objects, claims, views, replicator),
        new ImageHealth(slots, swim), new BackupHealth(slots, swim),
        new Volumes.ReplicatedVolumes(
            swim, slots, claims, new Volumes.ReplicaBids(swim, slots, Placed, Library.Auction), keeper, strong, replicator),
    ];

    INodePart[] RequestParts(ServiceBook services, WorkloadReader workloads)
    {
        var sync = new ObjectSync(slots.Objects, replicator);
        var homes = new HomeClient(sync, swim, outbox);
        var order = new WriteOrder(swim, homes);
        var handler = new RequestHandler(slots, Gangs, services.Complete, replicator, replicator, workloads, views, order);
        var instances = Library.InstanceParts(slots, swim, replicator, order, outbox);
        return [new HomeServer(sync, swim, outbox), homes, order, handler, new ConflictReporter(replicator, slots.Objects), .. instances];
    }

    /// <summary>Everything this node knows, as of now. The same object as long as nothing changed.</summary>
    public ClusterView View(Now now, ViewScope scope = ViewScope.Full) => views.Build(swim.Clock.Offset.Apply(now), scope);

    /// <summary>The promises that are not being kept now, as far as this node can tell.</summary>
    public List<HealthProblem> CheckHealth(Now now)
    {
        List<HealthProblem> problems = [];
        foreach (var part in parts.That<INodePart>()) part.CheckHealth(problems, swim.Clock.Offset.Apply(now));
        return problems;
    }

    /// <summary>Everything that must survive a restart, for <see cref="IStore.Compact"/>.</summary>
    public void WriteSnapshot(IBufferWriter<byte> into) => replicator.WriteSnapshot(into);

    /// <summary>It was told of others, or what is left of its tables tells of some: they know it, too, and look for it.</summary>
    bool KnowsOthers(NodeConfig config) => config.Seeds.Any(seed => seed != self.Address) || HasMetOthers(config);

    bool HasMetOthers(NodeConfig config) => config.Acquainted.Length > 1 || replicator.MetOthers || slots.TellsOfOthers(self.Id);

    Inbox Inbox => field ??= new Inbox(router, identity, swim, parts, newer, trace, Settle);

    /// <summary>Runs until nothing changes any more. Each part reads only those before it, so it ends.</summary>
    void Settle(Turn turn)
    {
        while (swim.Changes.Count > 0 || replicator.Changes.Count > 0 || Auctioneer.Reports.Count > 0
            || slots.Dirty.Count > 0 || slots.DirtyConfig.Count > 0)
        {
            foreach (var report in Auctioneer.Reports) slots.Apply(report, turn.Now);
            Auctioneer.Reports.Clear();
            for (var i = 0; i < swim.Changes.Count; i++)
            {
                var change = swim.Changes[i];
                trace?.OnMember(change);
                foreach (var part in memberObservers) part.OnMember(change, turn);
            }
            swim.Changes.Clear();
            for (var i = 0; i < replicator.Changes.Count; i++)
            {
                var change = replicator.Changes[i];
                trace?.OnRow(change);
                foreach (var part in rowObservers) part.OnRow(change, turn);
            }
            replicator.Changes.Clear();
            dirty.AddRange(slots.Dirty);
            slots.Dirty.Clear();
            foreach (var part in slotObservers) part.OnSlots(dirty, turn);
            foreach (var pod in dirty)
                foreach (var part in slotObservers) part.OnSlot(pod, turn);
            dirty.Clear();
            foreach (var config in slots.DirtyConfig)
                foreach (var part in slotObservers) part.OnConfig(config, turn);
            slots.DirtyConfig.Clear();
        }
        parts.Settle(turn);
        if (!believesTables && (replicator.HasSynced || keeper.HasSynced))
        {
            believesTables = true;
            parts.Synced(turn);
        }
        if (swim.Changes.Count > 0) Settle(turn); // such as this node's readiness, which views must show now
    }
}
