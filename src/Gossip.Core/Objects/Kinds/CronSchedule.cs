using System.Globalization;
using Gossip.Core.Primitives;

namespace Gossip.Core.Kinds;

/// <summary>The five fields of a CronJob's schedule, read as Kubernetes reads them (robfig/cron's standard format).</summary>
/// <param name="Minutes">A bit for each value, as in the other fields.</param>
sealed record CronSchedule(ulong Minutes, ulong Hours, ulong Days, ulong Months, ulong Weekdays)
{
    /// <summary>Set in a field that has <c>*</c> or <c>?</c> without a step.</summary>
    const ulong Star = 1UL << 63;

    const int YearsAhead = 5;

    static readonly string[] MonthNames = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
    static readonly string[] WeekdayNames = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];

    /// <summary>Null if the text is neither five valid fields nor a name such as <c>@daily</c>.</summary>
    public static CronSchedule? Parse(string text) =>
        Expand(text).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries) is [var minute, var hour, var day, var month, var weekday]
        && Field(minute, 0, 59, []) is { } minutes && Field(hour, 0, 23, []) is { } hours && Field(day, 1, 31, []) is { } days
        && Field(month, 1, 12, MonthNames) is { } months && Field(weekday, 0, 6, WeekdayNames) is { } weekdays
            ? new CronSchedule(minutes, hours, days, months, weekdays)
            : null;

    /// <summary>The interval of <c>@every 1h30m</c>, in whole seconds and at least one. Null for any other text.</summary>
    public static TimeSpan? ParseInterval(string text) =>
        text.StartsWith("@every ", StringComparison.Ordinal) && Duration.Nanoseconds(text.AsSpan("@every ".Length)) is { } nanoseconds
            ? TimeSpan.FromSeconds(Math.Max(1, nanoseconds / Duration.NanosecondsPerSecond))
            : null;

    /// <summary>A local time that daylight saving skips does not occur, and one that it repeats occurs twice.</summary>
    /// <returns>Null if there is none within five years, as for 30 February.</returns>
    public DateTimeOffset? NextAfter(DateTimeOffset time, TimeZoneInfo zone)
    {
        var at = DateTimeOffset.FromUnixTimeSeconds(time.ToUnixTimeSeconds() / 60 * 60 + 60);
        for (var end = at.AddYears(YearsAhead); at < end;)
        {
            var local = TimeZoneInfo.ConvertTime(at, zone);
            // The clock may be put forward today, so a jump stops three hours before midnight.
            if (!Has(Months, local.Month) || !HasDay(local)) at = at.AddMinutes(60 * Math.Max(1, 21 - local.Hour) - local.Minute);
            else if (!Has(Hours, local.Hour)) at = at.AddMinutes(30 - local.Minute % 30);
            else if (!Has(Minutes, local.Minute)) at = at.AddMinutes(1);
            else return at;
        }
        return null;
    }

    /// <summary>If both day fields are restricted, either one is enough.</summary>
    bool HasDay(DateTimeOffset local)
    {
        var (day, weekday) = (Has(Days, local.Day), Has(Weekdays, (int)local.DayOfWeek));
        return ((Days | Weekdays) & Star) == 0 ? day || weekday : day && weekday;
    }

    static bool Has(ulong field, int value) => (field >> value & 1) == 1;

    static string Expand(string text) => text switch
    {
        "@yearly" or "@annually" => "0 0 1 1 *",
        "@monthly" => "0 0 1 * *",
        "@weekly" => "0 0 * * 0",
        "@daily" or "@midnight" => "0 0 * * *",
        "@hourly" => "0 * * * *",
        _ => text,
    };

    static ulong? Field(string text, int min, int max, string[] names) => text.Split(',', StringSplitOptions.RemoveEmptyEntries)
        .Aggregate((ulong?)0, (bits, range) => bits | Range(range, min, max, names));

    static ulong? Range(string text, int min, int max, string[] names)
    {
        var parts = text.Split('/');
        var ends = parts[0].Split('-');
        if (parts.Length > 2 || ends.Length > 2 || (parts.Length == 2 ? Number(parts[1]) : 1) is not (> 0 and var step)) return null;
        var isStar = ends[0] is "*" or "?";
        var first = isStar ? min : Value(ends[0]);
        var last = isStar || ends.Length == 1 && parts.Length == 2 ? max : Value(ends[^1]);
        if (!(min <= first && first <= last && last <= max)) return null;
        var bits = isStar && step == 1 ? Star : 0;
        for (long value = first.Value; value <= last; value += step) bits |= 1UL << (int)value;
        return bits;

        int? Value(string word) => Array.IndexOf(names, word.ToLowerInvariant()) is >= 0 and var index ? min + index : Number(word);
    }

    static int? Number(string text) =>
        int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : null;
}
