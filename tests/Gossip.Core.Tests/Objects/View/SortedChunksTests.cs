using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Core.Tests.View;

public sealed class SortedChunksTests
{
    sealed record Item(int Key, int Round);

    [Fact]
    public void Edits_and_differences_match_those_of_a_dictionary()
    {
        var random = new RandomStream(7);
        var (list, model) = (new SortedChunks<Item>((one, other) => one.Key.CompareTo(other.Key)), new SortedDictionary<int, Item>());
        for (var round = 0; round < 200; round++)
        {
            var (before, known) = (list, new Dictionary<int, Item>(model));
            Item[] Some() => [.. Enumerable.Range(0, random.Below(1 << random.Below(12))).Select(_ => new Item(random.Below(2000), round))];
            var (removed, added) = (Some(), Some());
            foreach (var item in removed) model.Remove(item.Key);
            foreach (var item in added) model[item.Key] = item;
            list = list.With(removed, added);

            Assert.True(model.Values.SequenceEqual(list) && model.Count == list.Count);
            Assert.Equal(model.Values.Where(item => item.Key / 300 == 2), list.Range(2, (item, key) => (item.Key / 300).CompareTo(key)));
            var differences = Enumerable.Range(0, 2000).Select(key => (known.GetValueOrDefault(key), model.GetValueOrDefault(key)));
            Assert.True(differences.Where(pair => pair.Item1 != pair.Item2).SequenceEqual(list.Since(before)));
        }
    }

    [Fact]
    public void One_edit_and_its_difference_compare_few_items()
    {
        var comparisons = 0;
        var empty = new SortedChunks<Item>((one, other) =>
        {
            comparisons++;
            return one.Key.CompareTo(other.Key);
        });
        var before = empty.With([], Enumerable.Range(0, 50_000).Select(key => new Item(2 * key, 0)));
        comparisons = 0;
        Assert.Equal(new Item(777, 1), Assert.Single(before.With([], [new Item(777, 1)]).Since(before)).After);
        Assert.InRange(comparisons, 1, 300);
    }
}
