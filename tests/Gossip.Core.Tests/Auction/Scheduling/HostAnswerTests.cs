using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;

namespace Gossip.Core.Tests.Scheduling;

public class HostAnswerTests
{
    readonly TestNode node = new TestNode(rank: 3, replicas: 100, rules: SchedulingRules.Default.WithHostFilter("mine")).Start().Sync();

    BidResponse Answered(ulong question, string? refusal = null, string fault = "")
    {
        node.Answer(question, refusal, fault);
        return Assert.Single(node.Take<BidResponse>()).Message;
    }

    [Fact]
    public void A_lot_waits_for_the_host_app_which_is_asked_once_and_then_the_node_takes_one_pod()
    {
        Assert.Empty(node.Ask(node.Ring[0], 1, node.FirstRuns(100)));
        Assert.Empty(node.Ask(node.Ring[0], 1, node.FirstRuns(100)));

        var response = Answered(Assert.Single(node.Asked).Number);

        Assert.True(response is { TakesOnePod: true, Lots: [{ IsOffer: true }] });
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
    public void A_host_app_that_is_behind_is_not_asked_more_and_the_node_rejects_only_for_now()
    {
        var responses = node.FirstRuns(65).SelectMany((run, round) => node.Ask(node.Ring[0], (ulong)round + 1, run)).ToArray();
        Assert.Equal(64, node.Asked.Count);
        var bid = Assert.Single(responses).Lots[0];
        Assert.Equal((Rejection.NotReady, "its host app's scheduling rules are too slow"), (bid.Rejection, bid.Says));
    }

    [Fact]
    public void A_rule_that_fails_is_a_condition_of_the_node_until_it_is_well_again()
    {
        void Round(string fault)
        {
            node.Ask(node.Ring[0], (ulong)node.Asked.Count + 1, node.Run);
            Answered(node.Asked[^1].Number, fault.Length > 0 ? fault : null, fault);
            node.Pass(200);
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
