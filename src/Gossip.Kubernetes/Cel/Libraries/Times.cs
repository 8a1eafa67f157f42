using System.Globalization;
using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Cel.Libraries;

/// <summary>Arithmetic with timestamps and durations, and their parts.</summary>
static class Times
{
    public static void AddTo(Functions table)
    {
        table.Add("_+_(duration,duration) duration", a => new CelDuration(checked(Length(a[0]) + Length(a[1]))));
        table.Add("_-_(duration,duration) duration", a => new CelDuration(checked(Length(a[0]) - Length(a[1]))));
        table.Add("_+_(timestamp,duration) timestamp", a => CelTimestamp.Checked(Instant(a[0]) + Length(a[1])));
        table.Add("_+_(duration,timestamp) timestamp", a => CelTimestamp.Checked(Instant(a[1]) + Length(a[0])));
        table.Add("_-_(timestamp,duration) timestamp", a => CelTimestamp.Checked(Instant(a[0]) - Length(a[1])));
        table.Add("_-_(timestamp,timestamp) duration", a => new CelDuration(checked((long)(Instant(a[0]) - Instant(a[1])))));
        table.Add("duration getHours() int", a => Length(a[0]) / (3600 * CelDuration.Second));
        table.Add("duration getMinutes() int", a => Length(a[0]) / (60 * CelDuration.Second));
        table.Add("duration getSeconds() int", a => Length(a[0]) / CelDuration.Second);
        table.Add("duration getMilliseconds() int", a => Length(a[0]) / 1_000_000);
        AddPart(table, "getFullYear", time => time.Year);
        AddPart(table, "getMonth", time => time.Month - 1);
        AddPart(table, "getDayOfYear", time => time.DayOfYear - 1);
        AddPart(table, "getDayOfMonth", time => time.Day - 1);
        AddPart(table, "getDate", time => time.Day);
        AddPart(table, "getDayOfWeek", time => (long)time.DayOfWeek);
        AddPart(table, "getHours", time => time.Hour);
        AddPart(table, "getMinutes", time => time.Minute);
        AddPart(table, "getSeconds", time => time.Second);
        AddPart(table, "getMilliseconds", time => time.Millisecond);
    }

    static long Length(object duration) => ((CelDuration)duration).Nanoseconds;

    static Int128 Instant(object timestamp) => ((CelTimestamp)timestamp).Nanoseconds;

    static void AddPart(Functions table, string name, Func<DateTime, long> part)
    {
        table.Add($"timestamp {name}() int", a => part(a.Get<CelTimestamp>(0).Utc));
        table.Add($"timestamp {name}(string) int", a =>
        {
            var offset = OffsetOf(a.Text(1), a.Get<CelTimestamp>(0).Utc);
            return part(CelTimestamp.Checked(Instant(a[0]) + (long)offset.TotalNanoseconds).Utc);
        });
    }

    static TimeSpan OffsetOf(string zone, DateTime utc)
    {
        if (TimeSpan.TryParseExact(zone.TrimStart('+', '-'), @"h\:mm", CultureInfo.InvariantCulture, out var offset))
            return zone.StartsWith('-') ? -offset : offset;
        var isName = zone.Length <= 64 && zone.All(c => char.IsAsciiLetterOrDigit(c) || c is '/' or '_' or '-' or '+');
        return isName && TimeZoneInfo.TryFindSystemTimeZoneById(zone, out var found)
            ? found.GetUtcOffset(utc)
            : throw new CelException($"unknown time zone {zone}");
    }
}
