using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Core.Primitives;

namespace Gossip.Core.Kinds;

/// <param name="Indexes">Of these; null for any.</param>
/// <param name="Count">So many; null for all of them.</param>
readonly record struct SuccessRule(OrdinalRanges? Indexes, int? Count);

/// <summary>An indexed Job's <c>successPolicy</c>: it has succeeded once the indexes of any rule have.</summary>
readonly record struct SuccessPolicy(ImmutableArray<SuccessRule> Rules)
{
    public static SuccessPolicy Read(ReadOnlyMemory<byte> json) => new([.. JsonTexts.ItemsOf(json, "rules").Select(ReadRule)]);

    /// <summary>The number of the first rule that is fulfilled; null while none is.</summary>
    /// <param name="succeeded">Indexes that did well.</param>
    public int? Fulfilled(IReadOnlySet<int> succeeded)
    {
        for (var i = 0; i < Rules.Length; i++)
        {
            var (indexes, count) = Rules[i];
            var done = indexes is null ? succeeded.Count : indexes.Ordinals().Count(succeeded.Contains);
            if ((count ?? indexes?.Count) is { } needed && done >= needed) return i;
        }
        return null;
    }

    static SuccessRule ReadRule(JsonElement rule) => new(
        JsonTexts.Text(rule, "succeededIndexes") is { } text ? OrdinalRanges.TryParse(text) : null,
        JsonTexts.Member(rule, "succeededCount", JsonValueKind.Number) is { } count && count.TryGetInt32(out var number) ? number : null);
}
