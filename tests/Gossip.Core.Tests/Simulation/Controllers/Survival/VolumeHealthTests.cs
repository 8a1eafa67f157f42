using Gossip.Core.Survival;
using Gossip.Core.Tables.Claims;
using Gossip.Core.View;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Tests.Volumes;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests.Survival;

/// <summary>What is reported of a replicated database, beside what then happens to it.</summary>
public sealed class VolumeHealthTests
{
    static readonly string[] Types = ["VolumeNearlyFull", "VolumeOwnerDown", "VolumeReplicaDown", "FailoverBlocked"];

    [SystemTest]
    [Theory]
    [InlineData(2, 0, false), InlineData(2, 1, true), InlineData(3, 0, true), InlineData(3, 1, true), InlineData(3, 2, true)]
    public void The_database_commits_again_after_exactly_the_losses_that_it_was_said_to_survive(int nodes, int lost, bool survives)
    {
        var cluster = new VolumeCluster(nodes).Settle();
        var node = cluster.World.Nodes[lost];
        var view = ViewOf(cluster.Owner);
        var risks = new SurvivalCheck(view).OfClaim(view.ObjectIndex.Find(cluster.Claim)!)!;
        Assert.Equal(nodes == 2 ? ["FailoverBlocked"] : [], Problems(cluster));

        node.LosePower();
        cluster.For(45.Seconds());
        var commits = cluster.Volume.Commits;
        cluster.For(5.Seconds());

        Assert.Equal(survives, !risks.Any(risk => risk.Node == VolumeCluster.NameOf(node)));
        Assert.Equal(survives, cluster.Volume.Commits > commits);
    }

    [Theory, InlineData(true, "VolumeOwnerDown"), InlineData(false, "VolumeReplicaDown")]
    public void A_lost_copy_is_reported_although_no_majority_can_change_the_record(bool losesOwner, string problem)
    {
        var cluster = new VolumeCluster().Settle();

        cluster.Third.LosePower();
        (losesOwner ? cluster.Owner : cluster.Replica).LosePower();
        cluster.For(45.Seconds());

        Assert.True(cluster.Record.IsInSync);
        Assert.Contains(problem, Problems(cluster));
    }

    [Fact]
    public void The_owner_stores_a_measurement_that_matters_and_reports_a_nearly_full_volume()
    {
        var cluster = new VolumeCluster().Settle();
        var (owner, other) = (cluster.Owner, cluster.Third);

        Assert.Equal([50, 50, 50, 91], [Report(owner, 50), Report(owner, 52), Report(other, 95), Report(owner, 91)]);
        Assert.Equal(["VolumeNearlyFull"], Problems(cluster));
        Assert.Equal(89, Report(owner, 89));
        Assert.Empty(Problems(cluster));

        int? Report(SimNode node, int percent)
        {
            cluster.Ask(new ReportVolumeUsage([(cluster.Claim, new VolumeUsage(VolumeCluster.Size, percent, 100 - percent, 0))]), node);
            cluster.For(2.Seconds());
            return ViewOf(other).ObjectIndex.Find(cluster.Claim)!.Usage?.Percent;
        }
    }

    static ClusterView ViewOf(SimNode node) => node.Machine!.View(node.Now);

    static string[] Problems(VolumeCluster cluster) =>
    [
        .. cluster.World.Nodes.SelectMany(node => node.Machine?.CheckHealth(node.Now) ?? []).Select(problem => problem.Type)
            .Where(type => Types.Contains(type)),
    ];
}
