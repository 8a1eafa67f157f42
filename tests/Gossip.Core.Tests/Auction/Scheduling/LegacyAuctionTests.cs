using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;

namespace Gossip.Core.Tests.Scheduling;

/// <summary>A node among peers of release 0.3, as their bidder and as their auctioneer.</summary>
public class LegacyAuctionTests
{
    static TestNode Among03(int rank, int replicas = 1) => new TestNode(rank, replicas, peers: "0.3.0").Start().Sync();

    [Fact]
    public void A_bid_is_good_for_one_alike_pod_and_a_repeated_award_gets_the_same_verdict()
    {
        var node = Among03(rank: 3, replicas: 2);
        var runs = node.FirstRuns(2);
        node.Hear(node.Ring[0], new Ask(1, runs[0]));
        Assert.Equal(runs[0], Assert.Single(node.Take<Bid>()).Message.Run);

        node.Hear(node.Ring[0], new Award(1, runs[1], new Victory(9, 2), BidFor: runs[0]));
        node.Hear(node.Ring[0], new Award(1, runs[1], new Victory(9, 2), BidFor: runs[0]));
        node.Hear(node.Ring[0], new Award(1, runs[0], new Victory(8, 2)));

        Assert.Equal([true, true, false], node.Take<Verdict>().Select(verdict => verdict.Message.Admitted));
        Assert.Single(node.Tables.Rows(RowKind.Admission));
    }

    [Fact]
    public void A_bid_lasts_while_it_is_asked_for_again_and_ends_with_its_release()
    {
        var node = Among03(rank: 3, replicas: 2);
        var runs = node.FirstRuns(2);
        for (var third = 0; third < 6; third++)
        {
            node.Pass(node.Timings.BidValidity / 3);
            node.Hear(node.Ring[0], new Ask(1, runs[0]));
            node.Hear(node.Ring[0], new Ask(2, runs[1]));
        }
        node.Hear(node.Ring[0], new Release(2, runs[1]));
        node.Hear(node.Ring[0], new Award(1, runs[0], default));
        node.Hear(node.Ring[0], new Award(2, runs[1], default));
        Assert.Equal([true, false], node.Take<Verdict>().Select(verdict => verdict.Message.Admitted));
    }

    [Fact]
    public void Rejections_have_the_forms_and_texts_that_older_auctioneers_recognise()
    {
        var node = Among03(rank: 3);
        Refusal Refusal(NodeId from, ulong auction, PodRun run)
        {
            node.Hear(from, new Ask(auction, run));
            return Assert.Single(node.Take<Refusal>()).Message;
        }

        node.Hear(node.Ring[0], new Ask(1, Some.Run(99)));
        Assert.Equal(new Unheard(1, Some.Run(99)), Assert.Single(node.Take<Unheard>()).Message);
        Assert.Equal(Epoch.First, Refusal(node.Ring[0], 2, node.Run with { Epoch = Epoch.None }).Next);
        node.Hear(node.Ring[0], new Ask(3, node.Run));
        Assert.StartsWith("holds a bid for ", Refusal(node.Ring[1], 4, node.Run).Why, StringComparison.Ordinal);
        node.Admit(node.Ring[1], epoch: 1, ready: true);
        Assert.EndsWith(" has it", Refusal(node.Ring[0], 5, node.Run).Why, StringComparison.Ordinal);
    }

    [Fact]
    public void Older_bidders_bid_once_for_a_lot_and_get_their_share_pod_by_pod()
    {
        var node = Among03(rank: 0, replicas: 10);
        node.Respond(node.Requests(), LotBid.Of(500)); // its own bidder
        var asks = node.Take<Ask>();
        Assert.Equal(node.Others.Order(), asks.Select(ask => ask.To).Order());
        foreach (var (to, ask) in asks) node.Hear(to, new Bid(ask.Auction, ask.Run, 500, ""));

        var wins = node.Take<Ask>();
        Assert.All(wins.CountBy(ask => ask.To), won => Assert.Equal(2, won.Value));
        node.Hear(wins[0].To, new Refusal(wins[0].Message.Auction, wins[0].Message.Run, 1, 1, 0, "full by now"));
        foreach (var (to, ask) in wins[1..]) node.Hear(to, new Bid(ask.Auction, ask.Run, 500, ""));
        var awards = node.Take<Award>();
        Assert.Equal(wins[1..].Select(ask => (ask.To, ask.Message.Run)), awards.Select(award => (award.To, award.Message.Run)));
        foreach (var (to, award) in awards) node.Hear(to, new Verdict(award.Auction, award.Run, true, ""));

        Assert.Equal([wins[0].Message.Run], node.NextRequests(TimeSpan.FromSeconds(1))[0].Message.Lots[0].Runs);
    }

    [Fact]
    public void Each_pod_gets_a_summary_of_its_own_since_older_nodes_read_no_shared_one()
    {
        var node = Among03(rank: 0, replicas: 3);
        node.Respond(node.Requests(), TestRounds.Full);
        foreach (var (to, ask) in node.Take<Ask>()) node.Hear(to, new Refusal(ask.Auction, ask.Run, 1, 1, 0, "full"));
        Assert.Equal(node.Pods, node.Tables.Rows(RowKind.Summary).Select(row => PodFacts.ReadPod(row)!.Value).Order());
    }
}
