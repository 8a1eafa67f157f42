using Gossip.Core;
using Gossip.Core.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Requests;
using Gossip.Simulation.Scenarios;

namespace Gossip.Simulation.Tests.Identity;

/// <summary>Clusters with one key merge only where a configured seed or discovery says so.</summary>
public sealed class ClusterIdTests
{
    readonly Site site = new(4, isOneCluster: false);

    [Theory]
    [InlineData(2, "test", 0, 0), InlineData(2, "test", 15, 0), InlineData(2, "test", 0, 3), InlineData(2, "n02", 0, 3)]
    [InlineData(0, "test", 15, 3)]
    public void A_new_cluster_at_the_address_of_a_dead_member_stays_apart(int dead, string name, int secondsDead, int secondsCutOff)
    {
        var machine = dead..(dead + 1);
        site.Start(..3).Unplug(machine, secondsDead)[dead].LoseDisk();
        site.Seed(machine).Configure(machine, config => config with { Card = config.Card with { Name = name } });

        site.Cut(machine).Start(machine, secondsCutOff).Heal();
        Assert.True(site.CreatesLease(1));
        site.Run(60);

        Assert.Equal(1, site[dead].Machine!.Members.All.Length);
        Assert.Equal(2, site[1].Machine!.LiveMembers);
        Assert.NotEqual(site.Voters(1).Cluster, site.Voters(dead).Cluster);
        Assert.Equal(dead == 0, site.Problems(1).Contains("SeedInOtherCluster"));
    }

    [Fact]
    public void A_host_that_ran_alone_joins_the_seed_that_it_is_given_later()
    {
        site.Start(..3).Seed(3..).Start(3..).Stop(3..);

        site.Seed(3.., 1).Cut(3..).Start(3..).Heal().Run(10);

        AssertOneCluster();
    }

    [Fact]
    public void A_seed_that_lost_its_disk_and_founded_again_returns()
    {
        site.Start(..).Unplug(..1)[0].LoseDisk();

        site.Cut(..1).Start(..1).Heal().Run(10);

        AssertOneCluster();
    }

    /// <summary>In some runs the host meets its own peer again before the seed's challenge arrives.</summary>
    [Theory, InlineData(1), InlineData(2), InlineData(3), InlineData(4), InlineData(5), InlineData(6)]
    public void A_host_that_restarts_with_a_new_seed_brings_that_seed_into_its_cluster(ulong seed)
    {
        var homes = new Site(4, isOneCluster: false, seed);
        var cluster = homes.Start(..3).Voters(1).Cluster;
        homes.Unplug(..1).Seed(3..).Start(3..).Stop(1..2);

        homes.Seed(1..2, 3).Start(1..2, seconds: 10);

        Assert.All(homes.World.Nodes[1..], node => Assert.Equal(3, node.Machine!.LiveMembers));
        Assert.Equal(cluster, homes.Voters(3).Cluster);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void An_invited_cluster_at_the_address_of_a_lost_seed_joins_unless_it_is_in_use(bool isInUse)
    {
        var cluster = site.Start(..3).Voters(1).Cluster;
        site.Unplug(..1)[0].LoseDisk();
        site.Seed(..1).Configure(..1, config => config with { Card = config.Card with { Name = "new" } });
        site.Cut(..1).Start(..1).Heal().Run(10);
        if (isInUse) Assert.IsType<ObjectStored>(site.Ask(0, Manifests.Rebalancing("all")));
        Assert.Equal(1, site[0].Machine!.LiveMembers);

        site.Ask(1, new InviteSeed(site[0].Address));
        site.Run(10);

        Assert.Equal(isInUse ? 1 : 3, site[0].Machine!.LiveMembers);
        Assert.Equal(!isInUse, site.Voters(0).Cluster == cluster);
    }

    [Fact]
    public void Groups_that_discover_each_other_merge()
    {
        site.Seed(2.., 2).Start(..);
        var discovered = new SeedReport([.. site.World.Nodes.Select(node => node.Address)], "", HasUnresolved: true);

        foreach (var node in site.World.Nodes) site.World.Handle(node, NodeInput.SeedsReported(discovered));
        site.Run(10);

        AssertOneCluster();
    }

    [Fact]
    public void A_new_host_with_seeds_in_two_clusters_joins_only_one()
    {
        site.Seed(2..3).Start(..3).Seed(3.., 0, 2).Start(3.., seconds: 60);

        Assert.NotEqual(site.Voters(0).Cluster, site.Voters(2).Cluster);
        Assert.Equal(4, site[0].Machine!.LiveMembers + site[2].Machine!.LiveMembers);
        Assert.Contains("SeedInOtherCluster", site.Problems(3));
    }

    void AssertOneCluster() => Assert.All(site.World.Nodes, node =>
    {
        Assert.Equal(4, node.Machine!.LiveMembers);
        Assert.Equal(site.Voters(0).Cluster, site.Voters(node.Index).Cluster);
    });
}
