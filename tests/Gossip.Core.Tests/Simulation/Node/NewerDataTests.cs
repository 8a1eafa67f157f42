using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Simulation.Tests;

/// <summary>A node that meets data of a newer version reports it to the whole cluster, keeps working, and stops when it is gone.</summary>
public sealed class NewerDataTests
{
    static readonly TimeSpan Spread = TimeSpan.FromSeconds(10);

    [Fact]
    public void Nodes_of_one_version_report_nothing()
    {
        var cluster = Cluster.Of(5).Seed(1).Ranges().Pods(20).ExpectOneOwnerPerPod()
            .Job(3, 2).EveryMinute().Served(2).Gang("gang", 2).Urgent(3).Edit().Kill(2).For(Spread).Restart(2).Drain(1).For(6 * Spread);
        Assert.Equal(0, cluster.Sometimes("NewerData"));
    }

    [Fact]
    public void Newer_messages_are_reported_until_their_sender_is_gone()
    {
        var cluster = Cluster.Of(3).Seed(2).Pods(6).ExpectOneOwnerPerPod();
        cluster.World.Nodes[2].Upgrade();
        cluster.For(Spread).ExpectOneOwnerPerPod();
        const NewerData Both = NewerData.Messages | NewerData.Fields;
        AssertReported(cluster, Both, Both, NewerData.None);

        AssertReported(cluster.Stop(2).For(Spread), NewerData.None, NewerData.None);
    }

    [Theory]
    [InlineData(9, "ConfigMap", nameof(NewerData.Rows))]
    [InlineData(1, "Gateway", nameof(NewerData.Kinds))]
    [InlineData(1, "Deployment", nameof(NewerData.Workloads))]
    [InlineData(1, "Widget.example.com", nameof(NewerData.None))]
    public void A_newer_row_is_kept_and_reported_across_a_restart_until_it_is_removed(byte rowKind, string kind, string expected)
    {
        var cluster = Cluster.Of(3).Seed(3).Pods(3).ExpectOneOwnerPerPod();
        var writer = cluster.World.Nodes[0];
        var template = """{"spec":{"containers":[{"name":"a","image":"a"}],"restartPolicy":"OnTuesdays"}}"""u8.ToArray();
        var birth = new ObjectBirth(new ObjectName(kind, "default", "newer"), "v1").ToBytes();
        var row = writer.Machine!.Tables.Create(
            (RowKind)rowKind, [(Fields.Birth, birth), (Fields.Template, template)], new Turn(writer.Now, writer));

        cluster.For(Spread).Stop(1).Restart(1).For(Spread);
        var reported = Enum.Parse<NewerData>(expected);
        AssertReported(cluster, reported, reported, reported);
        Assert.All(cluster.World.Nodes, node => Assert.NotNull(node.Machine!.Tables.Find(row)));

        writer.Machine.Tables.Remove(row, new Turn(writer.Now, writer));
        AssertReported(cluster.For(Spread).ExpectOneOwnerPerPod(), NewerData.None, NewerData.None, NewerData.None);
    }

    /// <summary>What each of the first nodes reports, as every running node sees it.</summary>
    static void AssertReported(Cluster cluster, params NewerData[] expected) =>
        Assert.All(cluster.World.Nodes.Where(node => node.IsUp), observer => Assert.Equal(
            expected,
            cluster.World.Nodes.Take(expected.Length).Select(node => observer.Machine!.Members.Find(node.Id)!.Capacity.NewerData)));
}
