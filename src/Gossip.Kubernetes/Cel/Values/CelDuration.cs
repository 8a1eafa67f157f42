using System.Globalization;
using Gossip.Core.Primitives;

namespace Gossip.Kubernetes.Cel.Values;

/// <summary>A duration with the range and the syntax of Go's.</summary>
sealed record CelDuration(long Nanoseconds) : ICelValue, IComparable
{
    public const long Second = Duration.NanosecondsPerSecond;

    public CelType Type => CelType.Duration;

    /// <summary>Null if the text is not like <c>1h30m</c>, or out of range.</summary>
    /// <param name="hasDays">Also takes days and weeks, as a schema's format <c>duration</c> does.</param>
    public static CelDuration? Parse(ReadOnlySpan<char> text, bool hasDays = false) =>
        Duration.Nanoseconds(text, hasDays) is { } nanoseconds ? new(nanoseconds) : null;

    public int CompareTo(object? other) => Nanoseconds.CompareTo(((CelDuration)other!).Nanoseconds);

    public override string ToString() => ((decimal)Nanoseconds / Second).ToString("0.#########'s'", CultureInfo.InvariantCulture);
}
