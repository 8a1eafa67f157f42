using Gossip.Core;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Topology;

namespace Gossip.Simulation.Tests.Identity;

/// <summary>The voter list survives the loss of a host or a zone, and never shrinks to the last node that stops.</summary>
public sealed class VoterPlacementTests
{
    [Fact]
    public void After_a_blue_green_deployment_only_the_new_hosts_vote()
    {
        var site = new Site(6).Start(..3).Start(3..).Stop(..3);

        Assert.Equal(["n03", "n04", "n05"], site.Voters(3).Names.ToArray());
        Assert.True(site.Unplug(5..).CreatesLease(3));
    }

    [Fact]
    public void The_stopped_hosts_of_two_deployments_do_not_outnumber_the_new_ones()
    {
        var site = new Site(9).Seed(6.., 3).Start(..3).Start(3..6).Stop(..3).Start(6..).Stop(3..6).Run(10);

        Assert.True(site[6].Machine!.Members.Authority.IsConnected);
        Assert.Empty(site.Problems(6));
    }

    [Fact]
    public void Hosts_that_are_killed_during_their_shutdown_count_as_stopped()
    {
        var site = new Site(6).Start(..3).Start(3..);
        foreach (var node in site.World.Nodes[..3]) site.World.Handle(node, NodeInput.StopRequested());

        Assert.Empty(site.Run(10).Unplug(..3, seconds: 40).Problems(3));
    }

    [Fact]
    public void The_last_host_to_stop_does_not_decide_alone() =>
        Assert.False(new Site(3).Start(..).Stop(..2).Run(10)[2].Machine!.Members.Authority.HasMajority);

    [Fact]
    public void Five_hosts_survive_three_crashes_in_turn() =>
        Assert.True(new Site(5).Start(..).Unplug(..2, seconds: 40).Unplug(2..3).CreatesLease(4));

    [Theory]
    [InlineData(3, 0), InlineData(3, 30), InlineData(4, 0.01), InlineData(4, 3), InlineData(5, 0.3), InlineData(5, 3)]
    public void No_node_of_a_cluster_that_was_stopped_in_turn_is_a_majority(int nodes, double pause)
    {
        var site = new Site(nodes).Start(..);
        for (var i = 0; i < nodes; i++) site.Stop(i..(i + 1), pause);

        site.Run(10).Start(.., seconds: 0);

        Assert.All(site.World.Nodes, node => Assert.True(site.Voters(node.Index).Majority > 1));
        Assert.True(site.Run(5).CreatesLease(0));
    }

    [Theory, InlineData("aaabbcc", 2), InlineData("aabc", 1), InlineData("aaaaabbc", 2)]
    public void Voters_spread_over_zones_that_are_installed_one_after_another(string zones, int maxPerZone)
    {
        var site = new Site(zones.Length);
        for (var i = 0; i < zones.Length; i++)
        {
            var labels = Labels.Of((Siblings.ZoneLabel, zones[i..(i + 1)]));
            site.Configure(i..(i + 1), config => config with { Card = config.Card with { Labels = labels } }).Start(i..(i + 1), seconds: 3);
        }
        var voters = site.Run(5).Voters(0);

        var perZone = site.World.Nodes.Where(node => voters.Has(node.Id)).CountBy(node => zones[node.Index]);
        Assert.Equal(maxPerZone, perZone.Max(zone => zone.Value));
        Assert.Equal((2 * maxPerZone) + 1, voters.Names.Length);
        Assert.Same(voters, site.Run(20).Voters(0));
    }

    [Fact]
    public void Three_hosts_whose_voters_survive_no_loss_report_it()
    {
        var site = new Site(4).Start(..3).Start(3..);
        site[3].FillDisk(true);

        Assert.Contains("VotersAtRisk", site.Unplug(2..3, seconds: 60).Problems(0));

        site[3].FillDisk(false);
        Assert.DoesNotContain("VotersAtRisk", site.Run(10).Problems(0));
    }
}
