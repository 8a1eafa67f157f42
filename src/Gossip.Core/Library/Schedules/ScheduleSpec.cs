using System.Globalization;

namespace Gossip.Core.Schedules;

enum MissedTickRule : byte { RunOnce, Skip, RunAll }

/// <summary>A schedule as a host declares it. Times are Unix milliseconds.</summary>
/// <param name="Text">Equal for equal times.</param>
/// <param name="NextAfter">The first tick after a time; null if there is none.</param>
sealed record ScheduleSpec(string Name, string Text, Func<long, long?> NextAfter)
{
    /// <summary>A failover takes less, so it costs no tick.</summary>
    public const long MissedAfter = 60_000;

    public bool AllowsOverlap { get; init; }
    public MissedTickRule Missed { get; init; }
    public bool NeedsMajority { get; init; } = true;

    /// <summary>Ticks are multiples of the interval since 1970, so that all hosts agree on them.</summary>
    public static ScheduleSpec Every(string name, long interval) => new(
        name, string.Create(CultureInfo.InvariantCulture, $"every {interval} ms"), after => ((after / interval) + 1) * interval);

    /// <exception cref="FormatException">It is no cron expression.</exception>
    public static ScheduleSpec Cron(string name, string text, TimeZoneInfo zone, CronSyntax syntax = default)
    {
        var fields = CronParser.Split(text);
        var next = CronParser.Parse(fields, zone, syntax);
        var dialect = syntax is CronSyntax.Unspecified or CronSyntax.Hangfire ? "" : $" ({syntax})";

        // The search for a day that never comes is long, so it is made once.
        var occurs = next(DateTimeOffset.UnixEpoch) is not null;
        return new ScheduleSpec(
            name, $"{string.Join(' ', fields)}{dialect} in {zone.Id}",
            after => occurs ? next(DateTimeOffset.FromUnixTimeMilliseconds(after))?.ToUnixTimeMilliseconds() : null);
    }

    /// <summary>The tick to run after <paramref name="last"/>. It may lie in the future.</summary>
    public long? NextTick(long last, long now)
    {
        var first = NextAfter(last);
        if (first is null || first > now - MissedAfter || Missed == MissedTickRule.RunAll) return first;
        var latest = Latest(first.Value, now);
        return Missed == MissedTickRule.RunOnce || latest > now - MissedAfter ? latest : NextAfter(latest);
    }

    /// <summary>
    /// The time up to which ticks are settled once a run has ended. Ticks that came due during a run that is slower than its schedule
    /// are missed, or the schedule would fall behind for ever.
    /// </summary>
    public long SettledAfterRun(long last, long started, long ended)
    {
        if (AllowsOverlap || Missed == MissedTickRule.RunAll || NextAfter(last) is not { } first || first > ended) return last;
        if (first <= started && NextAfter(first) - first > ended - started) return last; // It is catching up.
        var latest = Latest(first, ended);
        return Missed == MissedTickRule.Skip ? latest : latest - 1;
    }

    /// <summary>Searches backwards in growing steps, so a year of seconds is not counted.</summary>
    long Latest(long tick, long until)
    {
        for (var step = 1000L; until - step > tick; step *= 4)
            if (NextAfter(until - step) is { } recent && recent <= until) tick = recent;
        while (NextAfter(tick) is { } next && next <= until) tick = next;
        return tick;
    }
}
