using Gossip.Core.Primitives;
using Gossip.Core.Queues;

namespace Gossip.Core.Tests.Queues;

public sealed class KeySetTests
{
    [Fact]
    public void A_range_spans_words_up_to_its_maximum_length()
    {
        var keys = new KeySet();
        foreach (var seq in Enumerable.Range(60, 200).Append(300)) keys.Add(new Dot(new WriterId(1), (ulong)seq));

        Assert.Equal([(60UL, 259UL), (300UL, 300UL)], keys.Ranges().Select(range => (range.First.Seq, range.Last)));
        Assert.Equal([(60UL, 159UL), (160UL, 259UL), (300UL, 300UL)], keys.Ranges(100).Select(range => (range.First.Seq, range.Last)));
    }

    [Fact]
    public void It_agrees_with_a_sorted_set()
    {
        var random = new RandomStream(1);
        var (keys, expected) = (new KeySet(), new SortedSet<Dot>());
        for (var step = 0; step < 3000; step++)
        {
            var key = new Dot(new WriterId(1 + (ulong)random.Below(3)), (ulong)random.Below(200));
            if (random.Chance(step % 1000 < 500 ? 0.9 : 0.1)) Assert.Equal(expected.Add(key), keys.Add(key));
            else Assert.Equal(expected.Remove(key), keys.Remove(key));
            if (step % 50 != 0) continue;
            Assert.Equal(expected.Count, keys.Count);
            Assert.Equal(expected.Where(later => later.CompareTo(key) > 0), keys.After(key));
            Assert.Equal(expected, keys.Ranges(maxLength: 7).SelectMany(range =>
                Enumerable.Range(0, (int)(range.Last - range.First.Seq) + 1)
                    .Select(at => range.First with { Seq = range.First.Seq + (ulong)at })));
        }
    }
}
