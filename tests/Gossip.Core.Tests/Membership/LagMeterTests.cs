using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tests.Membership;

public sealed class LagMeterTests
{
    readonly LagMeter meter = new();
    Instant now;

    /// <summary>The node runs for a moment, then does not run for so long.</summary>
    double LagAfterPause(double seconds)
    {
        now += TimeSpan.FromSeconds(0.1 + seconds);
        meter.Add(TimeSpan.FromSeconds(seconds), now);
        return meter.Lag.TotalSeconds;
    }

    [Fact]
    public void Short_waits_are_no_lag_and_longer_ones_are_rounded_up()
    {
        Assert.Equal(0, LagAfterPause(0.25));
        Assert.Equal(0.5, LagAfterPause(0.3));
        Assert.Equal(2, LagAfterPause(1.1));
    }

    [Fact]
    public void One_long_pause_counts_little_and_repeated_ones_count_up_to_the_limit()
    {
        Assert.Equal(1, LagAfterPause(10));
        meter.Add(TimeSpan.FromSeconds(9), now + TimeSpan.FromMilliseconds(1)); // another timer of the same pause
        Assert.Equal(1, meter.Lag.TotalSeconds);
        Assert.Equal([4, 8, 8], new[] { LagAfterPause(10), LagAfterPause(10), LagAfterPause(10) });
    }

    [Fact]
    public void The_stall_of_a_start_is_forgotten_within_seconds()
    {
        meter.StartedAt = now;
        Assert.Equal(1, LagAfterPause(0.9));

        for (var turn = 0; turn < 42; turn++) LagAfterPause(0);

        Assert.Equal(TimeSpan.Zero, meter.Lag);
    }

    [Fact]
    public void A_lag_is_forgotten_after_15_to_30_seconds()
    {
        LagAfterPause(1);
        var from = now;
        while (LagAfterPause(0) > 0 && now - from < TimeSpan.FromMinutes(1)) { }
        Assert.InRange((now - from).TotalSeconds, 15, 30.2);
    }
}
