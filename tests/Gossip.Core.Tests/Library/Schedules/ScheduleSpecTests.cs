using System.Globalization;
using Gossip.Core.Schedules;

namespace Gossip.Core.Tests.Schedules;

public class ScheduleSpecTests
{
    static long At(string time) => DateTimeOffset.Parse(time, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds();

    static ScheduleSpec Every(long interval, string rule) =>
        ScheduleSpec.Every("s", interval) with { Missed = Enum.Parse<MissedTickRule>(rule) };

    [Theory]
    [InlineData("0 3 * * *", "2030-01-01T03:00:00Z", "2030-01-02T03:00:00Z")]
    [InlineData("*/10 * * * * *", "2030-01-01T03:00:01Z", "2030-01-01T03:00:10Z")]
    [InlineData(" 0\t3  * * MON ", "2030-01-01T00:00:00Z", "2030-01-07T03:00:00Z")]
    [InlineData("@monthly", "2030-01-02T00:00:00Z", "2030-02-01T00:00:00Z")]
    public void Cron_has_five_fields_or_six(string cron, string after, string next) =>
        Assert.Equal(At(next), ScheduleSpec.Cron("s", cron, TimeZoneInfo.Utc).NextAfter(At(after)));

    [Fact]
    public void A_time_that_daylight_saving_skips_or_repeats_runs_once()
    {
        var (start, end) = (
            TimeZoneInfo.TransitionTime.CreateFloatingDateRule(new DateTime(1, 1, 1, 2, 0, 0), 3, 5, DayOfWeek.Sunday),
            TimeZoneInfo.TransitionTime.CreateFloatingDateRule(new DateTime(1, 1, 1, 3, 0, 0), 10, 5, DayOfWeek.Sunday));
        var rule = TimeZoneInfo.AdjustmentRule.CreateAdjustmentRule(new(2000, 1, 1), new(2100, 1, 1), TimeSpan.FromHours(1), start, end);
        var zone = TimeZoneInfo.CreateCustomTimeZone("z", TimeSpan.FromHours(1), "z", "z", "z", [rule]);
        var spec = ScheduleSpec.Cron("s", "30 2 * * *", zone);

        Assert.Equal(At("2030-03-31T03:00:00+02:00"), spec.NextAfter(At("2030-03-30T12:00:00Z")));
        Assert.Equal(At("2030-10-28T02:30:00+01:00"), spec.NextAfter(At("2030-10-27T02:30:00+02:00")));
    }

    [Theory]
    [InlineData("RunOnce", 59_000, 1_000)]
    [InlineData("Skip", 59_000, 1_000)]
    [InlineData("RunOnce", 31_536_000_500, 31_536_000_000)]
    [InlineData("RunAll", 31_536_000_500, 1_000)]
    public void A_tick_is_missed_once_it_is_a_minute_late(string rule, long now, long next) =>
        Assert.Equal(next, Every(1000, rule).NextTick(last: 0, now));

    [Theory]
    [InlineData("RunOnce", 7_200_000)]
    [InlineData("Skip", 10_800_000)]
    [InlineData("RunAll", 3_600_000)]
    public void After_a_downtime_the_rule_decides(string rule, long next) =>
        Assert.Equal(next, Every(3_600_000, rule).NextTick(last: 0, now: 7_500_000));

    [Theory]
    [InlineData("RunOnce", 10, 3_500, 3_000)]
    [InlineData("Skip", 10, 3_500, 4_000)]
    [InlineData("Skip", 10, 1_005, 2_000)]
    [InlineData("RunAll", 10, 3_500, 1_000)]
    [InlineData("Skip", 4_990, 5_010, 1_000)]
    public void Ticks_during_a_slow_run_are_missed_but_a_backlog_after_a_failover_is_not(string rule, long started, long ended, long next)
    {
        var spec = Every(1000, rule);

        Assert.Equal(next, spec.NextTick(spec.SettledAfterRun(last: 0, started, ended), ended));
    }

    [Fact]
    public void The_stored_state_keeps_its_format()
    {
        var stored = """
            {"spec":"every 1000 ms","settled":2000,"running":[],"triggers":[2500],"lastTrigger":2500,"lastRun":{"at":2000,
            "triggered":false,"attempt":2,"host":"a","token":7,"startedAt":2001,"endedAt":2002,"error":"failed"},"next":3000}
            """.ReplaceLineEndings("");

        Assert.Equal(stored, ScheduleJson.Read(stored)!.Write());
    }

    [Fact]
    public void The_largest_state_fits_a_register()
    {
        var now = At("2030-01-01T00:00:00Z");
        var state = new ScheduleState("every 1000 ms", now, [], [.. Enumerable.Repeat(now, ScheduleState.MaxTriggers)]);
        for (var tick = 0; tick < ScheduleState.MaxRunning + 20; tick++)
        {
            state = state.Start(new TickId(now + tick, IsTriggered: false), new string('h', 63), long.MaxValue, now);
            if (tick < 20) state = state.End(state.Running[0] with { EndedAt = now, Error = new('<', 512) }, Every(1000, "RunAll"))!;
        }

        Assert.InRange(System.Text.Json.JsonEncodedText.Encode(state.Write()).EncodedUtf8Bytes.Length, 0, 30_000);
    }

    [Theory]
    [InlineData("")]
    [InlineData("{}")]
    [InlineData("null")]
    [InlineData("""{"spec":"","lastTrigger":0,"settled":-1,"running":[],"triggers":[]}""")]
    [InlineData("""{"spec":"","lastTrigger":0,"settled":0,"running":[null],"triggers":[]}""")]
    public void A_state_that_was_edited_beyond_repair_counts_as_none(string text) => Assert.Null(ScheduleJson.Read(text));
}
