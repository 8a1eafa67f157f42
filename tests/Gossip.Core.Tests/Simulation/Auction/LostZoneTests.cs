using Gossip.Core.Requests;
using Gossip.Core.Tables;

namespace Gossip.Simulation.Tests;

/// <summary>Where the pods of a lost node go. Node 0 is lost, and shares zone b with node 1 only.</summary>
public sealed class LostZoneTests
{
    const string Zones = "bbaaa";

    static LoadedCluster Start(ulong seed = 1, string zones = Zones, string policy = "none") =>
        new([.. zones.Select(_ => 4)], policy, seed, zones);

    static int[] AfterLoss(LoadedCluster cluster)
    {
        cluster.World.Nodes[0].LosePower();
        return cluster.Run(40).Counts();
    }

    [Theory, InlineData(1UL), InlineData(2UL), InlineData(3UL)]
    public void Single_pods_stay_in_the_zone_though_its_node_is_the_busiest(ulong seed)
    {
        var cluster = Start(seed, zones: "bbaaaaaaaa");
        cluster.Deploy("busy", cpu: 2000, spec: LoadedCluster.On(1));
        cluster.OnlyOn(0, () => cluster.Deploy("one", cpu: 100).Deploy("two", cpu: 100).Deploy("three", cpu: 100, kind: "StatefulSet"));
        Assert.Equal([0, 3], AfterLoss(cluster)[..2]);

        // The StatefulSet's pod has its new node by now, and starts there once the old one is known to be off.
        cluster.World.Nodes[1].Ask(new DeleteObject(NodeBook.NameOf(cluster.World.Nodes[0].Config.Card.Name), null), _ => { });
        Assert.Equal([0, 4], cluster.Run(5).Counts()[..2]);
    }

    [Theory, InlineData(Zones, "0 4 2 2 2"), InlineData("aaaaa", "0 2 2 3 3"), InlineData("baaaa", "0 2 2 3 3")]
    public void The_zone_outranks_the_default_spread(string zones, string expected)
    {
        var counts = AfterLoss(Start(zones: zones).Deploy("web", replicas: 10).Run(5));

        Assert.Equal(expected, string.Join(' ', zones == Zones ? counts : [.. counts.Order()]));
    }

    [Fact]
    public void Pods_that_do_not_fit_in_the_zone_go_elsewhere()
    {
        var counts = AfterLoss(Start().Deploy("web", replicas: 10, cpu: 1200).Run(5));

        Assert.Equal((3, 10), (counts[1], counts.Sum()));
    }

    [Theory, InlineData("DoNotSchedule"), InlineData("ScheduleAnyway")]
    public void A_spread_constraint_wins(string whenUnsatisfiable)
    {
        var spread = $$"""
            "topologySpreadConstraints":[{"maxSkew":1,"topologyKey":"kubernetes.io/hostname","whenUnsatisfiable":"{{whenUnsatisfiable}}",
            "labelSelector":{"matchLabels":{"app":"web"} } }],
            """;

        Assert.Equal([0, 2, 2, 3, 3], AfterLoss(Start().Deploy("web", replicas: 10, spec: spread).Run(5)).Order());
    }

    [Fact]
    public void A_preferred_affinity_wins()
    {
        var cluster = Start();
        cluster.OnlyOn(0, () => cluster.Deploy("web", spec: LoadedCluster.Prefers(3)));

        Assert.Equal([0, 0, 0, 1, 0], AfterLoss(cluster));
    }

    [Fact]
    public void Rebalancing_leaves_the_replacements_in_the_zone_until_the_node_is_back()
    {
        var cluster = Start(policy: "replicas").Deploy("web", replicas: 10).Run(LoadedCluster.SecondsToMeasure);
        AfterLoss(cluster);
        Assert.Equal([0, 4, 2, 2, 2], cluster.Run(90).Counts());

        cluster.World.Nodes[0].Start();

        Assert.Equal([2, 2, 2, 2, 2], cluster.Run(150).Counts());
    }
}
