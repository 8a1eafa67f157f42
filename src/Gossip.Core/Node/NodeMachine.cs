using System.Buffers;
using Gossip.Core.Disk;
using Gossip.Core.Leases;
using Gossip.Core.Membership;
using Gossip.Core.Moves;
using Gossip.Core.Network;
using Gossip.Core.Pods;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Turns;
using Gossip.Core.Upgrades;
using Gossip.Core.View;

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

    readonly MembershipParts membership;
    readonly TableParts tables;
    readonly ObjectParts objects;
    readonly AuctionParts auction;
    readonly VoterParts voting;
    readonly LibraryParts library;
    readonly StateLayout stateLayout;
    readonly ControllerParts controllers;
    readonly StatusParts status;

    readonly AddressIndexes addresses;
    readonly Inbox inbox;
    readonly NodeParts parts;
    readonly IMemberObserver[] memberObservers;
    readonly ISlotObserver[] slotObservers;
    readonly IReportObserver[] reportObservers;

    // These run for each pod. In the native executable, an interface call with many targets searches for its target each time.
    readonly RowHook[] rowHooks;
    readonly Action<PodId, Turn>[] slotHooks;

    delegate void RowHook(in RowChange change, Turn turn);

    readonly List<PodId> dirty = [];
    readonly BurstDetector bursts = new();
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
        addresses = new AddressIndexes(config.Card.Name);

        // Each group builds its own parts from the groups above it, as in internals/architecture.md.
        membership = new MembershipParts(config, boot, random);
        tables = new TableParts(config, contents, random, shared, membership);
        objects = new ObjectParts(config, shared, membership, tables, addresses.All, addresses.Services.Complete);
        objects.Views.PacksPods = rules.PacksPods;
        auction = new AuctionParts(config, rules, random, membership, tables, objects);
        voting = new VoterParts(config, contents, membership, tables, objects);
        library = new LibraryParts(config, contents, membership, tables, objects, auction, voting);
        stateLayout = new StateLayout(library.State, library.Registers, objects.Slots.Objects);
        library.State.Host.Layout = stateLayout;
        controllers = new ControllerParts(
            config, addresses, trace is null ? null : trace.OnPreempted, membership, tables, objects, auction, voting);
        status = new StatusParts(config, membership, tables, objects, auction, controllers, addresses.Ranges, voting.LastBoot);

        parts = new NodeParts(InTurnOrder());
        inbox = new Inbox(membership.Router, status.Identity, Members, parts, status.NewerData, trace, Settle);
        memberObservers = parts.That<IMemberObserver>();
        slotObservers = parts.That<ISlotObserver>();
        reportObservers = parts.That<IReportObserver>();
        rowHooks = Array.ConvertAll(parts.That<IRowObserver>(), part => (RowHook)part.OnRow);
        slotHooks = Array.ConvertAll(slotObservers, part => (Action<PodId, Turn>)part.OnSlot);
        if (Tables.NeedsPeer && !objects.KnowsOthers)
            Refusal = $"its data is damaged ({Tables.Damage}), and it knows no other node to recover from";
    }

    /// <summary>The order in which the parts start, see a change, and settle.</summary>
    INodePart[] InTurnOrder() =>
    [
        // What every other part reads: the time, the cluster, its members, its rows and the pods derived from them.
        status.Clock, status.Identity, membership.Swim, membership.Coordinator, status.Authority, tables.Replicator, .. objects.Indexes,

        // This node's capacity and pods are up to date before it starts an auction.
        .. auction.Bidding, .. status.Conditions, .. controllers.OwnPods, auction.Auctioneer,

        // Controllers act on who votes, and on who is gone.
        .. voting.All, .. status.FormerMembers, .. controllers.Cluster,

        // Writes that waited for the first sync go on after the controllers have seen it.
        .. objects.Writes, stateLayout, .. library.All,

        // Last, what follows from all the rest: idle workloads, unneeded rows, and the links that messages take.
        controllers.Sleep, .. objects.Sweepers, .. membership.Links,
    ];

    /// <summary>
    /// Why this node must not start as it is; null when it may. The tables are then only a part of what was acknowledged, and nobody is
    /// known who has the rest: an operator names a node to join, or says that the loss is accepted (<see cref="NodeConfig.AcceptsLoss"/>).
    /// </summary>
    public string? Refusal { get; }

    /// <summary>Which life of the node this is. It may still grow, when peers remember a later one.</summary>
    public ulong Boot => membership.Outbox.Boot;

    /// <summary>True once the tables may be believed: a session with a peer is over, or there are no peers.</summary>
    public bool HasSynced => believesTables;

    /// <summary>
    /// Its store was damaged when it started. Once <see cref="HasSynced"/>, what peers have is here again: the driver then says
    /// <see cref="IStore.ForgetDamage"/>.
    /// </summary>
    public bool IsDamaged => Tables.IsDamaged;

    /// <summary>False once the disk failed: what it would persist goes nowhere.</summary>
    public bool IsWriter => !Disk.HasFailed;

    /// <summary>
    /// The disk failed, and nothing runs here any more; or nobody else is there, and what runs goes on until the node's next life. The
    /// driver ends the process then.
    /// </summary>
    public bool HasGivenUp => Disk.HasFailed && (Keeper.HasNothing || !Disk.HandsOver);

    /// <summary>Where those were whom an earlier life of this node had met, the first to try last.</summary>
    public IEnumerable<NodeAddress> KnownAddresses =>
        Tables.Peers.InOrder().Select(peer => peer.Address).Where(address => address != NodeAddress.None);

    /// <summary>Members that live, this node among them.</summary>
    public int LiveMembers => Members.Live.Length;

    /// <summary>Pods that this node has admitted.</summary>
    public int OwnPods => Slots.AdmissionsOf(Members.Self).Count();

    /// <summary>The parts, for checkers and benchmarks.</summary>
    internal Swim Members => membership.Swim;
    internal Replicator Tables => tables.Replicator;
    internal SlotTable Slots => objects.Slots;
    internal PlacedPods Placed => objects.Placed;
    internal BudgetBook Budgets => objects.Budgets;
    internal Gangs Gangs => objects.Gangs;
    internal TypicalPods Typical => objects.Typical;
    internal VoterBook Voters => objects.Voters;
    internal RangeBook Ranges => addresses.Ranges;
    internal OwnRoom Room => auction.Room;
    internal Bidder Bidder => auction.Bidder;
    internal Auctioneer Auctioneer => auction.Auctioneer;
    internal RegisterBook Registers => voting.Registers;
    internal LibraryParts Library => library;
    internal PodKeeper Keeper => controllers.Pods;
    internal MoveLog Moves => controllers.Moves;

    DiskWatch Disk => controllers.Disk;

    /// <summary>Takes one input to its end.</summary>
    public void Handle(in NodeInput input, Now now, NodeEffects effects)
    {
        var turn = status.Clock.BeginTurn(now, effects, parts);
        Members.Health.BeginTurn(turn);
        switch (input.Kind)
        {
            case NodeInputKind.Started:
                parts.Start(turn);
                break;
            case NodeInputKind.DatagramArrived or NodeInputKind.FrameArrived:
                inbox.Receive(input, turn);
                break;
            case NodeInputKind.StreamFailed:
                Members.OnStreamFailed(input.Peer, input.Failure, turn);
                library.OnStreamFailed(input.Peer, input.Failure, turn);
                break;
            case NodeInputKind.TimerDue:
                parts.Fire(input.Timer, turn);
                break;
            case NodeInputKind.Persisted:
                Tables.OnPersisted(input.Position, turn);
                break;
            case NodeInputKind.PodReported:
                foreach (var part in reportObservers) part.OnReport(input.Report!, turn);
                break;
            case NodeInputKind.Asked when input.Question is ReadHealth:
                turn.Reply(input.Request, ReportHealth(now));
                break;
            case NodeInputKind.Asked when Tables.IsDamaged && !Keeper.HasSynced && input.Question is not (Look or DisklessRequest):
                turn.Reply(input.Request, new Refused(RefusedBecause.Unavailable, DamagedWait));
                break;
            case NodeInputKind.Asked when Disk.Objection(input.Question!) is { } objection:
                turn.Reply(input.Request, new Refused(RefusedBecause.Unavailable, objection));
                break;
            case NodeInputKind.Asked when status.Deletion.IsFor(input.Question!):
                status.Deletion.OnQuestion(input.Request, input.Question!, turn);
                break;
            case NodeInputKind.Asked when StrongWrites.IsFor(input.Question!, Slots.Objects):
                voting.Proposer.OnQuestion(input.Request, input.Question!, turn);
                break;
            case NodeInputKind.Asked:
                parts.Ask(input.Request, input.Question!, turn);
                break;
            case NodeInputKind.DiskReported:
                Disk.Take(input.Disk!, isAlone: LiveMembers <= 1);
                if (Disk.HasFailed && Disk.HandsOver) parts.Leave(turn);
                break;
            case NodeInputKind.HostAnswered:
                Bidder.OnHostAnswer(input.HostAnswer!, turn);
                break;
            case NodeInputKind.StopRequested:
                parts.Stop(turn);
                TellAllOfStop(turn);
                break;
            case NodeInputKind.AwayRequested:
                GoAway(turn);
                break;
            case NodeInputKind.SeedsReported:
                OnSeeds(input.Seeds!, turn);
                break;
            case NodeInputKind.AddressChanged:
                Members.Move(input.Peer, turn);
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
        while (membership.Outbox.TakeLooped() is { IsEmpty: false } toSelf)
        {
            inbox.ReadMessages(toSelf, Members.Self, membership.Outbox.Address, isStale: false, turn);
            Settle(turn);
        }
        membership.Outbox.Flush(turn);
        parts.Sent(turn);
    }

    /// <summary>Gossip can miss a host for seconds, and every host has data to take over.</summary>
    void TellAllOfStop(Turn turn)
    {
        var news = new CapacityNews(Members.Self, Members.OwnCapacity);
        foreach (var member in Members.Live)
            if (member.Id != Members.Self) membership.Outbox.Send(member.Address, news, turn);
    }

    void GoAway(Turn turn)
    {
        if (IsWriter && Voters.List is not null) voting.Saved.Save(turn);
        Members.GoAway(turn);
    }

    void OnSeeds(SeedReport seeds, Turn turn)
    {
        Members.OnSeeds(seeds, turn);
        status.Authority.OnSeeds(seeds);
        controllers.Alone.OnSeeds(seeds, turn);
        voting.Founder.OnSeeds(seeds);
    }

    /// <summary>Everything this node knows, as of now. The same object as long as nothing changed.</summary>
    public ClusterView View(Now now, ViewScope scope = ViewScope.Full) => objects.Views.Build(Members.Clock.Offset.Apply(now), scope);

    /// <summary>The promises that are not being kept now, as far as this node can tell.</summary>
    public List<HealthProblem> CheckHealth(Now now)
    {
        List<HealthProblem> problems = [];
        foreach (var part in parts.That<INodePart>()) part.CheckHealth(problems, Members.Clock.Offset.Apply(now));
        return problems;
    }

    HealthProblems ReportHealth(Now now)
    {
        var authority = Members.Authority;
        var startedAlone = !Tables.HasSynced && authority.Live < authority.Known;
        return new HealthProblems(CheckHealth(now))
        {
            IsCatchingUp = !HasSynced || Tables.IsCatchingUp || authority.State == AuthorityState.Returning,
            IsCutOff = authority.State == AuthorityState.Unjoined || startedAlone || authority.IsOutnumbered,
        };
    }

    /// <summary>Less than the row of a sleeping instance. A first sync of 100,000 of them must not look like garbage.</summary>
    const long SmallRowBytes = 160;

    /// <summary>
    /// What a compaction is not expected to free. Copies that have just moved away count too, because a compaction would stop all writes
    /// for seconds in the middle of a deploy.
    /// </summary>
    internal long LiveBytes(Instant now) =>
        Tables.Own.Bytes + (SmallRowBytes * Tables.Table.Count) + library.State.Host.Server.DroppedBytes(now);

    /// <summary>Everything that must survive a restart, for <see cref="IStore.Compact"/>.</summary>
    public void WriteSnapshot(IBufferWriter<byte> into) => Tables.WriteSnapshot(into);

    /// <summary>Runs until nothing changes any more. Each part reads only those before it, so it ends.</summary>
    void Settle(Turn turn)
    {
        while (Members.Changes.Count > 0 || Tables.Changes.Count > 0 || Auctioneer.Reports.Count > 0
            || Slots.Dirty.Count > 0 || Slots.DirtyConfig.Count > 0)
        {
            foreach (var report in Auctioneer.Reports) Slots.Apply(report, turn.Now);
            Auctioneer.Reports.Clear();
            for (var i = 0; i < Members.Changes.Count; i++)
            {
                var change = Members.Changes[i];
                trace?.OnMember(change);
                foreach (var part in memberObservers) part.OnMember(change, turn);
            }
            Members.Changes.Clear();
            for (var i = 0; i < Tables.Changes.Count; i++)
            {
                var change = Tables.Changes[i];
                trace?.OnRow(change);
                foreach (var hook in rowHooks) hook(change, turn);
            }
            Tables.Changes.Reset();
            dirty.AddRange(Slots.Dirty);
            Slots.Dirty.Reset();
            foreach (var part in slotObservers) part.OnSlots(dirty, turn);
            foreach (var pod in dirty)
                foreach (var hook in slotHooks) hook(pod, turn);
            dirty.Reset();
            foreach (var config in Slots.DirtyConfig)
                foreach (var part in slotObservers) part.OnConfig(config, turn);
            Slots.DirtyConfig.Clear();
        }
        parts.Settle(turn);
        if (bursts.HasEnded(Tables.Table.Version, turn.Monotonic)) parts.BurstEnded();
        if (!believesTables && (Tables.HasSynced || Keeper.HasSynced))
        {
            believesTables = true;
            parts.Synced(turn);
        }
        if (Members.Changes.Count > 0) Settle(turn); // such as this node's readiness, which views must show now
    }
}
