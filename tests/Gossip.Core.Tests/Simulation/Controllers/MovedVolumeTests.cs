using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>A pod stops for a hold, and follows its volume to a new owner.</summary>
public sealed class MovedVolumeTests
{
    static readonly ObjectName Claim = new(PersistentVolumeClaimKind.Kind, "default", "data-db-0");

    readonly Cluster cluster = Cluster.Of(3).For(5.Seconds());
    readonly SimNode source, target;
    readonly Uid claim;

    public MovedVolumeTests()
    {
        Ask(cluster.World.Nodes[0], new CreateObject(new ObjectName(StatefulSetKind.Kind, "default", "db"), "apps/v1",
        [
            Field(Fields.Replicas, "1"), Field(Fields.Selector, """{"matchLabels":{"app":"db"}}"""),
            Field("spec.volumeClaimTemplates", """[{"metadata":{"name":"data"},"spec":{}}]"""),
            Field(Fields.Template, """
                {"metadata":{"labels":{"app":"db"}},
                "spec":{"runtimeClassName":"process","containers":[{"name":"main","image":"db","command":["server"]}],
                "volumes":[{"name":"data","persistentVolumeClaim":{"claimName":"data"}}]}}
                """),
        ]));
        source = cluster.World.Nodes[Assert.Single(cluster.For(10.Seconds()).Running("db-0"))];
        target = cluster.World.Nodes.First(node => node != source);
        claim = source.Machine!.Slots.Objects.Find(Claim)!.Uid;
    }

    [Theory, InlineData(false), InlineData(true)]
    public void The_pod_starts_at_the_new_owner_without_a_back_off(bool isCordoned)
    {
        if (isCordoned)
            Ask(source, new CreateObject(new ObjectName(NodeKind.Kind, "", NameOf(source)), "v1", [Field("spec.unschedulable", "true")]));
        Assert.Equal(new ClaimHeld(IsInUse: true), Ask(source, new HoldClaim(claim, "is being moved")));
        Assert.Empty(cluster.For(70.Seconds()).Running("db-0"));
        Assert.Equal(new ClaimHeld(IsInUse: false), Ask(source, new HoldClaim(claim, "is being moved")));

        Assert.IsType<ClaimsWritten>(Ask(source, new TransferClaims([(claim, 0)], NameOf(target))));

        Assert.Equal([target.Index], cluster.Running("db-0"));
        Assert.Equal(1u, LocalVolume.Of(target.Machine!.Slots.Objects.Find(Claim)!)!.Epoch);
    }

    [Theory]
    [InlineData("spec.unschedulable", "true")]
    [InlineData("spec.taints", """[{"key":"full","effect":"NoSchedule"}]""")]
    public void A_pod_that_was_stopped_for_a_backup_starts_again_on_a_node_that_takes_no_new_pods(string field, string value)
    {
        Ask(source, new CreateObject(new ObjectName(NodeKind.Kind, "", NameOf(source)), "v1", [Field(field, value)]));
        for (var night = 0; night < 2; night++)
        {
            Ask(source, new HoldClaim(claim, "is being backed up"));
            Assert.Empty(cluster.For(10.Seconds()).Running("db-0"));

            Ask(source, new ReleaseClaim(claim, "is being backed up"));

            Assert.Equal([source.Index], cluster.For(5.Seconds()).Running("db-0"));
        }
    }

    [Fact]
    public void Only_the_owner_hands_a_volume_on_and_only_from_the_epoch_that_it_copied()
    {
        Assert.IsType<Refused>(Ask(target, new TransferClaims([(claim, 0)], NameOf(target))));
        Assert.IsType<Refused>(Ask(source, new TransferClaims([(claim, 1)], NameOf(target))));
        Assert.IsType<Refused>(Ask(target, new ConfirmClaim(claim)));

        Assert.Equal([source.Index], cluster.Running("db-0"));
    }

    static string NameOf(SimNode node) => node.Machine!.View(node.Now).Nodes.Single(one => one.Member.Id == node.Id).Member.Name;

    static ObjectField Field(string path, string json) => new(path, Encoding.UTF8.GetBytes(json));

    Reply? Ask(SimNode node, Request request)
    {
        Reply? response = null;
        node.Ask(request, reply => response = reply);
        cluster.For(2.Seconds());
        return response;
    }
}
