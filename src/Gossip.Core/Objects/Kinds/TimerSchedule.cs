using System.Collections.Immutable;
using Gossip.Core.Primitives;

namespace Gossip.Core.Kinds;

/// <summary>
/// A CronJob's times where cron cannot express them. The annotation has entries with semicolons between them: a
/// <see cref="CalendarEvent"/>, or <c>+30s</c> for once after the CronJob's creation, or <c>+30s/15m</c> to repeat from then on.
/// </summary>
sealed record TimerSchedule(ImmutableArray<CalendarEvent> Events, ImmutableArray<(TimeSpan First, TimeSpan? Every)> Intervals)
{
    public const string Key = "gossip.dev/calendar";

    /// <summary>
    /// With the value <c>true</c>, intervals repeat from the end of the last run. It is not part of <see cref="Key"/>, because a node of
    /// 0.6.0 starts nothing for a calendar that it cannot read.
    /// </summary>
    public const string FromEndKey = "gossip.dev/repeat-from-end";

    public const int MaxEntries = 32;

    /// <summary>Where repetitions count from, in whole seconds; null for each interval's first time.</summary>
    public DateTimeOffset? IdleSince { get; init; }

    /// <summary>Null if the text is not valid.</summary>
    public static TimerSchedule? Parse(string text)
    {
        var entries = text.Split(';', StringSplitOptions.TrimEntries);
        if (entries.Length > MaxEntries) return null;
        var read = new TimerSchedule([], []);
        foreach (var entry in entries)
        {
            if (CalendarEvent.Parse(entry) is { } calendar) read = read with { Events = read.Events.Add(calendar) };
            else if (entry is ['+', .. var rest] && rest.Split('/') is { Length: <= 2 } parts
                && Seconds(parts[0]) is { } first && Seconds(parts[^1]) is { } last)
                read = read with { Intervals = read.Intervals.Add((first, parts.Length == 2 ? last : null)) };
            else return null;
        }
        return read;
    }

    /// <param name="created">Where intervals start, in whole seconds.</param>
    public DateTimeOffset? NextAfter(DateTimeOffset time, DateTimeOffset created) => Events.Select(calendar => calendar.NextAfter(time))
        .Concat(Intervals.Select(interval => NextOfInterval(time, created + interval.First, interval.Every))).Min();

    DateTimeOffset? NextOfInterval(DateTimeOffset time, DateTimeOffset first, TimeSpan? every)
    {
        if (IdleSince + every is not { } again) return NextAfter(time, first, every);
        var repeated = NextAfter(time, again, every);
        return time < first && first < repeated ? first : repeated;
    }

    static DateTimeOffset? NextAfter(DateTimeOffset time, DateTimeOffset first, TimeSpan? every) =>
        time < first ? first : every is { Ticks: var step } ? first.AddTicks(((time - first).Ticks / step + 1) * step) : null;

    static TimeSpan? Seconds(string text) =>
        Duration.TryRead(text, out var span) && span > TimeSpan.Zero && span.Ticks % TimeSpan.TicksPerSecond == 0 ? span : null;
}
