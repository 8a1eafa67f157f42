using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Wire;
using static Gossip.Core.Tests.Scheduling.TestRounds;

namespace Gossip.Core.Tests.Scheduling;

/// <summary>The stages of a round, on the node that owns the namespace.</summary>
public class AuctioneerTests
{
    const string OnePerZone = """
        {"metadata":{"labels":{"app":"hello"}},"spec":{"runtimeClassName":"process","containers":[{"name":"web"}],
         "affinity":{"podAntiAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":[
           {"topologyKey":"zone","labelSelector":{"matchLabels":{"app":"hello"}}}]}}}}
        """;

    static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    static RoundSummary Summary(TestNode node, int pod = 0) => node.Slots.Find(node.Pods[pod])!.Summary!;

    [Fact]
    public void A_node_of_0_6_gets_its_request_in_the_form_that_it_knows()
    {
        var node = new TestNode(nodes: 4).Start();
        var old = node.Others[0];
        node.Respond(node.Requests(), TestRounds.Full);
        node.Change(old, member => member with { Release = "0.6.0" });

        var requests = node.NextRequests(TimeSpan.FromSeconds(1));

        Assert.Equal([old], requests.Where(request => !request.Message.AsksAgain).Select(request => request.To));
        Assert.Equal(NodeId.None, requests.Single(request => request.To == old).Message.Lots[0].ReservedOn);
    }

    [Fact]
    public void The_best_bid_is_awarded_once_all_have_responded()
    {
        var node = new TestNode().Start();
        var asked = node.Requests();
        Assert.Equal(4, asked.Length);
        node.Respond(asked[0], LotBid.Of(500));
        node.Respond(asked[1], LotBid.Of(700));
        node.Respond(asked[2], LotBid.Of(600));
        Assert.Empty(node.Take<AwardRequest>());

        node.Respond(asked[3], Full);

        var award = Assert.Single(node.Take<AwardRequest>());
        Assert.Equal(asked[1].To, award.To);
        Assert.Equal("won with 700 over 2 other bids", Assert.Single(award.Message.Pods).Won.ToString());
        Assert.Equal(asked[1].To, Summary(node).Winner);
        Assert.Equal([700, 600, 500, -1], Summary(node).Answers.Select(answer => answer.Score));
    }

    [Fact]
    public void One_round_places_all_replicas_evenly_with_one_award_for_each_node_and_one_summary()
    {
        var node = new TestNode(replicas: 40).Start();
        foreach (var (rank, request) in node.Requests().Index()) node.Respond(request, LotBid.Of(100 * rank));

        var awards = node.Take<AwardRequest>();
        Assert.Equal([8, 8, 8, 8, 8], awards.Select(award => award.Message.Pods.Length));
        Assert.Equal(node.FirstRuns(40), awards.Runs());
        Assert.Single(node.Tables.Rows(RowKind.Summary));

        var last = awards[0].Message.Pods[^1].Run;
        node.Admit(awards[0].To, 1, ready: true, pod: last.Pod);
        Assert.Equal((last, awards[0].To), (Summary(node, last.Pod.Ordinal).Run, Summary(node, last.Pod.Ordinal).Winner));
    }

    [Fact]
    public void A_wide_round_asks_one_more_node_for_each_response_and_spreads_over_all()
    {
        var node = new TestNode(replicas: 600, nodes: 300).Start();
        var asked = node.Requests();
        Assert.Equal(BidCollector.MaxAskedAtOnce, asked.Length);

        node.Respond(asked[0], LotBid.Of(500));
        node.Respond([.. asked[1..], Assert.Single(node.Requests())], LotBid.Of(500));
        node.Respond(node.Requests(), LotBid.Of(500));
        Assert.Empty(node.Take<AwardRequest>());
        node.Respond(node.Requests(), LotBid.Of(500));

        Assert.Equal(Enumerable.Repeat(2, 300), node.Take<AwardRequest>().Select(award => award.Message.Pods.Length));
    }

    [Fact]
    public void Silent_nodes_do_not_keep_a_wide_round_from_asking_the_others()
    {
        var node = new TestNode(replicas: 200, nodes: 300).Start();
        node.Pass(200);
        Assert.Equal(300, node.Requests().Length);
    }

    [Theory, InlineData(1UL), InlineData(2UL), InlineData(3UL)]
    public void Counts_of_replicas_that_are_kept_between_rounds_equal_a_fresh_count(ulong seed)
    {
        var random = new RandomStream(seed);
        var node = new TestNode(replicas: 80, nodes: 20).Start();
        for (var step = 0; step < 40; step++)
        {
            node.Respond(node.Take<BidRequest>(), LotBid.Of(500));
            foreach (var award in node.Take<AwardRequest>().Where(_ => random.Chance(0.9)))
            {
                var isAccepted = random.Chance(0.8);
                node.Respond(award, isAccepted ? Rejection.None : Rejection.DoesNotFit);
                foreach (var (run, _) in award.Message.Pods.Where(_ => isAccepted && award.To != node.Self && random.Chance(0.8)))
                    node.Admit(award.To, run.Epoch.Value, ready: true, pod: run.Pod);
            }
            if (random.Chance(0.4)) node.Write(node.Workload, Fields.Replicas, $"{70 + random.Below(60)}");
            node.Pass(random.Below(400));

            var slot = node.Slots.Find(node.Pods[0])!;
            var workload = node.Slots.Objects.Find(node.Workload)!;
            var kept = node.Auctioneer.Open.Siblings.Of(slot, workload);
            var fresh = new SiblingIndex(node.Slots, node, node.Auctioneer.Open).Of(slot, workload);
            Assert.Equal(node.Ring.Select(fresh.On), node.Ring.Select(kept.On));
        }
    }

    [Fact]
    public void Pods_that_arrive_during_a_round_share_the_next_and_count_its_awards()
    {
        var node = new TestNode(replicas: 2).Start();
        var first = node.Requests();
        node.Write(node.Workload, Fields.Replicas, "3");
        node.Write(node.Workload, Fields.Replicas, "5");
        Assert.Empty(node.Take<BidRequest>());

        node.Respond(first, LotBid.Of(500));
        var awards = node.Take<AwardRequest>();
        foreach (var award in awards) node.Respond(award, Rejection.None);
        node.Respond(node.Requests(), LotBid.Of(500));

        Assert.Equal(node.Ring.Order(), awards.Concat(node.Take<AwardRequest>()).Select(award => award.To).Order());
    }

    [Fact]
    public void Rules_between_pods_hold_within_a_round()
    {
        var node = new TestNode(replicas: 4, template: OnePerZone);
        foreach (var (at, member) in node.Ring.Index())
            node.Change(member, known => known with { Card = known.Card with { Labels = Labels.Of(("zone", $"z{at % 2}")) } });
        node.Start().Respond(node.Requests(), LotBid.Of(500));

        var zones = node.Take<AwardRequest>().Select(award => Array.IndexOf(node.Ring, award.To) % 2 * award.Message.Pods.Length);
        Assert.Equal([0, 1], zones.Order());
        Assert.All(Summary(node, 3).Answers, answer => Assert.StartsWith("must not share zone", answer.Why, StringComparison.Ordinal));
    }

    [Fact]
    public void The_window_closes_on_silent_nodes_that_the_pod_does_not_need()
    {
        var node = new TestNode().Start();
        var asked = node.Requests();
        node.Respond(asked[0], LotBid.Of(500));
        node.Respond(asked[1], LotBid.Of(400));
        node.Pass(node.Timings.AuctionWindow);
        node.Respond(asked[2], LotBid.Of(900));
        Assert.Equal(asked[0].To, Assert.Single(node.Take<AwardRequest>()).To);
    }

    [Fact]
    public void While_most_are_silent_a_round_waits_longer()
    {
        var node = new TestNode().Start();
        var asked = node.Requests();
        node.Respond(asked[0], LotBid.Of(500));
        node.Pass(Second);
        Assert.Empty(node.Take<AwardRequest>());
        node.Respond(asked[1], LotBid.Of(900));
        Assert.Equal(asked[1].To, Assert.Single(node.Take<AwardRequest>()).To);
    }

    [Fact]
    public void A_silent_node_with_the_fewest_replicas_is_waited_for_once()
    {
        var node = new TestNode(replicas: 5).Start();
        var asked = node.Requests();
        node.Respond(asked[1..], LotBid.Of(500));
        node.Pass(Second);
        Assert.Empty(node.Take<AwardRequest>());
        node.Pass(Second);
        foreach (var award in node.Take<AwardRequest>().DistinctBy(award => award.To)) node.Respond(award, Rejection.None);
        node.Said.Clear();

        node.Write(node.Workload, Fields.Replicas, "10");
        node.Respond(node.Requests().Where(request => request.To != asked[0].To), LotBid.Of(500));
        node.Pass(node.Timings.AuctionWindow);
        Assert.Equal(5, node.Take<AwardRequest>().Runs().Length);
    }

    [Fact]
    public void A_request_is_resent_to_the_silent_only()
    {
        var node = new TestNode().Start();
        var asked = node.Requests();
        node.Respond(asked[1..], LotBid.Of(500));
        node.Pass(node.Timings.AuctionWindow / 2);
        Assert.Equal(asked[0].To, Assert.Single(node.Requests()).To);
    }

    /// <summary>The response to a resent request crosses the rows, and must not count as the node's last word.</summary>
    [Theory, InlineData(nameof(Rejection.Behind)), InlineData(nameof(Rejection.PlacedElsewhere))]
    public void A_node_that_is_behind_gets_the_rows_once_and_its_later_bid_counts(string why)
    {
        var node = new TestNode().Start();
        var asked = node.Requests();
        var behind = asked.First(request => request.To != node.Self);
        node.Respond(asked.Where(request => request.To != behind.To), LotBid.Of(500));

        node.Respond(behind, Rejecting(node.Run, Enum.Parse<Rejection>(why)));
        Assert.Equal(MessageKind.RowDelta, node.Said[0].Message);
        Assert.Equal(behind.To, Assert.Single(node.Requests()).To);
        node.Said.Clear();
        node.Respond(behind, Rejecting(node.Run, Enum.Parse<Rejection>(why)));
        Assert.Empty(node.Said);

        node.Respond(behind, LotBid.Of(900));
        Assert.Equal(behind.To, Assert.Single(node.Take<AwardRequest>()).To);
    }

    [Fact]
    public void A_pod_that_every_bidder_rejects_holds_up_no_other_of_its_lot()
    {
        var node = new TestNode(replicas: 3).Start();
        node.Respond(node.Requests(), LotBid.Of(500) with { Except = [new PodRejection(0, Rejection.HeldBack)] });
        Assert.Equal(node.FirstRuns(3)[1..], node.Take<AwardRequest>().Runs());
    }

    [Fact]
    public void Only_the_declined_pods_are_auctioned_again()
    {
        var node = new TestNode(replicas: 5).Start();
        node.Respond(node.Requests(), LotBid.Of(500));
        var awards = node.Take<AwardRequest>();
        foreach (var award in awards[1..]) node.Respond(award, Rejection.None);
        node.Respond(awards[0], Rejection.DoesNotFit);

        Assert.All(node.NextRequests(Second), request => Assert.Equal(awards[..1].Runs(), Assert.Single(request.Message.Lots).Runs));
    }

    [Theory, InlineData(Capacity.Starting, false), InlineData("", true)]
    public void A_node_that_is_starting_does_not_publish_that_a_pod_fits_nowhere(string unready, bool publishes)
    {
        var node = new TestNode().Start();
        node.Change(node.Self, self => self with { Capacity = self.Capacity with { Unready = unready } });
        node.Respond(node.Requests(), new LotBid(Rejection.DoesNotFit, "no room"));
        Assert.Equal(publishes, node.Slots.Find(node.Pods[0])!.Summary is not null);
    }

    [Fact]
    public void A_silent_winner_keeps_its_pod_while_it_could_still_accept_and_holds_up_no_other()
    {
        var node = new TestNode().Start();
        var asked = node.Requests();
        node.Respond(asked, LotBid.Of(500));
        var winner = Assert.Single(node.Take<AwardRequest>()).To;

        node.Write(node.Workload, Fields.Replicas, "2");
        var next = node.NextRequests(node.Timings.AuctionWindow);
        Assert.Equal(1, Assert.Single(Assert.Single(next[0].Message.Lots).Runs).Pod.Ordinal);
        node.Admit(node.Others[1], 1, ready: true, pod: next[0].Message.Lots[0].First.Pod);
        node.Respond(next, Full);

        node.Pass(asked[0].Message.Validity);
        Assert.Empty(node.Take<BidRequest>());
        Assert.Equal([winner], node.Take<AwardRequest>().Select(award => award.To).Distinct());
        Assert.Equal(node.Run, node.NextRequests(2 * asked[0].Message.Validity)[0].Message.Lots[0].First);
    }

    [Theory]
    [InlineData(nameof(Rejection.AlreadyRuns)), InlineData(nameof(Rejection.NotWanted)), InlineData(nameof(Rejection.OtherAuctioneer))]
    public void A_pod_that_another_node_may_be_placing_waits_but_not_for_ever(string why)
    {
        var node = new TestNode().Start();
        var start = node.Now.Monotonic;
        while (node.Take<AwardRequest>().Length == 0)
        {
            var asked = node.NextRequests(Second);
            node.Respond(asked[0], Rejecting(node.Run, Enum.Parse<Rejection>(why)));
            node.Respond(asked[1..], LotBid.Of(500));
        }
        Assert.InRange(node.Now.Monotonic - start, node.Timings.Comeback, node.Timings.Comeback + Second);
    }

    [Fact]
    public void An_epoch_that_others_saw_go_by_is_learnt_of_them_and_the_next_is_auctioned()
    {
        var node = new TestNode().Start();
        var asked = node.Requests();
        node.Respond(asked[1..], LotBid.Of(500)); // they have forgotten as well
        node.Respond(asked[0], Rejecting(node.Run, Rejection.StaleEpoch, new Epoch(3)));
        node.Pass(4 * node.Timings.GossipInterval);
        Assert.Empty(node.Said); // a placement of epoch 2 may be on its way

        var again = node.NextRequests(Second);
        Assert.Equal(new Epoch(3), again[0].Message.Lots[0].First.Epoch);
        node.Respond(again[0], Rejecting(node.Run, Rejection.StaleEpoch, new Epoch(2))); // who has seen less teaches nothing
        node.Respond(again[1], Rejecting(node.Run, Rejection.StaleEpoch, new Epoch(uint.MaxValue))); // and that is not believed
        Assert.Equal(new Epoch(3), node.Run.Epoch);
    }

    [Fact]
    public void What_fits_nowhere_is_asked_wider_and_later_until_room_appears()
    {
        var node = new TestNode().Start();
        for (var round = 0; round < 8; round++)
        {
            var asked = node.NextRequests(TimeSpan.FromMinutes(1));
            Assert.Equal(round == 0 ? 4 : 5, asked.Length);
            node.Respond(asked, Full);
        }
        Assert.Equal(NodeId.None, Summary(node).Winner);
        Assert.Equal(Enumerable.Repeat("full", 5), Summary(node).Answers.Select(answer => answer.Why));
        node.Pass(10 * Second);
        Assert.Empty(node.Take<BidRequest>());

        node.Change(node.Others[0], member => member with { Capacity = new Capacity(1, 2, Some.Room(5000, 4096, 10), "") });
        node.NextRequests(node.Timings.RoundBackoffLeast);
    }

    [Fact]
    public void Pods_that_look_infeasible_everywhere_share_one_row_of_reasons_with_real_numbers()
    {
        var node = new TestNode(replicas: 50);
        foreach (var member in node.Ring)
            node.Change(member, known => known with { Capacity = new Capacity(1, 2, Some.Room(50, 4096, 10), "") });
        var asked = node.Start().NextRequests(Second);
        Assert.Equal(4, asked.Length);
        node.Respond(asked, new LotBid(Rejection.DoesNotFit, "needs 100m cpu, 20m free"));

        var answers = Summary(node, 49).Answers;
        Assert.Equal(4, answers.Count(answer => answer.Why == "needs 100m cpu, 20m free"));
        Assert.Single(answers, answer => answer.Why == "needs 100m cpu, 50m free");
        Assert.Single(node.Tables.Rows(RowKind.Summary));
    }

    [Fact]
    public void A_pod_that_has_waited_for_long_gets_a_new_summary_for_another_reason_and_not_for_another_free_amount()
    {
        var node = new TestNode().Start();
        void Reject(string why) => node.Respond(node.NextRequests(60 * Second), new LotBid(Rejection.DoesNotFit, why));
        for (var round = 0; round < 3; round++) Reject("needs 100m cpu, 20m free");
        Reject("needs 100m cpu, 10m free");
        Assert.Equal("needs 100m cpu, 20m free", Summary(node).Answers[0].Why);
        Reject("needs 9Mi memory, 1Mi free");
        Assert.Equal("needs 9Mi memory, 1Mi free", Summary(node).Answers[0].Why);
    }

    [Fact]
    public void Summaries_do_not_pile_up_while_a_backlog_drains()
    {
        var node = new TestNode(replicas: 20).Start();
        for (var placed = 5; placed < 20; placed += 5)
        {
            node.Respond(node.NextRequests(TimeSpan.FromMinutes(1)), LotBid.Of(500), room: 1);
            foreach (var award in node.Take<AwardRequest>()) node.Admit(award.To, 1, ready: true, pod: award.Message.Pods[0].Run.Pod);
            Assert.Equal(placed / 5 + 1, node.Tables.Rows(RowKind.Summary).Count());
            Assert.Equal(NodeId.None, Summary(node, placed).Winner);
        }
    }

    [Fact]
    public void A_lost_pod_is_auctioned_again_after_the_grace_and_not_before()
    {
        var node = new TestNode().Start();
        var asked = node.Requests();
        node.Admit(node.Others[0], epoch: 1, ready: true);
        node.Respond(asked, LotBid.Of(500));
        node.Die(node.Others[0]);
        node.Pass(node.Timings.LossGrace - TimeSpan.FromMilliseconds(1));
        Assert.Empty(node.Said);
        Assert.Equal(new Epoch(2), node.NextRequests(Second / 5)[0].Message.Lots[0].First.Epoch);
    }

    [Fact]
    public void A_bid_above_the_greatest_score_does_not_count()
    {
        var node = new TestNode().Start();
        var asked = node.Requests();
        node.Respond(asked[1..], LotBid.Of(Scoring.Greatest + 1));
        node.Respond(asked[0], LotBid.Of(10));
        Assert.Equal(asked[0].To, Assert.Single(node.Take<AwardRequest>()).To);
    }
}
