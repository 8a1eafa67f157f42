using System.Globalization;

namespace Gossip.Kubernetes.Cel.Values;

/// <summary>A duration with the range and the syntax of Go's.</summary>
sealed record CelDuration(long Nanoseconds) : ICelValue, IComparable
{
    public const long Second = 1_000_000_000;

    public CelType Type => CelType.Duration;

    /// <summary>Null if the text is not like <c>1h30m</c>, or out of range.</summary>
    /// <param name="hasDays">Also takes days and weeks, as a schema's format <c>duration</c> does.</param>
    public static CelDuration? Parse(ReadOnlySpan<char> text, bool hasDays = false)
    {
        var sign = text.StartsWith('-') ? -1 : 1;
        if (text is ['-' or '+', ..]) text = text[1..];
        if (text is "0") return new(0);
        var total = 0m;
        do
        {
            var digits = text.IndexOfAnyExcept("0123456789.");
            if (digits <= 0 || !decimal.TryParse(text[..digits], CultureInfo.InvariantCulture, out var amount)) return null;
            text = text[digits..];
            var letters = text.IndexOfAny("0123456789.") is >= 0 and var next ? next : text.Length;
            var unit = hasDays ? LongUnit(text[..letters].Trim()) : Unit(text[..letters]);
            if (unit == 0 || amount > (decimal)long.MaxValue / unit) return null;
            total += decimal.Truncate(amount * unit);
            text = text[letters..];
        }
        while (!text.IsEmpty);
        return total <= long.MaxValue ? new(sign * (long)total) : null;
    }

    public int CompareTo(object? other) => Nanoseconds.CompareTo(((CelDuration)other!).Nanoseconds);

    public override string ToString() => ((decimal)Nanoseconds / Second).ToString("0.#########'s'", CultureInfo.InvariantCulture);

    static long Unit(ReadOnlySpan<char> name) => name switch
    {
        "ns" => 1,
        "us" or "µs" or "μs" => 1_000,
        "ms" => 1_000_000,
        "s" => Second,
        "m" => 60 * Second,
        "h" => 3600 * Second,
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
