using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests.Registers;

/// <summary>
/// What two of three voters decided while the third, n02, was cut off, is known to any majority later: of other lists, and after a lost
/// disk.
/// </summary>
public class TakeoverTests
{
    static readonly ObjectName lease = new(LeaseKind.Kind, "default", "leader");

    /// <summary>Machines 0 to 2 are voters, and n02 has missed the only write.</summary>
    static Cluster Written()
    {
        var cluster = Cluster.Of(5).Seed(1).Pods(5).Singletons(1).ExpectOneOwnerPerPod().Partition(2..3);
        Assert.IsType<ObjectStored>(Ask(cluster, 0, new CreateObject(lease, "coordination.k8s.io/v1", [])));
        return cluster;
    }

    static Reply Ask(Cluster cluster, int node, Request request)
    {
        Reply? answer = null;
        cluster.World.Nodes[node].Ask(request, reply => answer = reply);
        cluster.For(6.Seconds());
        return answer!;
    }

    [Fact]
    public void Voters_of_a_later_list_have_what_none_of_them_took()
    {
        var cluster = Written().ChangeVoters(0, add: "n03").For(20.Seconds()).Heal().For(20.Seconds())
            .ChangeVoters(0, add: "n04").For(20.Seconds());
        Assert.Equal(5, cluster.VotersOn(4).Count);
        cluster.Kill(0).Kill(1);
        Assert.IsType<ObjectStored>(Ask(cluster, 4, new ReadObject(lease)));
    }

    [Fact]
    public void An_operator_founds_a_new_list_when_most_voters_are_gone_and_leases_begin_anew()
    {
        var cluster = Written().Heal().For(5.Seconds()).LoseMachine(0).LoseMachine(1).For(10.Seconds());
        Assert.Equal(RefusedBecause.Unavailable, Assert.IsType<Refused>(Ask(cluster, 4, new ReadObject(lease))).Because);
        Assert.IsType<VotersAre>(Ask(cluster, 3, new FoundVoters(["n02", "n03", "n04"])));
        Assert.Equal(RefusedBecause.NotFound, Assert.IsType<Refused>(Ask(cluster, 4, new ReadObject(lease))).Because);
        var made = Assert.IsType<ObjectStored>(Ask(cluster, 4, new CreateObject(lease, "coordination.k8s.io/v1", [])));
        Assert.Equal(100_002UL, made.Object.Version); // no version comes twice, even after writes that no survivor saw
        cluster.Restart(0).Restart(1).For(20.Seconds());
        Assert.Equal(["n02", "n03", "n04"], cluster.VotersOn(0));
    }

    [Fact]
    public void Who_lost_its_disk_votes_again_only_when_most_others_have_told_it_what_there_is()
    {
        var cluster = Written().LoseMachineAndDisk(1).Heal().Partition(0..1).Restart(1).For(20.Seconds());
        Assert.False(cluster.World.Nodes[1].Machine!.Registers.IsSettled(cluster.World.Nodes[1].Machine!.Voters.List!));
        cluster.Heal().ExpectAllMembersAgree().For(10.Seconds()).Kill(0);
        Assert.IsType<ObjectStored>(Ask(cluster, 2, new ReadObject(lease)));
    }

    [Fact]
    public void What_was_decided_is_shown_although_its_writer_died_before_it_could_tell_anybody()
    {
        var cluster = Cluster.Of(5).Seed(1).Pods(5).Singletons(1).ExpectOneOwnerPerPod();
        var (writer, reader) = (cluster.World.Nodes[4], cluster.World.Nodes[3]);
        writer.Ask(new CreateObject(lease, "coordination.k8s.io/v1", []), _ => cluster.World.After(TimeSpan.Zero, writer.LosePower));
        cluster.For(1.Seconds());
        Assert.Null(reader.Machine!.Slots.Objects.Find(lease));
        cluster.For(20.Seconds());
        Assert.NotNull(reader.Machine.Slots.Objects.Find(lease));
    }
}
