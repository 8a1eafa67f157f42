using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Survival;
using Gossip.Core.Tables.Claims;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

public sealed class VolumeHealthTests
{
    static readonly ObjectName Claim = new(PersistentVolumeClaimKind.Kind, "default", "data");

    [Fact]
    public void The_owner_stores_a_measurement_that_matters_and_reports_a_nearly_full_volume()
    {
        var cluster = WithClaim(3, isReplicated: false);
        var (owner, other) = (cluster.World.Nodes[1], cluster.World.Nodes[2]);

        Assert.Equal([50, 50, 50, 91], [Report(owner, 50), Report(owner, 52), Report(other, 95), Report(owner, 91)]);
        Assert.Equal("n01 VolumeNearlyFull", Problems(cluster));
        Assert.Equal(89, Report(owner, 89));
        Assert.Equal("", Problems(cluster));

        int? Report(SimNode node, int percent)
        {
            var uid = node.Machine!.Slots.Objects.Find(Claim)!.Uid;
            node.Ask(new ReportVolumeUsage([(uid, new VolumeUsage(1 << 20, percent, 100 - percent, 0))]), _ => { });
            cluster.For(2.Seconds());
            return other.Machine!.View(other.Now).ObjectIndex.Find(Claim)!.Usage?.Percent;
        }
    }

    [Theory, InlineData(3, false), InlineData(2, true)]
    public void A_replicated_volume_without_enough_voters_is_a_problem_of_its_owner(int nodes, bool isBlocked)
    {
        var cluster = WithClaim(nodes, isReplicated: true, ownerVotes: true);

        Assert.Equal(isBlocked, Problems(cluster).EndsWith("FailoverBlocked", StringComparison.Ordinal));
    }

    [Fact]
    public void One_other_node_reports_a_volume_whose_owner_is_down()
    {
        var cluster = WithClaim(3, isReplicated: true);

        cluster.World.Nodes[1].Kill();

        var problems = Problems(cluster.For(40.Seconds())).Split(", ");
        Assert.Single(problems, problem => problem.EndsWith("VolumeOwnerDown", StringComparison.Ordinal));
    }

    static Cluster WithClaim(int nodes, bool isReplicated, bool ownerVotes = false)
    {
        var cluster = Cluster.Of(nodes).For(60.Seconds());
        var first = cluster.World.Nodes[0];
        var owner = ownerVotes ? first.Machine!.Voters.List!.Names[0] : "n01";
        var annotations = $$"""
            {"{{ClaimBinding.NodeAnnotation}}":"{{owner}}","{{ClaimBinding.ReplicatedAnnotation}}":"{{(isReplicated ? "true" : "")}}"}
            """;
        first.Ask(new CreateObject(Claim, "v1", [new("metadata.annotations", Encoding.UTF8.GetBytes(annotations))]), _ => { });
        return cluster.For(2.Seconds());
    }

    static string Problems(Cluster cluster) => string.Join(", ",
        from node in cluster.World.Nodes
        from problem in node.Machine?.CheckHealth(node.Now) ?? []
        where problem.Type is "VolumeNearlyFull" or "VolumeOwnerDown" or "FailoverBlocked"
        select $"{node.Config.Card.Name} {problem.Type}");
}
