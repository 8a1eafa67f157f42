using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Shutdown;
using Gossip.Core.State;
using static Gossip.Core.Shutdown.HandoverVerdict;

namespace Gossip.Core.Tests.Shutdown;

public sealed class HandoverWatchTests
{
    static readonly QueueItemHandover Queues = new();
    static readonly StateAndInstanceHandover States = new();

    [Fact]
    public void Progress_in_the_first_interval_counts()
    {
        var watch = Waiting(States, maxStall: 2);

        Assert.Equal(TimeSpan.FromSeconds(2), watch.Interval);
        Assert.Equal(Continue, watch.OnCount(State(pending: 9), isFinished: false, At(0)));
        Assert.Equal(Continue, watch.OnCount(State(pending: 8), isFinished: false, At(2)));
        Assert.Equal(Over, watch.OnCount(State(pending: 8), isFinished: false, At(4)));
    }

    [Fact]
    public void A_stall_counts_from_the_start_of_the_wait_and_a_growing_backlog_is_no_progress()
    {
        var watch = Waiting(Queues, maxStall: 2);

        Assert.NotEqual(Over, watch.OnCount(Items(unsent: 5), isFinished: false, At(20)));
        Assert.NotEqual(Over, watch.OnCount(Items(unsent: 6), isFinished: false, At(21)));
        Assert.Equal(Over, watch.OnCount(Items(unsent: 7), isFinished: false, At(22)));
    }

    [Fact]
    public void Queues_do_not_wait_for_items_that_no_host_can_take() =>
        Assert.Equal(Over, Waiting(Queues, maxStall: 60).OnCount(Items(unsent: 0, withoutHost: 3), isFinished: false, At(0)));

    [Fact]
    public void State_waits_for_the_nodes_response_since_a_host_may_be_about_to_join()
    {
        var watch = Waiting(States, maxStall: 60);

        Assert.Equal(Continue, watch.OnCount(State(pending: 0), isFinished: false, At(0)));
        Assert.Equal(Warn, watch.OnCount(State(pending: 0), isFinished: false, At(5)));
        Assert.Equal(Over, watch.OnCount(State(pending: 0), isFinished: true, At(6)));
    }

    [Fact]
    public void Warnings_come_every_five_seconds_from_the_announcement()
    {
        var watch = new HandoverWatch(Queues, At(0));
        List<double> warnings = [];
        for (var now = watch.Interval.TotalSeconds; now <= 21; now += watch.Interval.TotalSeconds)
        {
            if (now == 10) watch.BeginWait(new(TimeSpan.FromMinutes(1)));
            if (watch.OnCount(Items(unsent: 1), isFinished: false, At(now)) == Warn) warnings.Add(now);
        }

        Assert.Equal([5, 10, 15, 20], warnings);
    }

    [Fact]
    public void Before_the_wait_it_never_ends_and_warns_only_of_a_handover_that_is_under_way()
    {
        var watch = new HandoverWatch(States, At(0));

        Assert.Equal(Continue, watch.OnCount(State(pending: 0), isFinished: false, At(100)));
        Assert.Equal(Continue, watch.OnCount(States.Read(new StateLeft(1, [], 0))!, isFinished: false, At(200)));
        Assert.Equal(Warn, watch.OnCount(State(pending: 1), isFinished: false, At(300)));
    }

    [Theory]
    [InlineData(0, 0, false, false), InlineData(0, 1, false, true), InlineData(1, 0, false, true)]
    [InlineData(0, 0, true, false), InlineData(0, 1, true, false), InlineData(1, 0, true, true)]
    public void Items_without_a_host_are_a_loss_only_without_a_data_directory(int unsent, int withoutHost, bool hasData, bool isLoss) =>
        Assert.Equal(isLoss, Items(unsent, withoutHost).IsLoss(hasData));

    [Theory]
    [InlineData(1, 0, false, false), InlineData(0, 1, false, true), InlineData(0, 1, true, false), InlineData(1, 1, true, true)]
    public void State_is_a_loss_only_if_no_other_host_has_it(int pending, int instances, bool hasData, bool isLoss) =>
        Assert.Equal(isLoss, States.Read(new StateLeft(pending, [], instances))!.IsLoss(hasData));

    [Fact]
    public void Another_response_is_no_count() => Assert.All(IDataHandover.All, data => Assert.Null(data.Read(QueueAccepted.Instance)));

    static HandoverWatch Waiting(IDataHandover data, double maxStall)
    {
        var watch = new HandoverWatch(data, At(0));
        watch.BeginWait(new(TimeSpan.FromSeconds(maxStall)));
        return watch;
    }

    static DataLeft Items(int unsent, int withoutHost = 0) => Queues.Read(new ItemsLeft(unsent, withoutHost))!;

    static DataLeft State(int pending) => States.Read(new StateLeft(pending, ["singleton/ledger"], 0))!;

    static Instant At(double seconds) => new(TimeSpan.FromSeconds(seconds).Ticks);
}
