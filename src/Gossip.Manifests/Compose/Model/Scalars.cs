using System.Globalization;
using System.Text.RegularExpressions;
using Gossip.Core.Primitives;

namespace Gossip.Formats.Compose.Model;

/// <summary>Compose's spellings of flags, sizes, durations and port ranges. Each method gives null for a text that is none.</summary>
static partial class Scalars
{
    const decimal MaxNumber = 1L << 50, MaxSeconds = 365 * 24 * 3600;

    public static string Format(decimal number) => number.ToString("0.#########", CultureInfo.InvariantCulture);

    public static bool? Flag(string text) => text.ToLowerInvariant() switch
    {
        "true" or "yes" or "y" or "on" => true,
        "false" or "no" or "n" or "off" => false,
        _ => null,
    };

    public static int? Count(string text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var n) ? n : null;

    public static decimal? Number(string text) =>
        decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var n) && Math.Abs(n) <= MaxNumber ? n : null;

    /// <summary>Units are powers of 1,024 however they are spelled. -1 means unlimited.</summary>
    public static decimal? Bytes(string text)
    {
        if (text == "-1") return -1;
        if (SizeText().Match(text.ToLowerInvariant()) is not { Success: true } size) return null;
        var power = size.Groups[2].Success ? "kmgtp".IndexOf(size.Groups[2].Value, StringComparison.Ordinal) + 1 : 0;
        var unit = 1L << (10 * power);
        return Number(size.Groups[1].Value) is { } count && count <= MaxNumber / unit ? decimal.Floor(count * unit) : null;
    }

    public static decimal? Seconds(string text) =>
        (decimal?)Duration.Nanoseconds(text, hasDays: true) / Duration.NanosecondsPerSecond is >= 0 and <= MaxSeconds and var seconds
            ? seconds
            : null;

    public static int? Octal(string text) => text.Replace("0o", "", StringComparison.Ordinal) is { Length: > 0 and <= 5 } digits
        && digits.All(digit => digit is >= '0' and <= '7') ? Convert.ToInt32(digits, 8) : null;

    /// <summary><c>80</c> or <c>8000-8009</c>.</summary>
    public static (int First, int Count)? PortRange(string text) => text.Split('-') is { Length: 1 or 2 } ends
        && Count(ends[0]) is { } first && Count(ends[^1]) is { } last and <= ushort.MaxValue && first <= last
            ? (first, last - first + 1)
            : null;

    [GeneratedRegex(@"\A([0-9]+(?:\.[0-9]+)?) ?(?:([kmgtp])i?)?b?\z")]
    private static partial Regex SizeText();
}
