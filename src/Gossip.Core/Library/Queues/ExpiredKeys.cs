using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Queues;

/// <summary>The keys from <paramref name="First"/> to the sequence number <paramref name="Last"/> of the same owner.</summary>
readonly record struct KeyRange(Dot First, ulong Last) : IQueueElement<KeyRange>
{
    public static KeyRange[] Covering(IEnumerable<QueueEntry> entries) =>
        ExpiredKeys.Of(entries.Select(entry => new KeyRange(entry.Item.Key, entry.Item.Key.Seq))).Ranges;

    public void Write(ref MessagePackWriter writer)
    {
        writer.WriteArrayHeader(3);
        QueueCodec.WriteDot(ref writer, First);
        writer.Write(Last);
    }

    public static KeyRange Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 3, "queue.range");
        var range = new KeyRange(QueueCodec.ReadDot(ref reader), Codec.ReadUpTo(ref reader, long.MaxValue, "queue.range"));
        Codec.SkipRest(ref reader, fields - 3);
        return range.Last >= range.First.Seq ? range : throw Codec.Bad("queue.range", "ends before it starts");
    }
}

/// <summary>
/// The keys of finished items whose records have expired. A host that returns with an old copy of such an item must not run it again.
/// Keys are consecutive and items finish roughly in order, so a few ranges cover millions.
/// </summary>
sealed class ExpiredKeys
{
    /// <summary>Beyond this the shortest ranges are dropped. That can only cause a second run, never a loss.</summary>
    const int MaxRanges = 2048;

    /// <summary>Sorted, with gaps between them.</summary>
    public KeyRange[] Ranges { get; private set; } = [];

    /// <summary>Joins ranges in the same way for other uses. It may leave keys out, and never adds one.</summary>
    public static ExpiredKeys Of(IEnumerable<KeyRange> ranges)
    {
        var keys = new ExpiredKeys();
        keys.Add(ranges);
        return keys;
    }

    public bool Contains(Dot key)
    {
        int low = 0, high = Ranges.Length;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (Ranges[middle].First.CompareTo(key) <= 0) low = middle + 1;
            else high = middle;
        }
        return low > 0 && Ranges[low - 1].First.Writer == key.Writer && key.Seq <= Ranges[low - 1].Last;
    }

    /// <returns>Whether the set changed.</returns>
    public bool Add(IEnumerable<KeyRange> more)
    {
        List<KeyRange> joined = [];
        foreach (var range in Ranges.Concat(more).OrderBy(range => range.First))
        {
            if (joined is [.., var last] && last.First.Writer == range.First.Writer && range.First.Seq <= last.Last + 1)
                joined[^1] = last with { Last = Math.Max(last.Last, range.Last) };
            else joined.Add(range);
        }
        if (joined.Count > MaxRanges)
            joined = [.. joined.OrderByDescending(range => range.Last - range.First.Seq).Take(MaxRanges).OrderBy(range => range.First)];
        if (joined.SequenceEqual(Ranges)) return false;
        Ranges = [.. joined];
        return true;
    }

    public void Clear() => Ranges = [];
}
