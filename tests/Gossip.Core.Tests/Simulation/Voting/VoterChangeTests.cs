using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>The voter list follows the hosts within seconds, and no change of it lets two nodes hold one lease.</summary>
public sealed class VoterChangeTests
{
    World world = null!;

    [SystemTest]
    [Theory]
    [InlineData(1, true, true), InlineData(1, true, false)]
    [InlineData(2, true, true), InlineData(2, false, true), InlineData(2, false, false)]
    [InlineData(3, true, false), InlineData(3, false, true), InlineData(3, false, false)]
    [InlineData(5, true, true), InlineData(5, false, false)]
    public void Leases_and_singletons_survive_replacing_every_host_three_times_without_a_pause(int hosts, bool startsFirst, bool leaves)
    {
        var scenario = new DeploymentScenario(1, new DeploymentPlan(hosts, startsFirst, leaves, TimeSpan.Zero));

        scenario.Run();

        Assert.Empty(scenario.World.Violations);
        Assert.Equal(3 * hosts, scenario.World.Sometimes["a host is replaced"]);
    }

    [Fact]
    public void A_dead_voter_is_replaced_in_about_half_a_minute()
    {
        Start(4, keepsVoters: true);
        var dead = world.Nodes.First(node => Voters.Has(node.Id));

        dead.LosePower();
        Run(15.Seconds());
        Assert.True(Voters.Has(dead.Id));
        Run(20.Seconds());

        Assert.Equal(NamesOfLiveNodes(), Voters.Names);
    }

    [Fact]
    public void A_deleted_voter_loses_its_vote_even_when_no_other_node_can_take_it()
    {
        Start(3, keepsVoters: true);
        world.Nodes[2].LosePower();
        Run(10.Seconds());

        world.Nodes[0].Ask(new DeleteObject(NodeBook.NameOf("n02"), null), _ => { });
        Run(10.Seconds());

        Assert.NotEqual("n02", Assert.Single(Voters.Names));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void The_only_voter_hands_over_to_a_node_that_has_just_lost_its_vote_or_else_warns(bool isCutOff)
    {
        Start(3, keepsVoters: true);
        world.Nodes[2].LosePower();
        Run(10.Seconds());
        world.Nodes[0].Ask(new DeleteObject(NodeBook.NameOf("n02"), null), _ => { });
        Run(3.Seconds());
        var voter = Assert.Single(world.Nodes, node => Voters.Has(node.Id));
        var other = world.Nodes[1 - voter.Index];
        if (isCutOff) world.Cut(0..1);

        SimShutdown.Begin(voter, leaves: false);
        Run(30.Seconds());
        Reply? reply = null;
        other.Ask(new DeleteObject(NodeBook.NameOf(voter.Config.Card.Name), null), given => reply = given);
        Run(1.Seconds());

        Assert.Equal(isCutOff ? voter.Id : other.Id, Assert.Single(Voters.Ids));
        Assert.Equal(isCutOff ? 1 : 0, world.Sometimes["VoteNotHandedOver"]);
        Assert.Equal(isCutOff, Assert.IsType<Deleted>(reply).Warning.Contains("gossip voters found", StringComparison.Ordinal));
    }

    [Fact]
    public void A_voter_that_only_restarts_keeps_its_vote_when_no_other_node_can_take_it()
    {
        Start(3, keepsVoters: true);
        var before = Voters;

        SimShutdown.Begin(world.Nodes[1], leaves: false);
        Run(60.Seconds());

        Assert.Same(before, Voters);
    }

    [Fact]
    public void Two_of_three_voters_that_leave_at_the_same_moment_leave_the_third_a_majority()
    {
        Start(3, keepsVoters: true);

        foreach (var node in world.Nodes[..2]) SimShutdown.Begin(node, leaves: true);
        Run(10.Seconds());

        Assert.Equal(["n02"], Voters.Names.ToArray());
    }

    [SystemTest]
    [Theory, MemberData(nameof(CutOffHolders))]
    public void A_lease_of_a_holder_that_is_cut_off_outlives_all_the_voters_that_granted_it(ulong seed, bool voterRestarts)
    {
        Start(4, keepsVoters: false, seed);
        world.Nodes[0].Ask(new ChangeVoters(["n00"], []), _ => { });
        var singleton = Manifests.Annotated("only", 100, """ "gossip.dev/singleton":"true","gossip.dev/loss-grace":"1s" """);
        world.Nodes[0].Ask(singleton, _ => { });
        Run(3.Seconds());
        var holder = Assert.Single(world.Nodes, node => node.Runtime.Pods.Count > 0);
        var others = world.Nodes.Where(node => node != holder).ToArray();
        var (first, second) = (others[0], others[1]);
        Change(first, add: first);
        Change(first, remove: holder);
        Run(20.Seconds());
        Assert.Equal([first.Config.Card.Name], Voters.Names.ToArray());

        world.Cut(holder.Index..(holder.Index + 1));
        if (voterRestarts)
        {
            first.Kill();
            first.Start();
        }
        Change(second, add: second);
        Change(second, remove: first);
        Assert.Equal([second.Config.Card.Name], second.Machine!.Voters.List!.Names.ToArray());
        Assert.NotEmpty(holder.Runtime.Pods);
        Run(40.Seconds());

        Assert.Single(others, node => node.Runtime.Pods.Count > 0);
    }

    public static MatrixTheoryData<ulong, bool> CutOffHolders => new([1, 2, 3], [false, true]);

    VoterList Voters => world.Nodes.First(node => node.IsUp).Machine!.Voters.List!;

    string[] NamesOfLiveNodes() => [.. world.Nodes.Where(node => node.IsUp).Select(node => node.Config.Card.Name)];

    void Start(int nodes, bool keepsVoters, ulong seed = 1)
    {
        var faults = WorldFaults.None with { Seeds = 1, KeepsVoters = keepsVoters };
        world = new World(nodes, seed, NodeTimings.Lan, index => Manifests.Node(index, 4), () => $"seed {seed}", faults);
        world.Check(CheckerSet.For(world));
        foreach (var node in world.Nodes) node.Start();
        Run(20.Seconds());
    }

    Reply? Change(SimNode at, SimNode? add = null, SimNode? remove = null)
    {
        Reply? reply = null;
        Run(500.Milliseconds());
        at.Ask(new ChangeVoters(Names(add), Names(remove)), given => reply = given);
        world.RunUntil(() => reply is not null, 10.Seconds(), 10.Milliseconds());
        return reply;

        static System.Collections.Immutable.ImmutableArray<string> Names(SimNode? node) => node is null ? [] : [node.Config.Card.Name];
    }

    void Run(TimeSpan time)
    {
        world.RunFor(time);
        Assert.Empty(world.Violations);
    }
}
