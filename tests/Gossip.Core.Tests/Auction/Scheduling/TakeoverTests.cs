using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using static Gossip.Core.Tests.Scheduling.TestRounds;

namespace Gossip.Core.Tests.Scheduling;

/// <summary>The node that comes second on the ring.</summary>
public class TakeoverTests
{
    static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    readonly TestNode node = new TestNode(rank: 1).Start();

    [Fact]
    public void It_takes_over_from_the_dead_at_once()
    {
        node.Die(node.Ring[0]);
        node.Respond(node.Requests(), LotBid.Of(500));
        Assert.Single(node.Take<AwardRequest>());
    }

    [Fact]
    public void After_a_silence_it_asks_the_owner_too_and_leaves_the_pod_to_one_that_is_at_work()
    {
        for (var attempt = 0; attempt < 3; attempt++)
        {
            node.Pass(node.Timings.AuctioneerSilence - Second / 10);
            Assert.Empty(node.Said);
            var asked = node.NextRequests(Second);
            node.Respond(asked.Where(request => request.To != node.Ring[0]), LotBid.Of(500));
            node.Respond(Assert.Single(asked, request => request.To == node.Ring[0]), Rejecting(node.Run, Rejection.OtherAuctioneer));
        }
        Assert.Empty(node.Said);
    }

    [Fact]
    public void An_owner_that_lives_and_never_responds_delays_the_pod_for_a_bounded_time()
    {
        var start = node.Now.Monotonic;
        while (node.Take<AwardRequest>().Length == 0 && node.Now.Monotonic < start + 20 * Second)
        {
            node.Pass(20);
            node.Respond(node.Take<BidRequest>().Where(request => request.To != node.Ring[0]), LotBid.Of(500));
        }
        Assert.InRange(node.Now.Monotonic - start, node.Timings.AuctioneerSilence + node.Timings.Comeback, 10 * Second);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_failed_round_of_a_live_owner_is_no_silence_whatever_the_clocks_of_others(bool hasLaterRound)
    {
        Publish(node.Ring[0], at: 9);
        if (hasLaterRound) Publish(node.Ring[1], at: 9_000_000_000);
        node.Sync().Pass(TimeSpan.FromMinutes(2));
        Assert.Empty(node.Take<BidRequest>());
    }

    [Fact]
    public void The_round_that_is_shown_is_of_the_latest_run_however_far_a_clock_was_ahead()
    {
        Publish(node.Ring[1], at: 9_000_000_000);
        node.Remove(node.Admit(node.Others[1], epoch: 1, ready: true));
        Publish(node.Ring[0], at: 9);
        Assert.Equal(new Epoch(2), node.Sync().Slots.Find(node.Pods[0])!.Summary!.Run.Epoch);
    }

    /// <summary>A round of the present run that found nobody.</summary>
    void Publish(NodeId auctioneer, ulong at)
    {
        var round = new RoundSummary(node.Run, auctioneer, 1, 4, 0, NodeId.None, new Stamp(at), []);
        node.Tables.Create(
            RowKind.Summary, [(Fields.Birth, PodCodec.SlotBirth(node.Pods[0])), (Fields.Round, round.Cell)], new Turn(node.Now, node));
    }
}
