using System.Globalization;

namespace Gossip.Kubernetes.Cel.Values;

/// <summary>An instant in the years 1 to 9999.</summary>
/// <param name="Nanoseconds">Since the start of the year 1, in UTC.</param>
sealed record CelTimestamp(Int128 Nanoseconds) : ICelValue, IComparable
{
    const int Tick = 100;

    static readonly Int128 Epoch = (Int128)DateTime.UnixEpoch.Ticks * Tick, End = ((Int128)DateTime.MaxValue.Ticks + 1) * Tick;

    public CelType Type => CelType.Timestamp;

    public DateTime Utc => new((long)(Nanoseconds / Tick), DateTimeKind.Utc);

    public long UnixSeconds => new DateTimeOffset(Utc).ToUnixTimeSeconds();

    public static CelTimestamp OfUnix(long seconds) => Checked(Epoch + (Int128)seconds * CelDuration.Second);

    public static CelTimestamp Checked(Int128 nanoseconds) =>
        nanoseconds >= 0 && nanoseconds < End ? new(nanoseconds) : throw new CelException("timestamp overflow");

    /// <summary>Null if the text is not in the form of RFC 3339.</summary>
    public static CelTimestamp? Parse(string text)
    {
        const int Seconds = 19; // yyyy-MM-ddTHH:mm:ss
        text = text.ToUpperInvariant();
        var zone = text.Length - (text.EndsWith('Z') ? "Z" : "+00:00").Length;
        if (zone < Seconds) return null;
        var fraction = text[Seconds..zone];
        if (fraction.Length > 0 && (fraction is not ['.', _, ..] || !fraction.Skip(1).All(char.IsAsciiDigit))) return null;
        var whole = text[..Seconds] + text[zone..].Replace("Z", "+00:00", StringComparison.Ordinal);
        if (!DateTimeOffset.TryParseExact(whole, "yyyy-MM-dd'T'HH:mm:sszzz", CultureInfo.InvariantCulture, default, out var time))
            return null;
        return new((Int128)time.UtcTicks * Tick + int.Parse(fraction.TrimStart('.').PadRight(9, '0')[..9], CultureInfo.InvariantCulture));
    }

    public int CompareTo(object? other) => Nanoseconds.CompareTo(((CelTimestamp)other!).Nanoseconds);

    public override string ToString()
    {
        var fraction = $".{(long)(Nanoseconds % CelDuration.Second):D9}".TrimEnd('0').TrimEnd('.');
        return $"{Utc.ToString("s", CultureInfo.InvariantCulture)}{fraction}Z";
    }
}
