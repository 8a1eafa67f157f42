using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Faults;
using Gossip.Simulation.Runs;
using Gossip.Simulation.Sleep;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// One seed's run: a cluster forms, users create and change things while the fault plan does its worst, everything
/// heals, and then it must converge within a bounded time and stay so.
/// </summary>
internal sealed class RandomScenario : IScenario
{
    /// <summary>A partition is found out by trying the dead twice a minute; then graces, back-offs and drains follow.</summary>
    static readonly TimeSpan ConvergesWithin = TimeSpan.FromMinutes(5);
    const string Crowd = "crowd", Urgent = "urgent";
    static readonly TimeSpan Quiet = TimeSpan.FromSeconds(5);

    /// <summary>Ways back from faults, which runs should take some time.</summary>
    static readonly string[] WaysBack =
    [
        "a store is found damaged", "a damaged node has the rest from a peer", "a torn record is cut off", "unsynced bytes are lost",
        "a disk that lied loses what it had promised", "a disk that lied loses a snapshot", "a node does not start on a read-only disk",
        "a disk has room again", "an fsync fails", "a write to a read-only disk fails", "a store is compacted", "DiskSlow", "DiskHealthy",
        "StoreDamaged", "Refuted", "a datagram goes to an address that nobody has", "a message of an earlier life is rejected",
        "a pod survives its node's process", "a pod is found again when its engine returns", "a machine is lost with its pods",
        "a singleton runs", "a lease runs out before its pod is stopped", "a snapshot rots", "a snapshot is lost", "a log rots",
        "a log is lost", "a card is lost", "an older disk is brought back", "an older file is brought back",
        "a file of another node is put in", "a create is acknowledged", "an edit is acknowledged", "a delete is acknowledged",
        "a conditional write is acknowledged",
    ];

    readonly Users users;
    readonly Ledger ledger;
    readonly Labellers labellers;
    readonly FaultPlan plan;
    readonly Operators operators;
    readonly SleepUsers? sleepers;
    readonly MovingPods? moving;
    readonly RunOnceUsers? runOnce;
    readonly int pods;
    readonly RandomStream random;

    public RandomScenario(SimOptions options, ulong seed)
    {
        var nodes = options.Nodes;
        pods = options.Pods;
        random = new RandomStream(StableHash.Mix(seed, 1));
        var faults = new WorldFaults(random.Chance(0.3) ? 0 : 0.001, random.Chance(0.5) ? TimeSpan.Zero : TimeSpan.FromMinutes(1));
        // Twice the room that the pods need, so that they fit the rest when a quarter of the machines is gone.
        // Jobs, gangs and singletons come beside them in every run, however small.
        var podsEach = Math.Max(4, (2 * Math.Max(pods, 12) + nodes - 1) / nodes);
        World = new World(nodes, seed, NodeTimings.Lan, index => Manifests.Node(index, podsEach), () => Replay(options, seed), faults);
        World.Check([.. CheckerSet.For(World), new HealthChecker(World)]);
        users = new Users(World, World.RandomStream.For("users"));
        ledger = new Ledger(World, World.RandomStream.For("ledger"));
        labellers = new Labellers(World, World.RandomStream.For("labellers"));
        var rot = options.RottenDisks ? new DiskRot(World, World.RandomStream.For("disk rot")) : null;
        plan = new FaultPlan(World, users, ledger, World.RandomStream.For("faults"), options.Only, rot);
        operators = new Operators(World, World.RandomStream.For("operators"));
        if (options.Sleep) sleepers = new SleepUsers(World);
        if (seed % 4 == 3) moving = new MovingPods(World);
        else runOnce = new RunOnceUsers(World);
    }

    public World World { get; }

    /// <summary>How long convergence took after the heal; null when it did not.</summary>
    public TimeSpan? ConvergedAfter { get; private set; }

    /// <summary>What was drawn to go wrong.</summary>
    public IReadOnlyList<PlannedFault> Faults => plan.Planned;

    static string Replay(SimOptions options, ulong seed) =>
        (options.RottenDisks ? "gossip sim --rotten-disks " : "gossip sim ") + (options.Sleep ? "--sleep " : "")
        + string.Create(CultureInfo.InvariantCulture, $"--nodes {options.Nodes} --pods {options.Pods} --seed {seed}")
        + (options.Only is { } only ? $" --only {(only.IsEmpty ? "none" : string.Join(',', only))}" : "");

    public void Run()
    {
        foreach (var node in World.Nodes)
            World.After(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(1)), node.Start);
        World.After(TimeSpan.FromMilliseconds(1500), () => users.CreateEverything(pods, 100, mixed: true));
        // More than there is room for, now and then: only where every node is full can one take too much.
        var crowded = random.Chance(0.25);
        if (crowded) World.After(TimeSpan.FromSeconds(2.5), () => users.Create(Crowd, 2 * pods, 100, PodShape.Plain, users.AnyPriority()));
        // Greater ones than any, when the nodes are full: who would have fitted a moment ago has to make way.
        var urgent = random.Chance(0.5);
        if (urgent)
            World.After(
                random.Between(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(30)), () =>
                    users.Create(Urgent, Math.Max(1, pods / 8), 300, PodShape.Rich, "vital"));
        foreach (var path in WaysBack) World.Sometimes.Expect(path);
        var length = plan.Begin();
        operators.Begin(length);
        ledger.Begin(TimeSpan.FromSeconds(2), length);
        labellers.Begin(TimeSpan.FromSeconds(2), length);
        sleepers?.Begin(length);
        moving?.Begin();
        runOnce?.Begin(length);
        World.RunFor(length);
        ledger.WhenAcknowledged = null;
        plan.Heal();
        operators.End();
        users.EndSchedule();
        runOnce?.End();
        if (crowded) users.Delete(Crowd);
        if (urgent) users.Delete(Urgent);
        World.IsHealed = true;
        var healed = World.Elapsed;
        if (!World.RunUntil(() => WhyNot() is null, ConvergesWithin, TimeSpan.FromMilliseconds(500)))
        {
            if (World.Violations.Count == 0 && WhyNot() is { } because)
                World.Violate(because.Rule, because.Node, $"{ConvergesWithin.TotalMinutes:0} minutes after the heal: {because.What}");
            return;
        }
        ConvergedAfter = World.Elapsed - healed;
        moving?.ExpectEnd(WhyNot);
        new Counters(World, World.RandomStream.For("counters")).Begin(clients: 3, TimeSpan.FromMilliseconds(300));
        World.RunFor(TimeSpan.FromSeconds(3)); // until their last writes have spread
        World.RunFor(Quiet);
        if (World.Violations.Count == 0) World.AtRest();
        World.Health.ExpectNoFalseReport();
        sleepers?.CheckWithoutFaults();
        if (!LastingLinkFaults.TryBegin(World)) return;
        users.Create("late", 2, 0); // The nodes may have no CPU left.
        LastingLinkFaults.Expect(World, () => (ClusterState.RunsWhyNot(World, "late") ?? WhyNot())?.What);
    }

    Shortcoming? WhyNot() => ClusterState.WhyNot(World, users) ?? ledger.WhyNot() ?? labellers.WhyNot() ?? sleepers?.WhyNot();
}
