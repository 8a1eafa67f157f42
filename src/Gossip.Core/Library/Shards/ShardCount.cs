using System.Globalization;

namespace Gossip.Core.Shards;

/// <summary>The count that a set's state was written under. A shard's state belongs to its index, so another count would hide it.</summary>
/// <param name="IsExact">If not, the state was stored without a count, and is only known to need at least this one.</param>
/// <param name="IsBinding">If not, the state was found empty, so that a deploy may bring another count.</param>
readonly record struct ShardCount(int Count, bool IsExact = true, bool IsBinding = true)
{
    const string AtLeast = ">=", Empty = " empty";

    public bool Allows(int count) => !IsBinding || (IsExact ? count == Count : count >= Count);

    /// <summary>Whether shards of this count may use the state without a further check.</summary>
    public bool Is(int count) => IsExact && count == Count;

    /// <returns>Null for a text that somebody has edited.</returns>
    public static ShardCount? Parse(string? text)
    {
        if (text is null) return null;
        var isExact = !text.StartsWith(AtLeast, StringComparison.Ordinal);
        var isBinding = !text.EndsWith(Empty, StringComparison.Ordinal);
        var digits = text[(isExact ? 0 : AtLeast.Length)..^(isBinding ? 0 : Empty.Length)];
        if (!int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var count)) return null;
        return count is > 0 and <= ShardLayout.MaxCount ? new ShardCount(count, isExact, isBinding) : null;
    }

    public override string ToString() => FormattableString.Invariant($"{(IsExact ? "" : AtLeast)}{Count}{(IsBinding ? "" : Empty)}");

    /// <summary>For people: why a host cannot use the declared count.</summary>
    public string Explain(string set, int declared) =>
        $"the state of {set} was written by {(IsExact ? "" : "at least ")}{Count} shards, and {declared} would hide it. "
        + "Declare the former count again. For another count, declare a set with a new name, and copy the state to it";
}
