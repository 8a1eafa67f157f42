using Gossip.Core;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>However hosts start and restart, a cluster gets one voter list and never a second.</summary>
public sealed class FoundingTests
{
    readonly HashSet<Uid> everFounded = [];
    World world = null!;

    public static TheoryData<ulong> Seeds => [1, 2, 3, 4, 5, 6];

    [Theory, MemberData(nameof(Seeds))]
    public void Hosts_whose_seed_name_resolves_late_found_one_list(ulong seed)
    {
        StartAll(3, seed, config => config with { Seeds = [], HasUnresolvedSeeds = true });
        Run(20.Seconds());
        Assert.Empty(everFounded);

        Resolve(world.Nodes[0]);
        Run(60.Seconds());

        AssertOneList(voters: 3);
    }

    [Theory, MemberData(nameof(Seeds))]
    public void Hosts_with_the_same_configuration_found_together_once_enough_have_met(ulong seed)
    {
        Create(5, seed, config => config with { Seeds = [], HasUnresolvedSeeds = true, ExpectedHosts = 3 });
        foreach (var node in world.Nodes[..2]) node.Start();
        Resolve(world.Nodes);
        Run(20.Seconds());
        Assert.Empty(everFounded);

        // The others arrive around the moment of the founding, and may come first on the ring.
        var random = world.RandomStream.For("starts");
        foreach (var node in world.Nodes[2..])
        {
            node.Start();
            Resolve(world.Nodes);
            Run(random.Between(3.Seconds(), 7.Seconds()));
        }
        Run(60.Seconds());

        AssertOneList(voters: 5);
    }

    [Theory, MemberData(nameof(Seeds))]
    public void The_small_side_of_a_partition_founds_nothing(ulong seed)
    {
        StartAll(5, seed, config => config with { ExpectedHosts = 3, Seeds = [.. world.Nodes.Select(node => node.Address)] });
        world.Cut(0..2);

        Run(60.Seconds());

        Assert.Single(everFounded);
        Assert.All(world.Nodes[..2], node => Assert.Null(node.Machine!.Voters.List));
    }

    /// <summary>The others wait for the first host, which knows them only as hints.</summary>
    [Theory, InlineData(false), InlineData(true)]
    public void A_host_with_only_hints_founds_a_list_unless_they_have_one(bool haveList)
    {
        Create(3, seed: 1, config => config);
        var first = world.Nodes[0];
        first.Config = first.Config with { Seeds = [world.Nodes[1].Address], SeedHints = [world.Nodes[1].Address] };
        // With a list, they do not look for the first host, so only its hint can prevent a second one.
        if (haveList) world.Nodes[1].Config = world.Nodes[1].Config with { Seeds = [] };
        if (haveList) world.Nodes[2].Config = world.Nodes[2].Config with { Seeds = [world.Nodes[1].Address] };
        foreach (var node in world.Nodes[1..]) node.Start();
        Run(10.Seconds());
        Assert.Equal(haveList ? 1 : 0, everFounded.Count);

        first.Start();
        Run(45.Seconds());

        AssertOneList(voters: 3);
    }

    /// <summary>Discovery reports its nodes as seeds, and always that there may be more.</summary>
    [Theory, InlineData(0), InlineData(3)]
    public void Two_groups_that_discover_each_other_late_never_have_two_lists(int expected)
    {
        StartAll(5, seed: 1, config => config with { Seeds = [], HasUnresolvedSeeds = true, ExpectedHosts = expected });
        Discover(world.Nodes[..2]);
        Discover(world.Nodes[2..]);
        Run(15.Seconds());
        Assert.Equal(expected == 0 ? 0 : 1, everFounded.Count);

        Discover(world.Nodes);
        Run(45.Seconds());

        Assert.All(world.Nodes, node => Assert.Equal(5, node.Machine!.LiveMembers));
        if (expected == 0) Assert.Empty(everFounded);
        else AssertOneList(voters: 5);

        void Discover(SimNode[] group)
        {
            foreach (var node in group)
                world.Handle(node, NodeInput.SeedsReported(
                    new SeedReport([.. group.Where(other => other != node).Select(other => other.Address)], "", HasUnresolved: true)));
        }
    }

    [SystemTest]
    [Theory, MemberData(nameof(Restarts))]
    public void A_seed_host_that_restarts_without_its_data_joins_the_cluster_it_had(ulong seed, int secondsOff, bool isOwnSeed)
    {
        StartAll(3, seed, config => config.Card.Id == world.Nodes[0].Id && !isOwnSeed ? config with { Seeds = [] } : config);
        Run(45.Seconds());
        AssertOneList(voters: 3);

        world.Nodes[0].LosePower();
        world.Nodes[0].LoseDisk();
        Run(secondsOff.Seconds());
        world.Nodes[0].Start();
        Run(40.Seconds());

        AssertOneList(voters: 3);
    }

    public static MatrixTheoryData<ulong, int, bool> Restarts => new([1, 2, 3], [0, 3, 20], [true, false]);

    void Create(int nodes, ulong seed, Func<NodeConfig, NodeConfig> configure)
    {
        var faults = WorldFaults.None with { Seeds = 1, KeepsVoters = true };
        world = new World(nodes, seed, NodeTimings.Lan, index => Manifests.Node(index, 4), () => $"seed {seed}", faults);
        world.Check(CheckerSet.For(world));
        foreach (var node in world.Nodes) node.Config = configure(node.Config);
    }

    void StartAll(int nodes, ulong seed, Func<NodeConfig, NodeConfig> configure)
    {
        Create(nodes, seed, configure);
        foreach (var node in world.Nodes) node.Start();
    }

    /// <summary>The seed name now stands for these nodes.</summary>
    void Resolve(params SimNode[] seeds)
    {
        var report = new SeedReport([.. seeds.Where(node => node.IsUp).Select(node => node.Address)], "");
        foreach (var node in world.Nodes.Where(node => node.IsUp)) world.Handle(node, NodeInput.SeedsReported(report));
    }

    void Run(TimeSpan time)
    {
        world.RunUntil(
            () =>
            {
                everFounded.UnionWith(world.Nodes.SelectMany(node => node.Machine?.Voters.Rows ?? []));
                return false;
            },
            time, 100.Milliseconds());
        Assert.Empty(world.Violations);
    }

    void AssertOneList(int voters)
    {
        Assert.Single(everFounded);
        Assert.All(world.Nodes, node => Assert.Equal(voters, node.Machine!.Voters.List?.Names.Length));
    }
}
