using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;

namespace Gossip.Core.Tests.Scheduling;

public class LotTests
{
    readonly Lot lot = new(default, "default", 0);

    static Instant At(double seconds) => new Instant(TimeSpan.TicksPerHour) + TimeSpan.FromSeconds(seconds);

    bool Fail(bool isTransient, double started = 0) => lot.Fail(isTransient, At(started), At(started), jitter: 0, NodeTimings.Lan);

    [Fact]
    public void Of_rounds_that_fail_for_passing_reasons_each_fourth_counts_and_is_published()
    {
        Assert.Equal([false, false, false, true], Enumerable.Range(0, 4).Select(_ => Fail(isTransient: true)));
        Assert.Equal((1, 1), (lot.EmptyRounds, lot.FruitlessRounds));
        Assert.True(Fail(isTransient: false));
        Assert.Equal((2, 2), (lot.EmptyRounds, lot.FruitlessRounds));
    }

    [Fact]
    public void News_ends_the_back_off_and_does_not_forget_that_rounds_failed()
    {
        for (var i = 0; i < 10; i++) Fail(isTransient: false);
        Assert.Equal(At(60), lot.NextRound);
        lot.Hasten(At(2), At(1));
        Assert.Equal((At(2), 0, 10), (lot.NextRound, lot.EmptyRounds, lot.FruitlessRounds));
    }

    [Fact]
    public void News_that_comes_during_a_round_shortens_the_back_off_after_it()
    {
        for (var i = 0; i < 10; i++) Fail(isTransient: false);
        lot.Hasten(At(60.2), At(60.1));
        Fail(isTransient: false, started: 60);
        Assert.Equal(At(60.25), lot.NextRound);
    }
}
