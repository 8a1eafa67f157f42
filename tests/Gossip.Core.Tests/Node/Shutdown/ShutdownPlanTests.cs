using Gossip.Core.Floating;
using Gossip.Core.Leases;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Shutdown;

namespace Gossip.Core.Tests.Shutdown;

public sealed class ShutdownPlanTests
{
    [Fact]
    public void Work_is_handed_over_before_data_and_data_before_the_goodbye()
    {
        var plan = Plan();
        List<string> stages = [];
        while (plan.Next(At(0), isAlone: false) is { } steps)
            stages.Add($"{plan.Stage}: {string.Join(' ', steps.Select(NameOf))}");

        Assert.Equal(
            [
                "Announce: Announce",
                "FinishJobs: FinishJobs",
                "StopBackground: StopBackground",
                "HandOverWork: HandOverVote HandOverAddresses StopWorkloads StopFeatures HandOverQueues",
                "HandOverData: HandOverData",
                "Leave: Leave",
            ],
            stages);
        Assert.Throws<InvariantBroken>(() => plan.Next(At(0), isAlone: false));

        static string NameOf(ShutdownStep step) => step is ShutdownStep.Send send ? send.Request.GetType().Name : step.GetType().Name;
    }

    /// <summary>The times of docs/guides/production.md. A negative timeout is infinite.</summary>
    [Theory]
    [InlineData(10, 30.0, 25, 25)]
    [InlineData(10, 300.0, 295, 295)]
    [InlineData(10, 8.0, 4, 7.5)]
    [InlineData(10, 0.0, 2.5, 7.5)]
    [InlineData(10, -0.001, 25, 25)]
    [InlineData(10, 1e7, 25, 25)]
    [InlineData(10, null, 2.5, 7.5)]
    [InlineData(8, 30.0, 2, 6)]
    [InlineData(200, 30.0, 50, 150)]
    [InlineData(0, 30.0, 0, 0)]
    public void Jobs_and_the_vote_get_the_documented_times(double leaveWithin, double? hostTimeout, double jobs, double vote)
    {
        var plan = Plan(leaveWithin, hostTimeout);

        Assert.Equal([new ShutdownStep.FinishJobs(Seconds(jobs), Seconds(leaveWithin / 4))], RunTo(plan, ShutdownStage.FinishJobs, 0));
        Assert.Contains(new ShutdownStep.Send(new HandOverVote(Leaves: true), Seconds(vote)), RunTo(plan, ShutdownStage.HandOverWork, 0));
    }

    [Theory, InlineData(10, 12.5, 2), InlineData(4, 0.5, 1)]
    public void Requests_and_ticks_get_their_shares(double leaveWithin, double requests, double ticks)
    {
        var timeouts = Timeouts(leaveWithin, hostTimeout: 30);

        Assert.Equal(Seconds(requests), timeouts.Requests);
        Assert.Equal(Seconds(ticks), timeouts.Ticks);
    }

    [Theory, InlineData(10, 15, 15), InlineData(20, 5, 7.5), InlineData(40, 0, 7.5)]
    public void A_slow_web_server_shortens_the_time_of_jobs_but_not_LeaveWithin(double stoppedAt, double jobs, double vote)
    {
        var plan = Plan();

        Assert.Equal([new ShutdownStep.FinishJobs(Seconds(jobs), Seconds(2.5))], RunTo(plan, ShutdownStage.FinishJobs, stoppedAt));
        Assert.Equal(
            [
                new ShutdownStep.Send(new HandOverVote(Leaves: true), Seconds(vote)),
                new ShutdownStep.Send(new HandOverAddresses(), Seconds(7.5)),
                new ShutdownStep.StopWorkloads(Seconds(8), At(stoppedAt + 10)),
                new ShutdownStep.StopFeatures(Seconds(7.5)),
                new ShutdownStep.Send(new HandOverQueues(), Seconds(7.5)),
            ],
            RunTo(plan, ShutdownStage.HandOverWork, stoppedAt));
    }

    [Theory, InlineData(1, 2), InlineData(9, 1), InlineData(11, 0)]
    public void The_takeover_of_workloads_ends_with_LeaveWithin(double endedAt, double timeout)
    {
        var step = RunTo(Plan(), ShutdownStage.HandOverWork, 0).OfType<ShutdownStep.StopWorkloads>().Single();

        Assert.Equal(Seconds(timeout), step.TakeoverTimeout(At(endedAt)));
    }

    [Theory, InlineData(true, 60), InlineData(false, 10)]
    public void Data_may_stall_for_longer_if_the_host_can_cancel(bool canBeCancelled, double maxStall)
    {
        var plan = new ShutdownPlan(Timeouts(10, 30), At(0), leaves: true, canBeCancelled);

        Assert.Equal([new ShutdownStep.HandOverData(Seconds(maxStall))], RunTo(plan, ShutdownStage.HandOverData, 0));
    }

    [Theory, InlineData(1, 9), InlineData(100, 2.5)]
    public void Pods_get_the_rest_of_LeaveWithin_and_at_least_a_quarter(double handedOverAt, double timeout)
    {
        var plan = Plan();
        RunTo(plan, ShutdownStage.HandOverData, 0);

        Assert.Equal([new ShutdownStep.Leave(Seconds(timeout), Seconds(0.8))], RunTo(plan, ShutdownStage.Leave, handedOverAt));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_node_that_will_return_says_so_if_anybody_listens(bool isAlone)
    {
        var plan = new ShutdownPlan(Timeouts(10, 30), At(0), leaves: false, canBeCancelled: true);
        RunTo(plan, ShutdownStage.HandOverData, 0);

        ShutdownStep[] expected = isAlone ? [] : [new ShutdownStep.GoAway(Seconds(0.8))];
        Assert.Equal(expected, plan.Next(At(0), isAlone));
    }

    static ShutdownStep[] RunTo(ShutdownPlan plan, ShutdownStage stage, double now)
    {
        ShutdownStep[] steps = [];
        while (plan.Stage < stage) steps = plan.Next(At(now), isAlone: false)!;
        return steps;
    }

    static ShutdownPlan Plan(double leaveWithin = 10, double? hostTimeout = 30) =>
        new(Timeouts(leaveWithin, hostTimeout), At(0), leaves: true, canBeCancelled: true);

    static ShutdownTimeouts Timeouts(double leaveWithin, double? hostTimeout) =>
        new(Seconds(leaveWithin), hostTimeout is { } timeout ? Seconds(timeout) : null, gossipInterval: Seconds(0.2));

    static TimeSpan Seconds(double count) => TimeSpan.FromSeconds(count);

    static Instant At(double seconds) => new(Seconds(seconds).Ticks);
}
