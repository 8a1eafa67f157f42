using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

public class ServiceTests
{
    /// <summary>Counts the served pods that are stopped, and those of them that a peer still takes for ready.</summary>
    sealed class Stops(World world) : Checker(world, "")
    {
        public int All { get; private set; }
        public int TooEarly { get; private set; }

        public override void Performed(SimNode node, PodCommand command)
        {
            if (command is not StopPod stop || node.Machine!.Slots.Find(stop.Pod.Pod)?.Workload.Name != "served") return;
            All++;
            if (World.Nodes.Any(peer => peer.Machine!.Slots.Find(stop.Pod.Pod)!.Admissions
                .Any(run => run.Node == node.Config.Card.Id && run.Status.Ready))) TooEarly++;
        }
    }

    [Fact]
    public void A_pod_on_a_slow_disk_serves_until_its_peers_have_heard_that_it_is_unready()
    {
        var cluster = Cluster.Of(3).Seed(1).Pods(1).Served(6).ExpectRest();
        var stops = new Stops(cluster.World);
        cluster.World.Check([stops]);

        cluster.SlowDisk(1, 2.Seconds()).Drain(1).For(90.Seconds());

        Assert.NotEqual(0, stops.All);
        Assert.Equal(0, stops.TooEarly);
    }

    /// <summary>Rule N1 is watched at rest; here the older service keeps what it has, and all agree on where the other went.</summary>
    [Fact]
    public void Two_services_that_got_one_address_in_two_partitions_have_two_after_the_heal()
    {
        const string Wanted = "10.96.77.7";
        var cluster = Cluster.Of(6).Seed(3).Pods(6).ExpectOneOwnerPerPod()
            .Partition(0..3).For(20.Seconds())
            .Service(1, "elder", Wanted, 30100).For(5.Seconds())
            .Service(4, "younger", Wanted, 30100).For(5.Seconds());
        Assert.Equal($"{Wanted}:30100", cluster.PlaceOf(4, "younger"));
        cluster.Heal().ExpectRest();
        Assert.Equal($"{Wanted}:30100", cluster.PlaceOf(5, "elder"));
        var moved = cluster.PlaceOf(0, "younger");
        Assert.NotEqual($"{Wanted}:30100", moved);
        Assert.All(Enumerable.Range(0, 6), node => Assert.Equal(moved, cluster.PlaceOf(node, "younger")));
    }

    [Fact]
    public void A_service_has_its_address_as_soon_as_its_node_has_it_and_the_same_when_it_is_made_anew()
    {
        var cluster = Cluster.Of(3).Seed(4).Pods(1).ExpectOneOwnerPerPod().Service(2, "web").For(1.Seconds());
        var place = cluster.PlaceOf(2, "web");
        Assert.NotNull(place);
        Assert.Equal(place, Cluster.Of(1).Seed(5).Pods(1).ExpectOneOwnerPerPod().Service(0, "web").For(1.Seconds()).PlaceOf(0, "web"));
    }

    /// <summary>N2 is watched all along.</summary>
    [SystemTest]
    [Theory, InlineData(1UL), InlineData(2UL), InlineData(3UL)]
    public void A_service_leads_to_ready_pods_only_while_pods_start_and_machines_fail(ulong seed)
    {
        var cluster = Cluster.Of(5).Seed(seed).Pods(15).Served(8).ExpectRest().LoseMachine(1).For(20.Seconds()).Restart(1)
            .Partition(0..2).For(30.Seconds()).Heal().ExpectRest();
        Assert.True(cluster.Sometimes("a service leads to a pod") > 100);
    }

    /// <summary>That no address is in use twice is watched at rest.</summary>
    [SystemTest]
    [Theory, InlineData(1UL), InlineData(2UL)]
    public void Of_two_nodes_that_claimed_one_range_in_two_partitions_one_moves_its_pods(ulong seed)
    {
        var cluster = Cluster.Of(2).Seed(seed).Pods(6).Ranges().ExpectRest().Partition(0..1).For(20.Seconds());
        var both = cluster.World.Nodes;
        bool UsesIt(SimNode node) => node.Runtime.Pods.Values.Any(pod => pod.Ip.StartsWith("10.48.0.", StringComparison.Ordinal));
        var range = new ObjectField(PodRangeKind.RangeField, "\"10.48.0.0/23\""u8.ToArray());
        CatalogObject ClaimOf(SimNode node) => node.Machine!.Slots.Objects.Find(RangeBook.NameOf(node.Config.Card.Name))!;
        foreach (var node in both) node.Machine!.Tables.Edit(ClaimOf(node).Uid, [(range.Path, range.Json)], new Turn(node.Now, node));
        cluster.For(NodeTimings.Lan.PartitionGrace + 60.Seconds()); // Neither half moves a pod before the grace is over.
        Assert.All(both, node => Assert.True(UsesIt(node)));

        cluster.Heal().For(90.Seconds()).ExpectRest();

        var loser = Assert.Single(both, node => !ClaimOf(node).Json(range.Path).Span.SequenceEqual(range.Json.Span));
        Assert.False(UsesIt(loser));
    }
}
