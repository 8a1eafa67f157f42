using Gossip.Core.Membership;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Tables.Quotas;
using Gossip.Core.Tables.Rollouts;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Turns;
using Gossip.Core.View;

namespace Gossip.Core;

/// <summary>What the rows mean: objects, the pods derived from them, the read model, and users' writes.</summary>
sealed class ObjectParts
{
    /// <param name="moreIndexes">Indexes of later groups, which must see the stored rows as they are loaded.</param>
    /// <param name="complete">Fills in the fields that a later group allocates, such as a Service's address.</param>
    public ObjectParts(
        NodeConfig config, SharedRows? shared, MembershipParts membership, TableParts tables, ITableObserver[] moreIndexes,
        CompleteFields complete)
    {
        var swim = membership.Swim;
        var rows = tables.Replicator;
        var workloads = new WorkloadReader();
        Slots = new SlotTable(rows, swim, config.Timings, shared, workloads);
        Quotas = new QuotaBook(Slots, swim);
        Placed = new PlacedPods(config.Card.Id, Slots.ById);
        Budgets = new BudgetBook(swim, Slots.ById, Slots.Objects);
        Voters = new VoterBook(Slots.Objects, Slots.ById);
        Claims = new ClaimBook(Slots.Objects, swim);
        Slots.Load([Placed, Budgets, Gangs, Typical, Voters, .. moreIndexes, Claims]);
        rows.ShareFairlyBy(new RowNamespaces(Slots.Objects, rows).Of);
        HasMetOthers = config.Acquainted.Length > 1 || rows.MetOthers || Slots.TellsOfOthers(config.Card.Id);
        KnowsOthers = HasMetOthers || config.Seeds.Any(seed => seed != config.Card.Address);

        // Views come last, because the two before them still change slots.
        Views = new ViewBuilder(Slots, Budgets, swim, notesEvents: shared is null) { Voters = Voters };
        Indexes = [Slots, new LingeringPods(Slots, swim), Quotas, Views];

        // In the order of a write, so that one whose locks arrive is handled in the same turn.
        var sync = new ObjectSync(Slots.Objects, rows);
        var homes = new HomeClient(sync, swim, membership.Outbox);
        WriteOrder = new WriteOrder(swim, homes);
        var quorum = new WriteQuorum(swim, WriteOrder, homes, swim.CountAmong);
        var guard = new WriteGuard(swim, Slots.Objects, WriteOrder, quorum, sync);
        Writes =
        [
            new HomeServer(sync, swim, membership.Outbox), homes, WriteOrder,
            new RequestHandler(Slots, Gangs, complete, rows, rows, workloads, Views, guard),
            new ConflictReporter(rows, Slots.Objects),
            new ContainerAdder(Slots, rows, rows),
            new PodStatusWriter(Slots, rows, rows),
        ];
        var sweeper = new Sweeper(Slots, swim, rows) { IsCatchingUp = () => rows.IsCatchingUp };
        Sweepers = [sweeper, new HistorySweeper(Slots, swim, membership.Coordinator, rows)];
    }

    public SlotTable Slots { get; }
    public PlacedPods Placed { get; }
    public BudgetBook Budgets { get; }
    public QuotaBook Quotas { get; }
    public Gangs Gangs { get; } = new();
    public TypicalPods Typical { get; } = new();
    public VoterBook Voters { get; }
    public ClaimBook Claims { get; }
    public ViewBuilder Views { get; }
    public WriteOrder WriteOrder { get; }
    public INodePart[] Sweepers { get; }

    /// <summary>Whether the node had met another before this start.</summary>
    public bool HasMetOthers { get; }

    /// <summary>Whether it had met another, or has a seed.</summary>
    public bool KnowsOthers { get; }

    /// <summary>The parts that derive pods and views from the rows.</summary>
    public INodePart[] Indexes { get; }

    /// <summary>The parts that handle users' writes.</summary>
    public INodePart[] Writes { get; }
}
