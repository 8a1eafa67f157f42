using System.Globalization;

namespace Gossip.Core.Tables.Instances;

/// <summary>The ways to write one GUID or integer. It parses as ASP.NET's route constraints do.</summary>
static class KeySpellings
{
    /// <summary>The digits of <see cref="ulong.MaxValue"/>.</summary>
    const int MaxPaddedDigits = 20;

    static readonly string[] GuidFormats = ["D", "N", "B", "P", "X"];

    /// <summary>Null for text, and for a key that is not of the format.</summary>
    public static string? Canonical(string key, KeyFormat format) => format switch
    {
        KeyFormat.Guid when Guid.TryParse(key, out var guid) => guid.ToString("D"),
        KeyFormat.Integer when long.TryParse(key, NumberStyles.Integer, CultureInfo.InvariantCulture, out var number) =>
            number.ToString(CultureInfo.InvariantCulture),
        _ => null,
    };

    /// <summary>None for plain text. There can be two, because 32 digits fit both formats.</summary>
    public static IEnumerable<string> Canonicals(string key)
    {
        if (Canonical(key, KeyFormat.Guid) is { } guid) yield return guid;
        if (Canonical(key, KeyFormat.Integer) is { } number) yield return number;
    }

    /// <summary>Those that differ from the key.</summary>
    public static IEnumerable<string> OtherCanonicals(string key) => Canonicals(key).Where(canonical => canonical != key);

    /// <summary>Whether no search through <see cref="Usual"/> would find it.</summary>
    public static bool IsUnusual(string key) => IsUnusual(key, KeyFormat.Guid) || IsUnusual(key, KeyFormat.Integer);

    /// <summary>What programs commonly print for the value, in a fixed order.</summary>
    public static IEnumerable<string> Usual(string canonical, KeyFormat format)
    {
        if (format == KeyFormat.Guid)
            return GuidFormats.Select(Guid.Parse(canonical).ToString).SelectMany(text => new[] { text, text.ToUpperInvariant() });

        var digits = canonical.TrimStart('-');
        var sign = canonical[..^digits.Length];
        var padded = Enumerable.Range(1, MaxPaddedDigits).Skip(digits.Length).Select(width => sign + digits.PadLeft(width, '0'));
        return sign.Length == 0 ? padded.Append($"+{digits}") : padded;
    }

    static bool IsUnusual(string key, KeyFormat format) =>
        Canonical(key, format) is { } canonical && canonical != key && !Usual(canonical, format).Contains(key);
}
