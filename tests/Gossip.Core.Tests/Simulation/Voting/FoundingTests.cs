using System.Collections.Immutable;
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

    [Theory, MemberData(nameof(Seeds))]
    public void A_list_of_all_hosts_needs_no_count_and_only_its_majority_founds(ulong seed)
    {
        StartWithSeeds(5, seed, _ => [[0], [1], [2], [3], [4]]);
        world.Cut(0..2);

        Run(30.Seconds());

        Assert.Single(everFounded);
        Assert.All(world.Nodes[..2], node => Assert.Null(node.Machine!.Voters.List));
        Assert.All(world.Nodes[2..], node => Assert.NotNull(node.Machine!.Voters.List));
    }

    /// <summary>In a ring that is cut, one host of each side has met its seed, and the other has not.</summary>
    [Theory, InlineData(false), InlineData(true)]
    public void Hosts_that_each_name_another_found_only_when_all_have_met_theirs(bool isCut)
    {
        StartWithSeeds(4, seed: 1, index => [[(index + 1) % 4]]);
        if (isCut) world.Cut(0..2);

        Run(30.Seconds());

        if (isCut) Assert.Empty(everFounded);
        else AssertOneList(voters: 3);
    }

    [Fact]
    public void Hosts_wait_for_the_first_one_that_their_seeds_lead_to()
    {
        StartWithSeeds(3, seed: 1, index => index == 0 ? [] : [[index - 1]]);
        world.Cut(0..1);

        Run(30.Seconds());

        Assert.Single(everFounded);
        Assert.All(world.Nodes[1..], node => Assert.Null(node.Machine!.Voters.List));
    }

    [Theory, InlineData(0), InlineData(1)]
    public void A_name_for_all_hosts_counts_once_it_resolves_and_all_that_it_lists_have_met(int expected)
    {
        StartAll(3, seed: 1, config => config with { Seeds = [], HasUnresolvedSeeds = true, ExpectedHosts = expected });
        world.Cut(0..1);
        Report(_ => [[]]);
        Run(20.Seconds());
        Report(_ => [[0, 1, 2]]);
        Run(20.Seconds());
        Assert.Empty(everFounded);

        world.Network.Heal();
        Run(30.Seconds());

        AssertOneList(voters: 3);
    }

    [Fact]
    public void A_host_founds_once_a_dead_one_is_no_longer_listed()
    {
        Create(2, seed: 1, config => config with { Seeds = [], HasUnresolvedSeeds = true });
        world.Nodes[0].Start();
        Report(_ => [[0, 1]]);
        Run(20.Seconds());
        Assert.Empty(everFounded);

        Report(_ => [[0]]);
        Run(10.Seconds());

        Assert.Single(everFounded);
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

    /// <param name="seedsOf">For a node's index, the indexes of the nodes that each of its seeds stands for.</param>
    void StartWithSeeds(int nodes, ulong seed, Func<int, int[][]> seedsOf)
    {
        StartAll(nodes, seed, config => config with { Seeds = [], HasUnresolvedSeeds = true });
        Report(seedsOf);
    }

    void Report(Func<int, int[][]> seedsOf)
    {
        foreach (var (index, node) in world.Nodes.Index().Where(one => one.Item.IsUp))
        {
            var listed = seedsOf(index).Select(hosts => hosts.Select(host => world.Nodes[host].Address).ToImmutableArray())
                .ToImmutableArray();
            var report = new SeedReport([.. listed.SelectMany(addresses => addresses)], "", listed.Any(addresses => addresses.IsEmpty));
            world.Handle(node, NodeInput.SeedsReported(report with { Listed = listed }));
        }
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
