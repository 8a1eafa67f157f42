using Gossip.Core.Leases;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Tests.Identity;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>M5: lost nodes stop counting, and two sides of a partition never both have the majority.</summary>
public sealed class RosterTests
{
    public static TheoryData<int> Seeds =>
        [.. Enumerable.Range(1, int.TryParse(Environment.GetEnvironmentVariable("GOSSIP_SEEDS"), out var seeds) ? seeds : 8)];

    [Theory, InlineData(0.3), InlineData(8)]
    public void Hosts_that_are_lost_in_turn_do_not_outvote_the_living(double lifetime)
    {
        var site = Machines(12).Start(..3);
        for (var host = 3; host < 12; host++) site.Start(host..(host + 1), lifetime).Unplug(host..(host + 1), lifetime);

        Assert.True(site.Run(40)[0].Machine!.Members.Authority is { IsConnected: true, Known: 3 });
    }

    [Fact]
    public void A_minority_gains_nothing_from_time_newcomers_or_restarts_until_a_lost_node_is_deleted()
    {
        var site = Machines(6).Start(..3).Cut(2..).Seed(3.., 2).Start(3.., seconds: 150);
        Assert.Equal([0, 1], WithMajority(site));

        Assert.Equal([0, 1], WithMajority(site.Unplug(2..).Start(2.., seconds: 150)));

        site.Unplug(..2);
        foreach (var name in (string[])["n00", "n01"]) Assert.IsType<Deleted>(site.Ask(2, new DeleteObject(NodeBook.NameOf(name), null)));
        Assert.Equal([2, 3, 4, 5], WithMajority(site.Run(10)));
    }

    [Fact]
    public void Retired_nodes_do_not_give_a_majority_to_a_node_that_changes_sides() =>
        Assert.Equal([0, 1], WithMajority(Machines(5).Start(..).Cut(3..).Run(40).Heal().Cut(2..).Run(90)));

    [Fact]
    public void Stopped_hosts_that_restart_behind_a_partition_are_no_majority() =>
        Assert.Equal([0, 1, 2], WithMajority(Machines(7).Start(..3).Start(3..).Stop(3..).Cut(3..).Start(3.., seconds: 60)));

    [Fact]
    public void Any_two_of_three_are_a_majority() =>
        Assert.Equal([0, 2], WithMajority(Machines(3).Start(..).Unplug(2.., seconds: 30).Unplug(1..2).Start(2..)));

    [Fact]
    public void The_survivor_of_two_takes_in_a_replacement() =>
        Assert.Equal([0, 2], WithMajority(Machines(3).Start(..2).Unplug(1..2).Start(2..)));

    [Fact]
    public void Of_two_nodes_that_stay_apart_only_the_voter_becomes_a_majority()
    {
        var site = Machines(2).Start(..).Cut(1..).Run(50);

        Assert.Empty(WithMajority(site));
        Assert.Equal([0], WithMajority(site.Run(100)));
    }

    [Fact]
    public void Recovering_the_voters_gives_up_the_lost_nodes()
    {
        var site = Machines(3).Start(..).Unplug(1.., seconds: 30);
        Assert.Empty(WithMajority(site));

        site.Ask(0, new FoundVoters(["n00"]));

        Assert.Equal([0], WithMajority(site.Run(5)));
    }

    [Fact]
    public void Voters_that_survive_most_hosts_recover_the_majority_and_keep_their_list()
    {
        var site = Machines(7).Start(..3).Start(3..).Unplug(3.., seconds: 40);
        var list = site.Voters(0).Row;
        Assert.Empty(WithMajority(site));

        site.Ask(1, new RecoverVoters());

        Assert.Equal([0, 1, 2], WithMajority(site.Run(5)));
        Assert.Equal(list, site.Voters(0).Row);
    }

    [Fact]
    public void Hosts_without_voters_regain_the_majority_with_a_replacement()
    {
        var site = Machines(3).Seed(.., 0, 1).Start(..2).Unplug(..1).Start(2..);

        Assert.Null(site[1].Machine!.Voters.List);
        Assert.Equal([1, 2], WithMajority(site));
    }

    [Fact]
    public void A_pod_that_stops_when_alone_runs_again_once_a_new_roster_gives_the_majority()
    {
        var site = Machines(3).Start(..2);
        var template = """
            {"metadata":{"annotations":{"gossip.dev/when-alone":"stop"}},
             "spec":{"runtimeClassName":"process","containers":[{"name":"main","image":"i"}]}}
            """u8.ToArray();
        site.Ask(0, new CreateObject(Workloads.NameOf("DaemonSet/d"), "apps/v1", [new("spec.template", template)]));
        Assert.Single(site.Run(5)[0].Runtime.Pods);
        Assert.Empty(site.Unplug(1..2, seconds: 30)[0].Runtime.Pods);

        var pod = Assert.Single(site.Start(2..)[0].Runtime.Pods.Values);

        Assert.Same(pod, Assert.Single(site.Run(20)[0].Runtime.Pods.Values));
    }

    [Theory, InlineData(true, true), InlineData(true, false), InlineData(false, true), InlineData(false, false)]
    public void A_quick_deployment_under_new_names_keeps_the_majority(bool leaves, bool startsFirst)
    {
        var site = Machines(9).Start(..3);
        for (var old = 0; old < 6; old++)
        {
            var next = (old + 3)..(old + 4);
            site.Seed(next, old + 2);
            if (startsFirst) site.Start(next, seconds: 2);
            SimShutdown.Begin(site[old], leaves);
            site.Run(2);
            if (!startsFirst) site.Start(next, seconds: 2);
        }

        Assert.Equal([6, 7, 8], WithMajority(site.Run(10)));
    }

    [Fact]
    public void The_last_node_has_the_majority_after_the_others_leave_and_after_a_restart()
    {
        var site = Machines(3).Start(..);
        foreach (var node in site.World.Nodes[..2]) SimShutdown.Begin(node, leaves: true);

        Assert.Equal([2], WithMajority(site.Run(10)));
        Assert.Equal([2], WithMajority(site.Stop(2..).Start(2.., seconds: 5)));
    }

    [Fact]
    public void A_roster_from_before_a_rollback_is_not_used()
    {
        var site = Machines(3).Start(..).Unplug(..);
        var contents = site[0].Store.Open();
        var own = new Core.NodeMachine(site[0].Config, contents).Tables.Own;
        bool LoadsAfter(ulong laterStarts)
        {
            var other = new Core.MembershipParts(site[0].Config, 1, new RandomStream(1));
            new Core.Nodes.RosterStore(other.Swim.Roster, own, other.Outbox).Load(Core.Replication.Recovery.BootOf(contents) + laterStarts);
            return other.Swim.Roster.Exists;
        }

        Assert.True(LoadsAfter(0));
        Assert.False(LoadsAfter(1));
    }

    [SystemTest]
    [Theory, MemberData(nameof(Seeds))]
    public void At_most_one_side_has_the_majority(int seed)
    {
        var random = new RandomStream((ulong)seed);
        var site = Machines(10).Start(..(3 + random.Below(5)));
        var nodes = site.World.Nodes;
        var sides = new int[nodes.Length];
        for (var round = 0; round < 8; round++)
        {
            // The short pauses cut changes of the roster in the middle.
            for (var step = 0; step < 4; step++)
            {
                Disturb(site, sides, random);
                site.Run(Math.Pow(15_000, random.Unit()) / 1000);
            }
            site.Run(50);
            Assert.InRange(WithMajority(site).Select(node => sides[node]).Distinct().Count(), 0, 1);
        }

        var used = Array.FindAll(nodes, node => node.Life > 0);
        site.Heal();
        foreach (var node in used) node.Start();
        Assert.True(site.World.RunUntil(() => WithMajority(site).Length == used.Length, 5.Minutes(), 1.Seconds()));
    }

    static void Disturb(Site site, int[] sides, RandomStream random)
    {
        var nodes = site.World.Nodes;
        var node = nodes[random.Below(nodes.Length)];
        var peer = nodes[random.Below(nodes.Length)];
        if (node.Life == 0 && peer.IsUp)
        {
            sides[node.Index] = sides[peer.Index];
            Connect(site, sides);
            site.Seed(node.Index..(node.Index + 1), peer.Index).Start(node.Index..(node.Index + 1), seconds: 3);
        }
        else if (!node.IsUp && node.Life > 0) node.Start();
        else if (random.Chance(0.15)) node.LosePower();
        else if (random.Chance(0.15)) SimShutdown.Begin(node, leaves: false);
        else sides[node.Index] = sides[peer.Index] = random.Below(3);
        Connect(site, sides);
    }

    static void Connect(Site site, int[] sides)
    {
        for (var from = 0; from < sides.Length; from++)
            for (var to = 0; to < sides.Length; to++) site.World.Network.Block(from, to, sides[from] != sides[to]);
    }

    /// <summary>They list a lost node for a minute instead of a day.</summary>
    static Site Machines(int count) => new Site(count, isOneCluster: false)
        .Configure(.., config => config with { Timings = config.Timings with { DeadRecord = 1.Minutes(), PartitionGrace = 30.Seconds() } });

    static int[] WithMajority(Site site) =>
        [.. site.World.Nodes.Where(node => node.Machine is { Members.Authority.HasMajority: true }).Select(node => node.Index)];
}
