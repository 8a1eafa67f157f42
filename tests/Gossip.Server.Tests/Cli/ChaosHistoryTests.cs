using Gossip.Cli.Chaos;

namespace Gossip.Cli.Tests;

/// <summary>Each history is a list of events: kind, host, key, value and time.</summary>
public sealed class ChaosHistoryTests
{
    [Theory]
    [InlineData("Lock a singleton 1 0, Lock a singleton 1 500, Lock b singleton 2 400", "a and b had lock singleton at once")]
    [InlineData("ExclusiveShard b 3 2 400, ExclusiveShard a 3 1 0, ExclusiveShard a 3 1 500", "exclusive shard 3 at once")]
    [InlineData("Lock a contended 2 0, Lock b contended 1 100", "with token 1, after a with 2")]
    [InlineData("Lock a contended 1 0, Lock b contended 1 100", "with token 1, after a with 1")]
    [InlineData("Lock b singleton 2 0, Resumed a - 0 100, Lock a singleton 1 1200", "with token 1")]
    [InlineData("Tick a 1 1000 1000, Tick a 1 4000 4000", "2 ticks before 4000 never ran")]
    [InlineData("Tick a 1 1000 1000, Tick b 1 1000 1100", "ran twice")]
    [InlineData("Tick a 1 5000 1000", "4000 ms early")]
    [InlineData("Accepted a x 0 0, Done b y 0 10", "x was accepted and never ran")]
    [InlineData("Accepted a x 5000 0, Done b x 0 10", "4990 ms early")]
    public void A_broken_promise_is_named_and_fails_the_run(string events, string violation)
    {
        var report = Report(events);

        Assert.Contains(violation, Assert.Single(report.Library.SelectMany(feature => feature.Violations)), StringComparison.Ordinal);
        Assert.False(report.Held);
    }

    [Theory]
    [InlineData("Lock b contended 2 100, Lock a contended 1 0, Lock a contended 1 100", 0, 0)]
    [InlineData("Lock a singleton 1 0, Lock b singleton 2 15000, Resumed a - 0 16000, Lock a singleton 1 16010", 1, 1)]
    [InlineData("Lock a singleton 1 0, Lock a singleton 1 5000", 0, 1)]
    [InlineData("Shard a 0 0 0, Shard b 0 400 400, Shard a 0 0 500", 1, 0)]
    [InlineData("Tick a 1 1000 1000, Tick b 2 1000 9000, Tick b 1 2000 9100", 1, 1)]
    [InlineData("Done b x 0 3000, Accepted a x 0 3001, Done c x 0 4000", 1, 1)]
    [InlineData("Accepted a after-the-end 0 99000", 0, 0)]
    public void What_a_fault_may_cause_is_counted(string events, int doubled, int late)
    {
        var report = Report(events);

        Assert.Equal(doubled, report.Library.Sum(feature => feature.Doubled));
        Assert.Equal(late, report.Library.Sum(feature => feature.Late));
        Assert.True(report.Held);
    }

    [Theory]
    [InlineData("Lock b singleton 2 8000, Resumed a - 100 16000, Lock a singleton 1 16500", true, "15.900 s, and used its token for 0.500")]
    [InlineData("Lock b singleton 2 8000, Resumed a - 100 16000, Lock a singleton 1 24000", false, "used its token for 8.000 s")]
    [InlineData("Lock b singleton 2 1000, Resumed a - 100 3000, Lock a singleton 1 3010", false, "only 0.900 s into a pause")]
    [InlineData("Lock b singleton 1 8000, Resumed a - 100 16000, Lock a singleton 1 16010", false, "granted twice")]
    [InlineData("Lock b singleton 2 8000, Resumed c - 100 16000, Lock a singleton 1 16010", false, "a was not paused")]
    [InlineData("Lock b singleton 2 8000, Resumed a - 100 4000, Lock a singleton 1 8010", false, "a was not paused")]
    [InlineData("Lock b singleton 2 8000, Resumed a - 9000 16000, Lock a singleton 1 16010", false, "a was not paused")]
    [InlineData("Lock b singleton 3 8000, Resumed a - 100 16000, Lock a singleton 2 17500", false, "first used after the pause")]
    public void A_paused_holder_is_told_from_a_broken_lock(string events, bool isPausedHolder, string cause)
    {
        var report = Report($"Lock a singleton 1 0, {events}");

        var overlap = Assert.Single(report.Library.SelectMany(feature => feature.Overlaps));
        Assert.Contains(cause, overlap.What, StringComparison.Ordinal);
        Assert.Equal(isPausedHolder, overlap.IsPausedHolder);
        Assert.Equal(isPausedHolder, report.Held);
    }

    [Fact]
    public void A_paused_holder_that_goes_on_for_over_a_second_fails_the_run()
    {
        var report = Report("Lock a singleton 1 0, Lock b singleton 2 8000, Resumed a - 100 16000, Lock a singleton 1 17500");

        Assert.True(Assert.Single(report.Library.SelectMany(feature => feature.Overlaps)).IsPausedHolder);
        Assert.False(report.Held);
    }

    [Fact]
    public void An_overlap_has_the_events_around_it()
    {
        var history = History("Lock a singleton 1 0, Lock b singleton 2 2000, Lock a singleton 1 2500, Slow a - 100 2600");
        history.Log(1000, host: null, "the network splits");
        history.Log(50_000, "a", "much later");

        Assert.Equal(
            [
                "-2.000 s a: first use of token 1", "-1.000 s fault: the network splits", "0.000 s b: first use of token 2",
                "0.500 s a: last use of token 1", "0.600 s a: no response for 2500 ms",
            ],
            Assert.Single(history.Check(until: 60_000)[0].Overlaps).Events);
    }

    [Fact]
    public void Progress_needs_every_feature_and_one_host_for_each_shard()
    {
        var shards = Enumerable.Range(0, ChaosApp.Shards).Select(shard => $"Shard a {shard} 1 100, ExclusiveShard a {shard} 1 100");
        var all = "Lock a singleton 1 100, Lock a contended 1 100, Tick a 1 100 100, Accepted a x 0 100, Done a x 0 100, "
            + string.Join(", ", shards);

        Assert.Empty(History(all).Stalled(since: 50, now: 200));
        Assert.Equal(4 + (2 * ChaosApp.Shards), History(all).Stalled(since: 150, now: 200).Count);
        Assert.Equal(["shard 2 is on 2 hosts"], History($"{all}, Shard b 2 1 100").Stalled(since: 50, now: 200));
    }

    [Fact]
    public void A_line_that_was_cut_off_is_no_event()
    {
        var one = new ChaosEvent(ChaosEventKind.Done, "a", "x", 0, 12345);

        Assert.Equal(one, ChaosEvent.Parse(one.ToString()));
        Assert.Null(ChaosEvent.Parse(one.ToString()[..^4]));
    }

    static ChaosReport Report(string events) =>
        new(1, 60, [], new ChaosCopies(1, 1, 1, 0, 0, []), new ChaosWrites(0, 0, []), History(events).Check(until: 60_000));

    static ChaosHistory History(string events)
    {
        var history = new ChaosHistory();
        foreach (var one in events.Split(", ")) history.Add(ChaosEvent.Parse($"event {one} .")!);
        return history;
    }
}
