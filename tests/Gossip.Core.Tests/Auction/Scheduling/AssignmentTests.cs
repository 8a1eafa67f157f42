using FsCheck.Xunit;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.Tests.Tables.Topology;

namespace Gossip.Core.Tests.Scheduling;

public class AssignmentTests
{
    static BiddingNode Node(ulong id, int room = 10) => new(new NodeId(id), Some.Node with { Free = Some.Room(100 * room, 4096, 100) });

    static LotBids Lot(ulong workload, int pods, params (BiddingNode Node, int Score)[] offers) => new(
        Some.Template, 0,
        [.. Enumerable.Range(0, pods).Select(pod => new LotPod(new PodRun(new PodId(new Uid(1, workload), pod, 7), Epoch.First)))],
        [.. offers.Select(offer => new LotOffer(offer.Node, LotBid.Of(offer.Score)))]);

    static LotResult[] Assign(params LotBids[] lots) => [.. Assignment.Of([.. lots], SchedulingRules.Default)];

    static ulong[] Winners(LotResult result) => [.. result.Awards.Select(award => award.Node.Value)];

    /// <summary>A2.</summary>
    [Property]
    public void The_awards_do_not_depend_on_the_order_of_the_bids_and_overbook_no_node(byte[] bids, byte pods, ulong seed)
    {
        var offers = bids.Select((bid, node) => (Node: Node((ulong)node + 1, room: bid / 4 % 4), Score: 500 + bid % 4)).ToArray();
        LotResult[] Results() => Assign(Lot(1, 1 + pods % 40, offers), Lot(2, 3, offers));
        var first = Results().SelectMany(result => result.Awards).ToArray();
        new RandomStream(seed).Shuffle(offers.AsSpan());

        Assert.Equal(first, Results().SelectMany(result => result.Awards));
        Assert.Equal(Math.Min(4 + pods % 40, bids.Sum(bid => bid / 4 % 4)), first.Length);
        Assert.All(first.CountBy(award => award.Node), won => Assert.InRange(won.Value, 1, bids[won.Key.Value - 1] / 4 % 4));
    }

    [Theory, InlineData(0, false, 2), InlineData(1, false, 0), InlineData(0, true, 0)]
    public void A_preferred_host_wins_while_it_has_room_unless_another_suits_better(int otherHostScore, bool isLastResort, int won)
    {
        var preferred = new LotOffer(Node(1, room: 2), LotBid.Of(100) with { IsLastResort = isLastResort });
        var other = new LotOffer(Node(2), LotBid.Of(900) with { HostScore = otherHostScore });
        var lot = Lot(1, 3) with { Offers = [preferred, other] };
        lot = lot with { Pods = [.. lot.Pods.Select(pod => pod with { PreferredHost = preferred.Node.Id })] };
        Assert.Equal([.. Enumerable.Repeat(1UL, won), .. Enumerable.Repeat(2UL, 3 - won)], Winners(Assign(lot)[0]));
    }

    [Fact]
    public void A_bid_loses_score_with_each_pod_that_it_wins()
    {
        var result = Assert.Single(Assign(Lot(1, 2, (Node(1), 900), (Node(2), 890))));
        Assert.Equal([1, 2], Winners(result));
        Assert.Equal(new Victory(900, 1), result.Awards[0].Won);
    }

    [Fact]
    public void Earlier_lots_take_the_last_capacity_and_later_ones_say_what_is_missing()
    {
        var node = Node(1, room: 3);
        var results = Assign(Lot(1, 2, (node, 500)), Lot(2, 2, (node, 500)));
        Assert.Equal([2, 1], results.Select(result => result.Awards.Length));
        Assert.Equal(Leftover.NoRoom, results[1].Leftover);
        Assert.Equal("needs 100m cpu, 0m free", Assert.Single(results[1].Closing).Why);
    }

    [Fact]
    public void A_lot_that_fits_nowhere_holds_up_no_other()
    {
        var results = Assign(Lot(1, 1) with { Priority = 9 }, Lot(2, 1, (Node(1), 500)));
        Assert.Equal([Leftover.NoRoom, Leftover.None], results.Select(result => result.Leftover));
    }

    [Fact]
    public void Lower_priorities_wait_for_a_lot_that_other_nodes_may_still_take()
    {
        var results = Assign(Lot(1, 2, (Node(1, room: 1), 500)) with { Priority = 9, InvitedAll = false }, Lot(2, 1, (Node(2), 500)));
        Assert.All(results, result => Assert.Equal(Leftover.Deferred, result.Leftover));
        Assert.Empty(results[1].Awards);
    }

    [Fact]
    public void A_host_port_goes_to_one_pod_of_the_round_whatever_its_lot()
    {
        var template = Some.Template with { HostPorts = [new HostPort(80, PortProtocol.Tcp)] };
        (BiddingNode, int)[] offers = [(Node(1), 500), (Node(2), 500)];
        var results = Assign(Lot(1, 1, offers) with { Template = template }, Lot(2, 2, offers) with { Template = template });
        Assert.Equal([1, 2], results.SelectMany(Winners).Order().ToArray());
        Assert.All(results[1].Closing, answer => Assert.Equal("host port 80/tcp is in use", answer.Why));
    }

    [Fact]
    public void A_round_makes_no_award_whose_spread_depends_on_another()
    {
        var near = new Neighbourhood();
        var slots = Enumerable.Range(0, 6).Select(pod => near.Pod($"p{pod}", "web", Neighbourhood.Spread("web"))).ToArray();
        var pods = slots.Select(slot => new LotPod(new PodRun(slot.Id, Epoch.First), near.Cluster.Placed.Around(slot)));
        string[] names = ["a1", "b1", "c1"];
        var offers = names.Select(name => new LotOffer(new(NodeId.Of(name), near.Facts("p0", name)), LotBid.Of(1)));

        var result = Assert.Single(Assign(new LotBids(slots[0].Template, 0, [.. pods], [.. offers])));

        Assert.Equal((3, Leftover.Deferred), (result.Awards.Length, result.Leftover));
    }

    [Fact]
    public void A_bid_that_evicts_cannot_break_a_spread_that_its_node_has_not_heard_of()
    {
        var near = new Neighbourhood().With("first", "web", "a2");
        var slot = near.Pod("next", "web", Neighbourhood.Spread("web"));
        var pod = new LotPod(new PodRun(slot.Id, Epoch.First), near.Cluster.Placed.Around(slot));
        var offer = new LotOffer(new(NodeId.Of("a1"), near.Facts("next", "a1")), LotBid.Of(1) with { Evicts = PreemptionCost.None });

        Assert.Empty(Assert.Single(Assign(new LotBids(slot.Template, 9, [pod], [offer]))).Awards);
    }

    [Fact]
    public void Shares_of_a_device_are_counted_device_by_device()
    {
        var free = Some.Node.Free with { Devices = Devices.WholeOnes("gpu", "T4", 2) };
        var node = new BiddingNode(new NodeId(1), Some.Node with { Free = free });
        var template = Some.Template with { Device = new DeviceRequest("gpu", 1, 600, []) };
        Assert.Equal(2, Assert.Single(Assign(Lot(1, 3, (node, 500)) with { Template = template })).Awards.Length);
    }

    [Fact]
    public void A_node_with_host_rules_takes_one_pod_and_the_next_waits_for_it_if_it_is_still_the_best()
    {
        var result = Assert.Single(Assign(Lot(1, 2, (Node(1) with { TakesOnePod = true }, 900), (Node(2), 100))));
        Assert.Equal([1], Winners(result));
        Assert.Equal(Leftover.Deferred, result.Leftover);
    }

    [Fact]
    public void A_node_is_not_awarded_a_pod_that_it_excepted()
    {
        var bid = LotBid.Of(900) with { Except = [new PodRejection(0, Rejection.HeldBack)] };
        var lot = Lot(1, 2, (Node(2), 100));
        Assert.Equal([2, 1], Winners(Assert.Single(Assign(lot with { Offers = lot.Offers.Add(new LotOffer(Node(1), bid)) }))));
    }

    [Fact]
    public void A_node_evicts_for_one_pod_of_a_round_and_only_if_no_pod_of_the_lot_found_room()
    {
        var evicting = LotBid.Of(900) with { Evicts = new PreemptionCost(0, 0, 1, 1, default) };
        LotBids With(LotBids lot) => lot with { Offers = lot.Offers.Add(new LotOffer(Node(1, room: 0), evicting)) };

        var beside = Assert.Single(Assign(With(Lot(1, 2, (Node(2, room: 1), 100)))));
        Assert.Equal([2], Winners(beside));

        var alone = Assert.Single(Assign(With(Lot(1, 2))));
        Assert.True(Assert.Single(alone.Awards).Won.FitNowhere);
        Assert.Equal(Leftover.Deferred, alone.Leftover);
    }

    [Theory, InlineData(10, 2), InlineData(100, 1)]
    public void More_important_pods_are_not_evicted_while_a_node_may_have_more_of_the_lesser(int secondVictim, int awards)
    {
        static LotOffer Evicting(ulong node, int priority) =>
            new(Node(node, room: 0), LotBid.Of(900) with { Evicts = new PreemptionCost(0, priority, priority, 1, default) });

        var result = Assert.Single(Assign(Lot(1, 3) with { Offers = [Evicting(1, 10), Evicting(2, secondVictim)] }));
        Assert.Equal(awards, result.Awards.Length);
        Assert.Equal(Leftover.Deferred, result.Leftover);
    }

    [Fact]
    public void A_gang_that_does_not_fit_leaves_its_capacity_to_the_lots_after_it()
    {
        var (node, gang) = (Node(1, room: 3), new GangNeed(4));
        var results = Assign(
            Lot(1, 2, (node, 500)) with { Gang = gang }, Lot(2, 2, (node, 500)) with { Gang = gang }, Lot(3, 3, (node, 500)));
        Assert.Equal([Leftover.GangIncomplete, Leftover.NoRoom, Leftover.None], results.Select(result => result.Leftover));
        Assert.Equal([0, 0, 3], results.Select(result => result.Awards.Length));
        Assert.Equal(3, results[1].GangFit);
    }
}
