using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;

namespace Gossip.Core.Tests.Scheduling;

public class HostAnswerTests
{
    readonly TestNode node = new TestNode(rank: 3, replicas: 100, rules: SchedulingRules.Default.WithHostFilter("mine")).Start().Sync();

    BidResponse Answered(ulong question, string? refusal = null, string fault = "", bool readsUsage = false)
    {
        node.Answer(question, refusal, fault, readsUsage);
        return Assert.Single(node.Take<BidResponse>()).Message;
    }

    [Theory, InlineData(true), InlineData(false)]
    public void An_auctioneer_of_0_6_gets_its_response_once_the_host_app_has_answered(bool readsUsage)
    {
        Assert.Empty(node.Ask(node.Ring[0], 1, node.FirstRuns(100)));
        Assert.Empty(node.Ask(node.Ring[0], 1, node.FirstRuns(100)));

        var response = Answered(Assert.Single(node.Asked).Number, readsUsage: readsUsage);

        Assert.True(response.Lots is [{ IsOffer: true }]);
        Assert.Equal(readsUsage, response.TakesOnePod);
        Assert.Empty(node.Take<RatingsDone>());
        Assert.Equal(response.Lots[0].Score, Assert.Single(node.Ask(node.Ring[0], 1, node.FirstRuns(100))).Lots[0].Score);
        Assert.Single(node.Asked);
    }

    [Fact]
    public void The_host_app_is_not_asked_about_what_is_rejected_anyway()
    {
        Assert.False(Assert.Single(node.Ask(node.Ring[0], 1, node.Run with { Epoch = Epoch.None })).Lots[0].IsOffer);
        Assert.Empty(node.Asked);
    }

    [Fact]
    public void Its_rejection_goes_out_in_its_own_words_and_no_award_overrides_it()
    {
        node.Ask(node.Ring[0], 1, node.Run);
        Assert.Equal("mine: not on a Sunday", Answered(node.Asked.Single().Number, "mine: not on a Sunday").Lots[0].Says);
        Assert.NotEqual(Rejection.None, Assert.Single(node.Award(node.Ring[0], 1, node.Run)));
    }

    [Fact]
    public void What_became_false_meanwhile_is_seen()
    {
        node.Ask(node.Ring[0], 1, node.Run);
        node.Admit(node.Ring[1], epoch: 1, ready: true); // somebody was quicker
        Assert.Equal(Rejection.StaleEpoch, Answered(node.Asked.Single().Number).Lots[0].Rejection);
    }

    [Fact]
    public void Requests_for_the_pods_of_one_template_share_one_call()
    {
        Assert.Empty(node.FirstRuns(65).SelectMany((run, round) => node.Ask(node.Ring[0], (ulong)round + 1, run)));
        node.Answer(Assert.Single(node.Asked).Number);
        Assert.Equal(65, node.Take<BidResponse>().Length);
    }

    [Fact]
    public void An_auctioneer_that_asks_again_is_answered_at_once_and_a_rating_lasts_for_one_auction()
    {
        Rejection Ask(ulong round, int ratedFor = 0)
        {
            var lot = RequestedLot.Of([node.Run]) with { RatedFor = TimeSpan.FromMilliseconds(ratedFor) };
            node.Hear(node.Ring[0], new BidRequest(round, TestRounds.Validity, [lot]) { AsksAgain = true });
            return Assert.Single(node.Take<BidResponse>()).Message.Lots[0].Rejection;
        }

        Assert.Equal(Rejection.Rating, Ask(1));
        node.Answer(Assert.Single(node.Asked).Number);
        Assert.Equal(1UL, Assert.Single(node.Take<RatingsDone>()).Message.Round);
        Assert.Equal(Rejection.None, Ask(2));
        node.Pass(5000);
        Assert.Equal(Rejection.None, Ask(3, ratedFor: 5000));
        Assert.Equal(Rejection.Rating, Ask(4));
        Assert.Equal(2, node.Asked.Count);
    }

    [Fact]
    public void A_rule_that_fails_is_a_condition_of_the_node_until_it_is_well_again()
    {
        void Round(string fault)
        {
            node.Ask(node.Ring[0], (ulong)node.Asked.Count + 1, node.Run);
            Answered(node.Asked[^1].Number, fault.Length > 0 ? fault : null, fault);
            node.Pass(1100);
        }

        Round("host filter mine failed: no disk");
        Assert.Equal("host filter mine failed: no disk", node.OwnCapacity.HostFault);
        Round("");
        Assert.Equal("host filter mine failed: no disk", node.OwnCapacity.HostFault); // another pod may fail it at once
        node.Pass(10_000);
        Round("");
        Assert.Equal("", node.OwnCapacity.HostFault);
    }
}
