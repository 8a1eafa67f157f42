using System.Globalization;
using Cronos;

namespace Gossip.Core.Schedules;

/// <summary>
/// A cron expression as Quartz reads it: second, minute, hour, day, month, weekday (1 is Sunday), and an optional year.
/// This class chooses the days, and Cronos the times of day, so daylight saving works as in the default dialect.
/// </summary>
sealed class QuartzCron
{
    sealed record Field(string Name, int Min, int Max, params string[] Names);

    static readonly Field Second = new("second", 0, 59), Minute = new("minute", 0, 59), Hour = new("hour", 0, 23);
    static readonly Field Day = new("day of the month", 1, 31), Year = new("year", 1970, 2299);
    static readonly Field Month = new("month", 1, 12, "JAN", "FEB", "MAR", "APR", "MAY", "JUN", "JUL", "AUG", "SEP", "OCT", "NOV", "DEC");
    static readonly Field Weekday = new("day of the week", 1, 7, "SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT");
    static readonly Field Week = new("number after #", 1, 5), Offset = new("offset from the last day", 0, 30);

    readonly TimeZoneInfo zone;
    readonly CronExpression times;
    readonly int[] months;
    readonly int[]? years;

    /// <summary>One must match. Empty for every day.</summary>
    readonly Func<DateTime, bool>[] days;

    /// <exception cref="FormatException">It is not valid.</exception>
    public QuartzCron(string[] written, TimeZoneInfo zone)
    {
        if (written.Length is not (6 or 7)) throw new FormatException("it must have six fields with the seconds first, or seven");
        var fields = Array.ConvertAll(written, field => field.ToUpperInvariant());
        this.zone = zone;
        times = CronExpression.Parse(
            $"{Times(fields[0], Second)} {Times(fields[1], Minute)} {Times(fields[2], Hour)} * * *", CronFormat.IncludeSeconds);
        days = [.. DayRules(fields[3]).Select(DayOfMonthRule), .. DayRules(fields[5]).Select(WeekdayRule)];
        months = Values(fields[4], Month);
        years = fields.Length == 7 && fields[6] != "*" ? Values(fields[6], Year) : null;
    }

    public DateTimeOffset? NextAfter(DateTimeOffset after)
    {
        while (after.Year <= Year.Max && times.GetNextOccurrence(after, zone) is { } next && FirstDayFrom(next.Date) is { } day)
        {
            if (day == next.Date) return next;

            // The offset may change at midnight, so the search goes on from the earliest time at which that day can begin.
            var offset = Math.Max(zone.GetUtcOffset(day.AddHours(-3)).Ticks, zone.GetUtcOffset(day.AddHours(3)).Ticks);
            var eve = new DateTimeOffset(day.Ticks - offset, TimeSpan.Zero).AddSeconds(-1);
            after = eve > next ? eve : next;
        }
        return null;
    }

    DateTime? FirstDayFrom(DateTime day)
    {
        while (day.Year <= (years?[^1] ?? Year.Max))
        {
            if (years?.Contains(day.Year) == false) day = new DateTime(day.Year + 1, 1, 1);
            else if (!months.Contains(day.Month)) day = day.AddDays(1 - day.Day).AddMonths(1);
            else if (days is [] || days.Any(matches => matches(day))) return day;
            else day = day.AddDays(1);
        }
        return null;
    }

    static string[] DayRules(string text) => text is "*" or "?" ? [] : text.Split(',');

    static Func<DateTime, bool> DayOfMonthRule(string text)
    {
        if (text is ['L', 'W', '-', .. var before])
        {
            var offset = Value(before, Offset);
            return day => day.Day == Math.Max(1, NearestWeekday(day, LastDay(day)) - offset);
        }
        if (text is [_, .., 'W'])
        {
            var target = SingleDay(text[..^1]);
            return day => day.Day == NearestWeekday(day, target(day));
        }
        if (text is ['L', ..])
        {
            var target = SingleDay(text);
            return day => day.Day == target(day);
        }
        var values = Values(text, Day);
        return day => values.Contains(day.Day);
    }

    /// <summary>The day that <c>15</c>, <c>L</c> or <c>L-3</c> means in the month of a date.</summary>
    static Func<DateTime, int> SingleDay(string text)
    {
        if (text == "L") return LastDay;
        var isFromEnd = text is ['L', '-', ..];
        var number = isFromEnd ? Value(text[2..], Offset) : Value(text, Day);
        return month => isFromEnd ? LastDay(month) - number : number;
    }

    /// <summary>It never leaves the month. Zero if the month has no such day.</summary>
    static int NearestWeekday(DateTime month, int day) => day < 1 || day > LastDay(month) ? 0
        : month.AddDays(day - month.Day).DayOfWeek switch
        {
            DayOfWeek.Saturday => day == 1 ? 3 : day - 1,
            DayOfWeek.Sunday => day == LastDay(month) ? day - 2 : day + 1,
            _ => day,
        };

    static int LastDay(DateTime month) => DateTime.DaysInMonth(month.Year, month.Month);

    static Func<DateTime, bool> WeekdayRule(string text)
    {
        if (text.Split('#') is [var name, var nth])
        {
            var weekday = Value(name, Weekday);
            var week = Value(nth, Week);
            return day => (int)day.DayOfWeek + 1 == weekday && (day.Day + 6) / 7 == week;
        }
        if (text is [_, .., 'L'])
        {
            var weekday = Value(text[..^1], Weekday);
            return day => (int)day.DayOfWeek + 1 == weekday && day.Day + 7 > LastDay(day);
        }
        var values = Values(text == "L" ? "SAT" : text, Weekday);
        return day => values.Contains((int)day.DayOfWeek + 1);
    }

    /// <summary>Ranges stay ranges, because Cronos runs only those in both passes of an hour that daylight saving repeats.</summary>
    static string Times(string text, Field field) =>
        string.Join(',', Values(text, field).Select(value => text.AsSpan().ContainsAny("*-/") ? $"{value}-{value}" : $"{value}"));

    static int[] Values(string text, Field field) =>
        [.. text.Split(',').SelectMany(range => Range(range, field)).Distinct().Order(Comparer<int>.Default)];

    static IEnumerable<int> Range(string text, Field field)
    {
        var parts = text.Split('/', 2);
        var ends = parts[0].Split('-', 2);
        var step = parts.Length == 2 ? Value(parts[1], new Field($"step of the {field.Name}", 0, field.Max)) : 0;
        var isAll = parts is ["*", ..] or ["", _];
        var first = isAll ? field.Min : Value(ends[0], field);
        var last = ends.Length == 2 ? Value(ends[1], field) : isAll || step > 0 ? field.Max : first;
        if (HasStepAfterName(text)) throw new FormatException($"Quartz does not read '{text}' as a step: list the values, or use numbers");
        if (last < first && field == Year) throw new FormatException($"the years '{text}' must ascend");

        // A range such as FRI-MON wraps around.
        var count = field.Max - field.Min + 1;
        for (var value = first; value <= (last < first ? last + count : last); value += Math.Max(1, step))
            yield return value > field.Max ? value - count : value;
    }

    /// <summary>Quartz ignores such a step, or counts weeks from whenever the trigger last fired.</summary>
    public static bool HasStepAfterName(string range) => range.Contains('/') && char.IsAsciiLetter(range[0]);

    static int Value(string text, Field field)
    {
        if (Array.IndexOf(field.Names, text) is >= 0 and var index) return index + 1;
        var isNumber = int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var value);
        return isNumber && value >= field.Min && value <= field.Max
            ? value
            : throw new FormatException($"the {field.Name} must be from {field.Min} to {field.Max}, not '{text}'");
    }
}
