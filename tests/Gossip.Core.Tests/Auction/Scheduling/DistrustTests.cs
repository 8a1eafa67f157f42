using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;

namespace Gossip.Core.Tests.Scheduling;

public class DistrustTests
{
    readonly TestNode desk = new TestNode().Start();
    readonly Distrust distrust;
    readonly NodeId node;

    public DistrustTests()
    {
        distrust = new Distrust(desk, desk.Timings);
        node = desk.Others[0];
    }

    void Fail(int times)
    {
        for (var i = 0; i < times; i++) distrust.Failed(node, desk.Now);
    }

    void Move() => desk.Change(node, member => member with { Capacity = member.Capacity with { Version = member.Capacity.Version + 1 } });

    [Fact]
    public void One_that_failed_too_often_is_not_asked_until_its_capacity_moves()
    {
        Fail(Distrust.FailuresMost - 1);
        Assert.Null(distrust.WhyNot(node, desk.Now));
        Fail(1);
        desk.Pass(TimeSpan.FromMinutes(2));
        Assert.Equal("3 of its bids failed in a row: left out of auctions until its capacity changes", distrust.WhyNot(node, desk.Now));
        Move();
        Assert.Null(distrust.WhyNot(node, desk.Now));
        Assert.Null(distrust.WhyNot(desk.Others[1], desk.Now));
    }

    [Fact]
    public void One_that_moves_all_the_time_is_held_off_twice_as_long_with_each_relapse()
    {
        Fail(Distrust.FailuresMost);
        for (var holdOff = desk.Timings.RoundBackoffLeast; holdOff < 2 * desk.Timings.RoundBackoffMost; holdOff *= 2)
        {
            var bounded = holdOff < desk.Timings.RoundBackoffMost ? holdOff : desk.Timings.RoundBackoffMost;
            Move();
            desk.Pass(bounded - TimeSpan.FromMilliseconds(1));
            Assert.Contains("for a while", distrust.WhyNot(node, desk.Now), StringComparison.Ordinal);
            desk.Pass(1);
            Assert.Null(distrust.WhyNot(node, desk.Now));
            Fail(1);
        }
    }

    [Fact]
    public void Failures_of_rounds_that_ran_at_once_count_as_one_relapse()
    {
        Fail(Distrust.FailuresMost + 4);
        Move();
        desk.Pass(desk.Timings.RoundBackoffLeast);
        Assert.Null(distrust.WhyNot(node, desk.Now));
    }

    [Fact]
    public void One_whose_capacity_never_moves_is_asked_again_after_minutes()
    {
        Fail(Distrust.FailuresMost);
        desk.Pass(TimeSpan.FromMinutes(4));
        Assert.Null(distrust.WhyNot(node, desk.Now));
    }

    [Fact]
    public void One_that_failed_while_it_was_overloaded_is_asked_again_after_the_hold_off()
    {
        desk.Change(node, member => member with { Capacity = member.Capacity with { Lag = TimeSpan.FromSeconds(1) } });
        Fail(Distrust.FailuresMost);
        Assert.NotNull(distrust.WhyNot(node, desk.Now));
        desk.Pass(desk.Timings.RoundBackoffLeast);
        Assert.Null(distrust.WhyNot(node, desk.Now));
    }

    [Fact]
    public void One_admission_clears_it()
    {
        Fail(Distrust.FailuresMost);
        distrust.Kept(node);
        Assert.Null(distrust.WhyNot(node, desk.Now));
        Fail(Distrust.FailuresMost - 1);
        Assert.Null(distrust.WhyNot(node, desk.Now));
    }

    /// <summary>The only other live node bids the most in each round, until it is left out. Returns how often it won.</summary>
    static int Disappoint(TestNode desk, Action<(NodeId To, AwardRequest Message)> respond)
    {
        foreach (var other in desk.Others[1..]) desk.Die(other);
        var won = new HashSet<ulong>();
        for (var step = 0; step < 1200; step++)
        {
            foreach (var request in desk.Take<BidRequest>())
                desk.Respond(request, request.To == desk.Self ? TestRounds.Full : LotBid.Of(1000));
            foreach (var award in desk.Take<AwardRequest>())
                if (won.Add(award.Message.Round)) respond(award);
            desk.Pass(50);
        }
        return won.Count;
    }

    [Fact]
    public void A_node_that_declines_each_award_is_passed_over_and_why_says_so()
    {
        Assert.Equal(Distrust.FailuresMost, Disappoint(desk, award => desk.Respond(award, Rejection.DoesNotFit)));
        Assert.Contains(
            desk.Slots.Find(desk.Pods[0])!.Summary!.Answers, answer =>
                answer.Node == node && answer.Why.StartsWith("3 of its bids failed in a row", StringComparison.Ordinal));
    }

    [Fact]
    public void One_that_ignores_an_award_gets_no_second() => Assert.Equal(1, Disappoint(desk, _ => { }));

    [Fact]
    public void Nor_does_one_that_accepts_and_never_shows_a_placement() =>
        Assert.Equal(1, Disappoint(desk, award => desk.Respond(award, Rejection.None)));

    [Fact]
    public void One_that_tells_of_later_epochs_again_and_again_is_asked_no_more()
    {
        foreach (var other in desk.Others[1..]) desk.Die(other);
        for (var step = 0; step < 400; step++)
        {
            var lie = TestRounds.Rejecting(desk.Run, Rejection.StaleEpoch, desk.Run.Epoch.Next);
            foreach (var request in desk.Take<BidRequest>()) desk.Respond(request, request.To == node ? lie : TestRounds.Full);
            desk.Pass(50);
        }
        Assert.Equal(new Epoch(1 + Distrust.FailuresMost), desk.Run.Epoch);
    }
}
