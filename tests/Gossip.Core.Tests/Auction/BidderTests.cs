using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Scheduling;
using Gossip.Core.Tests.Tables;
using Gossip.Core.Turns;
using static Gossip.Core.Scheduling.Rejection;

namespace Gossip.Core.Tests.Scheduling;

public class BidderTests
{
    static TestNode Open(int replicas = 1, string template = TestCluster.Template) =>
        new TestNode(rank: 3, replicas, template).Start().Sync();

    static LotBid BidOf(BidResponse[] responses) => Assert.Single(Assert.Single(responses).Lots);

    [Fact]
    public void A_bid_for_a_large_lot_names_a_pod_that_runs_here_and_the_award_checks_each_of_the_others()
    {
        var node = new TestNode(rank: 3, replicas: 100).Start().Sync();
        var auctioneer = node.Ring[0];
        var runs = node.FirstRuns(100);
        node.Admit(node.Ring[1], 1, ready: true, pod: runs[40].Pod);

        Assert.True(node.Ask(auctioneer, 1, runs)[0].Lots[0].IsOffer);
        Assert.Equal([false, true], node.Award(auctioneer, 1, runs[40], runs[50]).Select(result => result == Rejection.None));
        Assert.Contains(node.Ask(auctioneer, 2, runs)[0].Lots[0].Except, pod => pod.Pod == runs[50].Pod.Key);
    }

    [Fact]
    public void A_bid_reports_the_free_capacity_and_reserves_none_of_it()
    {
        var node = Open(replicas: 50);
        var before = node.OwnCapacity;
        var response = Assert.Single(node.Ask(node.Ring[0], 1, node.FirstRuns(50)));
        Assert.True(Assert.Single(response.Lots).IsOffer);
        Assert.Equal(node.Room.Books.Allocatable, response.Free);
        node.Pass(500);
        Assert.Equal((0, before.Version), (node.Room.Books.Count, node.OwnCapacity.Version));
    }

    [Fact]
    public void An_award_becomes_durable_placements_as_far_as_they_fit_and_a_copy_of_it_adds_none()
    {
        var node = Open(replicas: 12);
        var runs = node.FirstRuns(12);
        node.Ask(node.Ring[0], 1, runs);

        Assert.Equal([.. Enumerable.Repeat(None, 10), DoesNotFit, DoesNotFit], node.Award(node.Ring[0], 1, runs));
        Assert.Equal("won with 9 over 2 other bids", node.Own.Birth.Winner);
        node.Pass(200);
        Assert.Equal(0, node.OwnCapacity.Free.Pods);

        // The auctioneer may have given the last two to others by now.
        node.Turn(() => node.Room.Free(runs[0], new Turn(node.Now, node)));
        Assert.Empty(node.Ask(node.Ring[0], 1, runs));
        Assert.Equal([None, Expired, Expired], node.Award(node.Ring[0], 1, runs[9..]));
        Assert.Equal(10, node.Tables.Rows(RowKind.Admission).Count());
    }

    [Fact]
    public void An_award_after_the_bid_has_expired_or_for_other_pods_places_nothing()
    {
        var node = Open(replicas: 2);
        var runs = node.FirstRuns(2);
        node.Ask(node.Ring[0], 1, runs[0]);
        Assert.Equal([Expired], node.Award(node.Ring[0], 1, runs[1]));

        node.Ask(node.Ring[0], 2, runs[0]);
        node.Pass(TestRounds.Validity);
        Assert.Equal([Expired], node.Award(node.Ring[0], 2, runs[0]));
        Assert.Equal(0, node.Room.Books.Count);
        node.Pass(TestRounds.Validity);
        Assert.Empty(node.Bidder.OpenBids);
    }

    [Fact]
    public void An_award_is_checked_again()
    {
        var node = Open();
        var run = node.Run;
        node.Ask(node.Ring[0], 1, run);
        node.Admit(node.Ring[1], epoch: 1, ready: false); // somebody was quicker
        Assert.Equal([StaleEpoch], node.Award(node.Ring[0], 1, run));
    }

    [Fact]
    public void Two_auctioneers_that_were_offered_the_same_host_port_do_not_both_get_it()
    {
        var node = Open(2, TestCluster.Template.Replace(
            "\"resources\"", """ "ports":[{"containerPort":80,"hostPort":8080}],"resources" """, StringComparison.Ordinal));
        var runs = node.FirstRuns(2);
        Assert.True(BidOf(node.Ask(node.Ring[0], 1, runs[0])).IsOffer);
        Assert.True(BidOf(node.Ask(node.Ring[1], 1, runs[1])).IsOffer);
        Assert.Equal([None], node.Award(node.Ring[1], 1, runs[1]));
        Assert.Equal([DoesNotFit], node.Award(node.Ring[0], 1, runs[0]));
    }

    [Fact]
    public void It_bids_for_the_pods_of_a_lot_that_it_can_take_and_names_the_others()
    {
        var node = Open(replicas: 3);
        node.Admit(node.Ring[1], epoch: 1, ready: true, pod: node.Pods[0]);
        node.Admit(node.Ring[1], epoch: 1, ready: true, pod: node.Pods[1]);
        var runs = node.FirstRuns(3);

        var bid = BidOf(node.Ask(node.Ring[0], 1, runs[0], runs[1] with { Epoch = new Epoch(2) }, runs[2]));

        Assert.True(bid.IsOffer);
        Assert.Equal([new PodRejection(0, StaleEpoch, new Epoch(2)), new PodRejection(1, PlacedElsewhere)], bid.Except);
    }

    [Fact]
    public void A_request_that_overtook_its_workload_is_answered_when_that_arrives_or_when_it_is_resent()
    {
        var node = Open();
        var second = node.Run with { Pod = node.Pods[0] with { Key = 1 } };
        Assert.Empty(node.Ask(node.Ring[0], 1, second));
        node.Write(node.Workload, Fields.Replicas, "2");
        Assert.True(Assert.Single(node.Take<BidResponse>()).Message.Lots[0].IsOffer);

        Assert.Empty(node.Ask(node.Ring[0], 2, Some.Run(99)));
        Assert.Equal(Behind, BidOf(node.Ask(node.Ring[0], 2, Some.Run(99))).Rejection);
    }

    [Fact]
    public void Of_two_auctioneers_the_one_that_comes_earlier_on_the_ring_places_the_pod()
    {
        var node = Open();
        var run = node.Run;
        Assert.True(BidOf(node.Ask(node.Ring[1], 7, run)).IsOffer);
        Assert.Equal(OtherAuctioneer, BidOf(node.Ask(node.Ring[2], 8, run)).Rejection);
        Assert.True(BidOf(node.Ask(node.Ring[0], 9, run)).IsOffer);
        Assert.Equal([OtherAuctioneer], node.Award(node.Ring[1], 7, run));
        Assert.Equal([None], node.Award(node.Ring[0], 9, run));
    }

    [Fact]
    public void The_owner_of_the_namespace_tells_a_node_that_takes_over_that_it_is_at_work()
    {
        var node = new TestNode(rank: 0).Start().Sync();
        Assert.Equal(OtherAuctioneer, BidOf(node.Ask(node.Ring[1], 1, node.Run)).Rejection);
    }

    [Fact]
    public void A_node_that_starts_or_leaves_bids_for_nothing()
    {
        var node = new TestNode(rank: 3).Start();
        Assert.Equal("node is not ready: starting", BidOf(node.Ask(node.Ring[0], 1, node.Run)).Says);
        node.Sync().Bidder.OnLeave(new Turn(node.Now, node));
        Assert.Equal("node is not ready: leaving", BidOf(node.Ask(node.Ring[0], 2, node.Run)).Says);
    }

    [Fact]
    public void The_room_of_an_adopted_pod_is_announced_as_taken()
    {
        var node = Open();
        node.Pass(1000);
        node.Turn(() => node.Room.Adopt(node.Run, Some.Template, runs: true, new Turn(node.Now, node)));
        Assert.Equal(new MilliCpu(3900), node.OwnCapacity.Free.Cpu);
    }
}
