using System.Buffers;
using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using Gossip.Core.Primitives;

namespace Gossip.Core.Kinds;

/// <summary>
/// The ordinals that a workload leaves out: those of the pods that scale-downs chose. Sorted, apart, inclusive ranges;
/// as JSON <c>[[3,3],[7,12]]</c>.
/// </summary>
sealed class OrdinalRanges
{
    /// <summary>Ranges a cell may hold: 100,000 ordinals, every second one left out.</summary>
    const int RangesMax = 50_000;

    public static readonly OrdinalRanges None = new([]);

    readonly ImmutableArray<(int From, int To)> ranges;

    OrdinalRanges(ImmutableArray<(int From, int To)> ranges) => this.ranges = ranges;

    public bool IsEmpty => ranges.IsEmpty;

    /// <summary>Of ordinals in rising order.</summary>
    public static OrdinalRanges Of(IEnumerable<int> ordinals)
    {
        var ranges = ImmutableArray.CreateBuilder<(int From, int To)>();
        foreach (var ordinal in ordinals)
            if (ranges.Count > 0 && ranges[^1].To >= ordinal - 1) ranges[^1] = (ranges[^1].From, Math.Max(ranges[^1].To, ordinal));
            else ranges.Add((ordinal, ordinal));
        return ranges.Count == 0 ? None : new OrdinalRanges(ranges.DrainToImmutable());
    }

    /// <summary>Every ordinal left out, rising.</summary>
    public IEnumerable<int> Ordinals()
    {
        foreach (var (from, to) in ranges)
            for (var ordinal = from; ordinal <= to; ordinal++)
                yield return ordinal;
    }

    /// <summary>How many ordinals.</summary>
    public int Count
    {
        get
        {
            var count = 0;
            foreach (var (from, to) in ranges) count += to - from + 1;
            return count;
        }
    }

    /// <summary>As Kubernetes writes the indexes of a Job: <c>0,3-5,7,8</c>.</summary>
    public override string ToString() => string.Join(',', ranges.Select(static range =>
        range.To == range.From ? string.Create(CultureInfo.InvariantCulture, $"{range.From}")
        : string.Create(CultureInfo.InvariantCulture, $"{range.From}{(range.To == range.From + 1 ? ',' : '-')}{range.To}")));

    /// <summary>What <see cref="ToString"/> writes; null for anything else.</summary>
    public static OrdinalRanges? TryParse(string text)
    {
        var ranges = ImmutableArray.CreateBuilder<(int From, int To)>();
        foreach (var part in text.Split(','))
        {
            var ends = part.Split('-');
            if (ends.Length > 2 || !TryReadOrdinal(ends[0], out var from) || !TryReadOrdinal(ends[^1], out var to)) return null;
            if (to < from || ranges.Count > 0 && from <= ranges[^1].To || ranges.Count == RangesMax) return null;
            ranges.Add((from, to));
        }
        return new OrdinalRanges(ranges.DrainToImmutable());
    }

    static bool TryReadOrdinal(string text, out int ordinal) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ordinal) && ordinal < WorkloadSpec.ReplicasMax;

    /// <summary>The so many smallest ordinals that are not left out, rising.</summary>
    public List<SlotKey> Smallest(int count)
    {
        var kept = new List<SlotKey>(count);
        int next = 0, range = 0;
        while (kept.Count < count)
        {
            if (range < ranges.Length && next >= ranges[range].From)
            {
                next = Math.Max(next, ranges[range].To + 1);
                range++;
            }
            else kept.Add(next++);
        }
        return kept;
    }

    public byte[] ToJson()
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer))
        {
            writer.WriteStartArray();
            foreach (var (from, to) in ranges)
            {
                writer.WriteStartArray();
                writer.WriteNumberValue(from);
                writer.WriteNumberValue(to);
                writer.WriteEndArray();
            }
            writer.WriteEndArray();
        }
        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>Anything that is not such ranges leaves nothing out: then the smallest ordinals count, everywhere alike.</summary>
    public static OrdinalRanges Read(ReadOnlyMemory<byte> json)
    {
        if (json.IsEmpty) return None;
        try
        {
            using var document = JsonDocument.Parse(json);
            if (document.RootElement.ValueKind != JsonValueKind.Array || document.RootElement.GetArrayLength() > RangesMax) return None;
            var ranges = ImmutableArray.CreateBuilder<(int From, int To)>();
            foreach (var pair in document.RootElement.EnumerateArray())
            {
                if (pair.ValueKind != JsonValueKind.Array || pair.GetArrayLength() != 2) return None;
                if (!pair[0].TryGetInt32(out var from) || !pair[1].TryGetInt32(out var to)) return None;
                var after = ranges.Count == 0 ? 0 : ranges[^1].To + 1;
                if (from < after || to < from || to > 1 << 30) return None;
                ranges.Add((from, to));
            }
            return new OrdinalRanges(ranges.DrainToImmutable());
        }
        catch (Exception broken) when (JsonTexts.IsBroken(broken))
        {
            return None;
        }
    }
}
