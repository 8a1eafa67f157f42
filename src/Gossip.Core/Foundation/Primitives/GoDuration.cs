using System.Globalization;

namespace Gossip.Core.Primitives;

/// <summary>Durations as Go writes them: <c>90s</c>, <c>1h30m</c>, <c>1.5h</c>.</summary>
static class GoDuration
{
    /// <summary>About 292 years, as in Go.</summary>
    const decimal MaxSeconds = long.MaxValue / 1_000_000_000;

    /// <summary>Null if the text is not valid.</summary>
    public static decimal? Seconds(string text)
    {
        var rest = text.AsSpan(text is ['+' or '-', ..] ? 1 : 0);
        if (rest is "0") return 0;
        var total = 0m;
        do
        {
            var digits = rest.IndexOfAnyExcept("0123456789.");
            if (digits < 0
                || !decimal.TryParse(rest[..digits], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var count))
                return null;
            rest = rest[digits..];
            var letters = rest.IndexOfAny("0123456789.") is >= 0 and var next ? next : rest.Length;
            if (Unit(rest[..letters]) is not { } unit || count > (MaxSeconds - total) / unit) return null;
            total += count * unit;
            rest = rest[letters..];
        }
        while (!rest.IsEmpty);
        return text[0] == '-' ? -total : total;
    }

    static decimal? Unit(ReadOnlySpan<char> name) => name switch
    {
        "ns" => 1e-9m,
        "us" or "µs" or "μs" => 1e-6m,
        "ms" => 1e-3m,
        "s" => 1,
        "m" => 60,
        "h" => 3600,
        _ => null,
    };
}
