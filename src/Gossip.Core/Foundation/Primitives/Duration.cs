using System.Globalization;

namespace Gossip.Core.Primitives;

/// <summary>Durations as Go, Kubernetes and Docker write them: <c>0</c>, <c>500ms</c>, <c>1.5h</c>, <c>1h30m</c>.</summary>
static class Duration
{
    public const long NanosecondsPerSecond = 1_000_000_000;

    const string NumberCharacters = "0123456789.";

    /// <summary>Longer than any wait in a cluster, and short enough to keep the arithmetic of instants from overflowing.</summary>
    static readonly TimeSpan Year = TimeSpan.FromDays(365);

    /// <summary>False unless the text is a duration from zero to a year.</summary>
    public static bool TryRead(string text, out TimeSpan duration) => TryRead(text, Year, out duration);

    /// <summary>False unless the text is a duration from zero to the max.</summary>
    public static bool TryRead(string text, TimeSpan max, out TimeSpan duration)
    {
        var nanoseconds = Nanoseconds(text);
        var isInRange = nanoseconds >= 0 && nanoseconds / TimeSpan.NanosecondsPerTick <= max.Ticks;
        duration = isInRange ? new TimeSpan(nanoseconds!.Value / TimeSpan.NanosecondsPerTick) : TimeSpan.Zero;
        return isInRange;
    }

    /// <summary>Null if the text is no duration, or is beyond Go's range of about 292 years in each direction.</summary>
    /// <param name="hasDays">Also takes days, weeks and units in words, which Compose files and schemas may have.</param>
    public static long? Nanoseconds(ReadOnlySpan<char> text, bool hasDays = false)
    {
        var sign = text.StartsWith('-') ? -1 : 1;
        if (text is ['-' or '+', ..]) text = text[1..];
        if (text is "0") return 0;
        var total = 0m;
        do
        {
            var digits = text.IndexOfAnyExcept(NumberCharacters);
            if (digits <= 0 || !decimal.TryParse(text[..digits], CultureInfo.InvariantCulture, out var amount)) return null;
            text = text[digits..];
            var letters = text.IndexOfAny(NumberCharacters) is >= 0 and var next ? next : text.Length;
            var unit = hasDays ? LongUnit(text[..letters].Trim()) : Unit(text[..letters]);
            if (unit == 0 || amount > (decimal)long.MaxValue / unit) return null;
            total += decimal.Truncate(amount * unit);
            text = text[letters..];
        }
        while (!text.IsEmpty);
        return total <= long.MaxValue ? sign * (long)total : null;
    }

    static long Unit(ReadOnlySpan<char> name) => name switch
    {
        "ns" => 1,
        "us" or "µs" or "μs" => 1_000,
        "ms" => 1_000_000,
        "s" => NanosecondsPerSecond,
        "m" => 60 * NanosecondsPerSecond,
        "h" => 3600 * NanosecondsPerSecond,
        _ => 0,
    };

    static long LongUnit(ReadOnlySpan<char> name) => name switch
    {
        "sec" or "second" or "seconds" => Unit("s"),
        "min" or "minute" or "minutes" => Unit("m"),
        "hr" or "hour" or "hours" => Unit("h"),
        "d" or "day" or "days" => 24 * Unit("h"),
        "w" or "wk" or "week" or "weeks" => 7 * 24 * Unit("h"),
        _ => Unit(name),
    };
}
