using System.Globalization;

namespace Gossip.Core.Kinds;

/// <summary>A calendar event of systemd.time(7), such as <c>Mon..Fri *-*-* 08:30 Europe/Berlin</c>, to the second.</summary>
sealed class CalendarEvent
{
    const int MinYear = 1970, MaxYear = 2199, MaxLength = 1_000, AllWeekdays = 0x7f;

    static readonly string[] WeekdayNames = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];

    CalendarField years = CalendarField.Any, months = CalendarField.Any, days = CalendarField.Any;
    CalendarField hours = CalendarField.Any, minutes = CalendarField.Any, seconds = CalendarField.Any;
    int weekdays = AllWeekdays; // bit 0 is Monday
    bool isFromEnd;

    CalendarEvent() { }

    /// <summary>UTC unless the text names another.</summary>
    public TimeZoneInfo Zone { get; private set; } = TimeZoneInfo.Utc;

    public bool NamesZone { get; private set; }

    /// <summary>Null if the text is not valid.</summary>
    public static CalendarEvent? Parse(string text)
    {
        var read = new CalendarEvent();
        List<string> words = [.. text.Split(' ', StringSplitOptions.RemoveEmptyEntries)];
        if (text.Length > MaxLength || words.Count == 0) return null;
        if (words.Count > 1 && FindZone(words[^1]) is { } zone)
        {
            read.Zone = zone;
            read.NamesZone = true;
            words.RemoveAt(words.Count - 1);
        }
        if (words is [['@', .. var epoch]])
        {
            if (!uint.TryParse(epoch, NumberStyles.None, CultureInfo.InvariantCulture, out var unix)) return null;
            return Parse(DateTimeOffset.FromUnixTimeSeconds(unix).ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture));
        }
        if (words is [var only] && Shorthand(only) is { } full) words = [.. full.Split(' ')];
        var next = 0;
        if (char.IsAsciiLetter(words[0][0]) && !read.TryReadWeekdays(words[next++])) return null;
        if (next < words.Count && !words[next].Contains(':', StringComparison.Ordinal) && !read.TryReadDate(words[next++])) return null;
        return read.TryReadTime(next < words.Count ? words[next++] : "0:0") && next == words.Count ? read : null;
    }

    /// <summary>A local time that daylight saving skips does not occur, and one that it repeats occurs the first time.</summary>
    public DateTimeOffset? NextAfter(DateTimeOffset time)
    {
        var local = TimeZoneInfo.ConvertTime(time, Zone).DateTime;
        var at = local.AddTicks(TimeSpan.TicksPerSecond - local.Ticks % TimeSpan.TicksPerSecond);
        while (at.Year <= MaxYear)
        {
            if (!years.Has(at.Year)) at = new DateTime(at.Year + 1, 1, 1);
            else if (!months.Has(at.Month)) at = new DateTime(at.Year, at.Month, 1).AddMonths(1);
            else if (!HasDay(at)) at = at.Date.AddDays(1);
            else if (!hours.Has(at.Hour)) at = at.Date.AddHours(at.Hour + 1);
            else if (!minutes.Has(at.Minute) || Zone.IsInvalidTime(at)) at = at.AddSeconds(60 - at.Second);
            else if (seconds.Has(at.Second) && FirstOccurrence(at) is var found && found > time) return found;
            else at = at.AddSeconds(1);
        }
        return null;
    }

    /// <summary>The five fields of a CronJob's schedule. Null if they cannot express this event.</summary>
    public string? ToCron()
    {
        if (!years.IsAny || isFromEnd || List(0, 59, seconds.Has) != "0") return null;
        // A calendar needs both days to match, and cron only one.
        if (weekdays != AllWeekdays && List(1, 31, days.Has) != "*") return null;
        return string.Join(' ', List(0, 59, minutes.Has), List(0, 23, hours.Has), List(1, 31, days.Has), List(1, 12, months.Has),
            List(0, 6, day => HasWeekday((DayOfWeek)day)));

        static string List(int min, int max, Func<int, bool> has) =>
            Enumerable.Range(min, max - min + 1) is var all && all.All(has) ? "*" : string.Join(',', all.Where(has));
    }

    DateTimeOffset FirstOccurrence(DateTime local) =>
        new(local, Zone.IsAmbiguousTime(local) ? Zone.GetAmbiguousTimeOffsets(local).Max() : Zone.GetUtcOffset(local));

    bool HasWeekday(DayOfWeek day) => (weekdays >> ((int)day + 6) % 7 & 1) == 1;

    bool HasDay(DateTime date) => HasWeekday(date.DayOfWeek)
        && (isFromEnd ? days.HasFromEnd(DateTime.DaysInMonth(date.Year, date.Month) - date.Day + 1) : days.Has(date.Day));

    static TimeZoneInfo? FindZone(string name) => name.Equals("UTC", StringComparison.OrdinalIgnoreCase) ? TimeZoneInfo.Utc
        : char.IsAsciiLetter(name[0]) && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '/' or '_' or '-' or '+')
            && TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone) ? zone
        : null;

    static string? Shorthand(string word) => word.ToLowerInvariant() switch
    {
        "minutely" => "*:*",
        "hourly" => "*:0",
        "daily" => "0:0",
        "weekly" => "Mon",
        "monthly" => "*-1",
        "quarterly" => "1/3-1",
        "semiannually" or "semi-annually" or "biannually" or "bi-annually" => "1/6-1",
        "yearly" or "annually" or "anually" => "1-1",
        _ => null,
    };

    bool TryReadWeekdays(string word)
    {
        weekdays = 0;
        foreach (var item in (word.EndsWith(',') ? word[..^1] : word).ToLowerInvariant().Split(','))
        {
            int[] ends = [.. item.Replace("..", "-", StringComparison.Ordinal).Split('-')
                .Select(name => Array.FindIndex(WeekdayNames, day => name == day || name == day[..3]))];
            if (ends.Length > 2 || ends[0] < 0 || ends[^1] < ends[0]) return false;
            for (var day = ends[0]; day <= ends[^1]; day++) weekdays |= 1 << day;
        }
        return true;
    }

    bool TryReadDate(string word)
    {
        var parts = word.Split('-', '~');
        if (parts.Length is not (2 or 3)) return false;
        var tilde = word.IndexOf('~', StringComparison.Ordinal);
        isFromEnd = tilde >= 0;
        if (isFromEnd && tilde != word.Length - parts[^1].Length - 1) return false;
        return TrySet(ref years, CalendarField.Parse(parts.Length == 3 ? parts[0] : "*", MinYear, MaxYear))
            && TrySet(ref months, CalendarField.Parse(parts[^2], 1, 12))
            && TrySet(ref days, CalendarField.Parse(parts[^1], 1, isFromEnd ? 28 : 31, isFromEnd));
    }

    bool TryReadTime(string word) => word.Split(':') is { Length: 2 or 3 } parts
        && TrySet(ref hours, CalendarField.Parse(parts[0], 0, 23))
        && TrySet(ref minutes, CalendarField.Parse(parts[1], 0, 59))
        && TrySet(ref seconds, CalendarField.Parse(parts.Length == 3 ? parts[2] : "0", 0, 59));

    static bool TrySet(ref CalendarField field, CalendarField? value)
    {
        field = value ?? field;
        return value is not null;
    }
}
