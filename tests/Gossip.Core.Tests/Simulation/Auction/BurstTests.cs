using Gossip.Core;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>What a burst of pods costs, in counts, and what delays it.</summary>
public class BurstTests(ITestOutputHelper output)
{
    sealed class Meter(World world) : Checker(world, "cost")
    {
        public int Turns { get; private set; }

        /// <summary>As the first node sees them.</summary>
        public Dictionary<RowKind, int> Writes { get; } = [];

        public override void After(SimNode node, in NodeInput input) => Turns++;

        public override void RowChanged(SimNode node, in RowChange change)
        {
            if (node.Index == 0) Writes[change.Kind] = Writes.GetValueOrDefault(change.Kind) + 1;
        }
    }

    /// <param name="room">Pods of 100 millicores that each node has room for.</param>
    static (World World, AuctionCostChecker Cost) Joined(int nodes, int room, ulong seed = 1, bool checksAll = true)
    {
        var world = new World(nodes, seed, NodeTimings.Lan, index => Manifests.Node(index, room), () => "", WorldFaults.None);
        var cost = new AuctionCostChecker(world);
        world.Check(checksAll ? [.. CheckerSet.For(world), new SingleCopyChecker(world), cost] : [cost]);
        foreach (var node in world.Nodes) node.Start();
        world.RunFor(12.Seconds());
        return (world, cost);
    }

    static void Create(SimNode at, string name, int replicas, string @namespace = "default", int milliCpu = 100) =>
        at.Ask(Manifests.Deployment(name, replicas, milliCpu) with { Name = new ObjectName("Deployment", @namespace, name) }, _ => { });

    static int Running(SimNode node, string name) =>
        node.Runtime.Pods.Values.Count(pod => pod.IsAnythingUp && pod.Launch.Name.StartsWith($"{name}-", StringComparison.Ordinal));

    static int Running(World world, string name) => world.Nodes.Sum(node => Running(node, name));

    static TimeSpan Until(World world, Func<bool> holds)
    {
        var start = world.Elapsed;
        var held = world.RunUntil(holds, 2.Minutes(), 20.Milliseconds());
        Assert.Empty(world.Violations);
        Assert.True(held);
        return world.Elapsed - start;
    }

    static SimNode OwnerOf(World world, string @namespace) =>
        world.Nodes.MinBy(node => Chunk.Distance(StableHash.Of(@namespace), node.Id))!;

    [SystemTest]
    [Theory, InlineData(1, 2000, 1, 12), InlineData(200, 10, 12, 40)]
    public void Each_pod_of_a_burst_costs_few_rounds_turns_writes_and_bytes(int deployments, int replicas, int maxRounds, int maxTurns)
    {
        var (world, cost) = Joined(nodes: 50, room: 100, checksAll: false);
        var meter = new Meter(world);
        world.Add(meter);
        var sentBefore = world.Network.SentByAll;
        var pods = deployments * replicas;

        for (var i = 0; i < deployments; i++)
        {
            Create(world.Nodes[0], $"web{i}", replicas);
            world.RunFor(5.Milliseconds());
        }
        Until(world, () => world.Nodes.Sum(node => node.Runtime.Pods.Values.Count(pod => pod.IsAnythingUp)) == pods);
        world.RunFor(2.Seconds());

        var bytes = (world.Network.SentByAll - sentBefore).Payload / (double)pods / world.Nodes.Length;
        var turns = meter.Turns / (double)pods;
        var writes = meter.Writes[RowKind.Admission] / (double)pods;
        output.WriteLine($"{cost.Rounds} rounds; a pod: {turns:0.0} turns, {writes:0.0} writes, {bytes:0} bytes to each node");
        Assert.InRange(cost.Rounds, 1, maxRounds);
        Assert.Equal(1, cost.Auctioneers);
        Assert.InRange(meter.Writes[RowKind.Summary], 1, Math.Max(deployments, 2));
        Assert.InRange(turns, 1, maxTurns);
        Assert.InRange(writes, 1, 3);
        Assert.InRange(bytes, 100, 700);
    }

    [Fact]
    public void A_silent_bidder_delays_a_burst_by_one_wait_and_the_next_by_one_window()
    {
        var (world, _) = Joined(nodes: 8, room: 50);
        var owner = OwnerOf(world, "default");
        world.Nodes.First(node => node != owner).Pause();

        // The auctioneer is asked itself, since gossip through the silent node is slower too.
        Create(owner, "first", 70);
        Assert.InRange(Until(world, () => Running(world, "first") == 70), TimeSpan.Zero, 2500.Milliseconds());
        Create(owner, "second", 70);
        Assert.InRange(Until(world, () => Running(world, "second") == 70), TimeSpan.Zero, 800.Milliseconds());
    }

    [SystemTest]
    [Theory, InlineData(0), InlineData(1), InlineData(2), InlineData(4), InlineData(8)]
    public void An_auctioneer_that_dies_during_its_round_delays_its_pods_by_one_takeover_and_none_runs_twice(int afterMilliseconds)
    {
        var (world, _) = Joined(nodes: 8, room: 50);
        var owner = OwnerOf(world, "default");
        Create(world.Nodes.First(node => node != owner), "web", 70);
        world.RunUntil(() => owner.Machine!.Auctioneer.Rounds.Any(), 1.Seconds(), TimeSpan.FromMicroseconds(100));
        world.RunFor(afterMilliseconds.Milliseconds());
        owner.LosePower();

        Assert.InRange(Until(world, () => Running(world, "web") == 70), TimeSpan.Zero, 15.Seconds());
    }

    [Theory, InlineData(1UL), InlineData(2UL), InlineData(3UL), InlineData(4UL)]
    public void An_auctioneer_that_is_stopped_while_its_winners_write_causes_no_second_copy(ulong seed)
    {
        var (world, _) = Joined(nodes: 8, room: 50, seed);
        var owner = OwnerOf(world, "default");
        foreach (var node in world.Nodes) node.SyncDelay = node == owner ? TimeSpan.Zero : 500.Milliseconds();
        Create(owner, "web", 1);
        Until(world, () => world.Nodes.Any(node => node.Machine!.Room.Books.Count > 0));
        owner.StopCleanly();

        world.RunFor(5.Seconds());
        Assert.InRange(world.Nodes.Sum(node => node.Machine?.Room.Books.Count ?? 0), 0, 1);
        Until(world, () => Running(world, "web") == 1);
    }

    [SystemTest]
    [Fact]
    public void Replicas_with_claims_are_spread_evenly_by_one_round()
    {
        const string Claims = """
            "replicas":20,"podManagementPolicy":"Parallel","volumeClaimTemplates":[{"metadata":{"name":"data"},"spec":{}}]
            """;
        var cluster = Cluster.Of(20).For(10.Seconds());
        const string Volumes = """ "volumes":[{"name":"data","persistentVolumeClaim":{"claimName":"data"}}], """;
        cluster.Apply("StatefulSet/db", Workloads.Spec(Claims, pod: Volumes));
        cluster.Until(() => cluster.Launches().Count() == 20);
        Assert.All(cluster.World.Nodes, node => Assert.Single(node.Runtime.Pods));
    }

    [Fact]
    public void Single_pods_under_one_hard_spread_share_their_rounds()
    {
        var cluster = Cluster.Of(12).For(10.Seconds()).Spread(36).For(10.Seconds()).ExpectSpread();
        Assert.InRange(cluster.Rounds, 1, 36 / 3); // one pod for each zone
    }

    [Fact]
    public void The_many_rounds_of_a_hard_spread_take_only_the_pods_that_can_win()
    {
        const string Spread = """
            "topologySpreadConstraints":[{"maxSkew":1,"topologyKey":"topology.kubernetes.io/zone","whenUnsatisfiable":"DoNotSchedule",
            "labelSelector":{"matchLabels":{"app":"web"}}}],
            """;
        var world = new LoadedCluster([4, 4, 4, 4, 4, 4], zones: "aabbcc").Deploy("web", 450, 10, Spread).World;
        HashSet<Round> rounds = [];
        bool AreAllPlaced()
        {
            rounds.UnionWith(world.Nodes.SelectMany(node => node.Machine!.Auctioneer.Rounds));
            return world.Nodes.Sum(node => node.Machine!.Room.Books.Count) == 450;
        }

        Assert.True(world.RunUntil(AreAllPlaced, 3.Seconds(), TimeSpan.FromMicroseconds(200)));

        Assert.InRange(rounds.Sum(round => round.Plan.Lots.Sum(lot => lot.Request.Runs.Count())), 450, 6 * 450);
    }

    [Fact]
    public void Pods_that_fit_nowhere_delay_no_other()
    {
        var (world, _) = Joined(nodes: 5, room: 20);
        Create(world.Nodes[0], "alone", 1);
        var alone = Until(world, () => Running(world, "alone") == 1);
        for (var i = 0; i < 20; i++) Create(world.Nodes[0], $"huge{i}", 50, milliCpu: 1_000_000);
        for (var i = 0; i < 10; i++)
        {
            Create(world.Nodes[0], $"small{i}", 1);
            Assert.InRange(Until(world, () => Running(world, $"small{i}") == 1), TimeSpan.Zero, alone + world.Timings.AuctionWindow);
        }
    }

    [SystemTest]
    [Theory, InlineData(1UL), InlineData(2UL), InlineData(3UL)]
    public void Two_namespaces_that_race_for_the_last_capacity_neither_spin_nor_starve(ulong seed)
    {
        const int Nodes = 6, Room = 10, Freed = 20;
        var (world, cost) = Joined(Nodes, Room, seed);
        var other = Enumerable.Range(0, 100).Select(i => $"team-{i}").First(name => OwnerOf(world, name) != OwnerOf(world, "default"));
        world.Nodes[0].Ask(new Core.Requests.CreateObject(new ObjectName("Namespace", "", other), "v1", []), _ => { });
        Create(world.Nodes[0], "filler", Freed);
        Until(world, () => Running(world, "filler") == Freed);

        Create(world.Nodes[0], "cats", 100);
        Create(world.Nodes[0], "dogs", 100, other);
        Until(world, () => Running(world, "cats") + Running(world, "dogs") == Nodes * Room - Freed);
        world.RunFor(1.Minutes());
        Assert.InRange(cost.Rounds, 3, 30); // the back-off doubles from 250 ms, so each has about nine in a minute

        var (cats, dogs) = (Running(world, "cats"), Running(world, "dogs"));
        for (var left = Freed - 1; left >= 0; left--)
        {
            world.Nodes[0].Ask(Manifests.Changed("filler", left, 100, "1", PodShape.Plain, ""), _ => { });
            Until(world, () => Running(world, "cats") + Running(world, "dogs") == Nodes * Room - left);
            world.RunFor(1.Seconds());
        }
        Assert.InRange(Running(world, "cats") - cats, Freed / 5, Freed);
        Assert.InRange(Running(world, "dogs") - dogs, Freed / 5, Freed);
    }

    [Theory, InlineData(1UL, 0), InlineData(2UL, 0.05), InlineData(3UL, 0.05)]
    public void Each_node_gets_its_share_of_workloads_from_all_nodes_and_no_pod_runs_twice(ulong seed, double loss)
    {
        var (world, _) = Joined(nodes: 6, room: 50, seed);
        world.Network.Faults = world.Network.Faults with { Loss = loss };
        for (var i = 0; i < 6; i++) Create(world.Nodes[i], $"web{i}", 12);

        Until(world, () => Enumerable.Range(0, 6).All(i => Running(world, $"web{i}") == 12));

        Assert.All(world.Nodes, node => Assert.Equal(12, node.Runtime.Pods.Count));
    }
}
