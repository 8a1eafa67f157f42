using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Core.Tests.View;

public sealed class DerivedTests
{
    [Fact]
    public void Concurrent_readers_of_any_versions_get_what_a_full_computation_gives()
    {
        var even = ObjectIndex.Subset(one => one.Version % 2 == 0);
        var sums = new DerivedSums<ObjectView>(one => [new("", one.Name.Namespace, "", (Int128)one.Version * long.MaxValue)]);
        var random = new Random(1);
        List<ObjectIndex> versions = [ObjectIndex.Empty];
        ObjectView[] Some() => [.. Enumerable.Range(0, random.Next(40)).Select(_ => Item(random.Next(600), random.Next(1, 9)))];
        for (var step = 0; step < 400; step++)
        {
            // Dry runs branch off from a view.
            versions.Add(versions[step % 50 == 0 ? step / 2 : step].With(Some(), Some()));
            if (step % 7 == 0) Verify(versions[^1]);
        }
        Parallel.ForEach(random.GetItems(versions.ToArray(), 1000), new ParallelOptions { MaxDegreeOfParallelism = 4 }, Verify);

        void Verify(ObjectIndex index)
        {
            Assert.True(index.All.Where(one => one.Version % 2 == 0).SequenceEqual(index.Get(even)));
            Assert.Equal(
                index.All.GroupBy(one => one.Name.Namespace).Select(some => some.Sum(one => (long)one.Version) * (Int128)long.MaxValue),
                index.Get(sums).In("").Select(total => total.Value));
            Assert.Equal(
                index.OfKind("Item", "1").Count(), index.All.CountIn("1", (one, key) => string.CompareOrdinal(one.Name.Namespace, key)));
        }
    }

    [Fact]
    public void A_reader_pays_for_what_changed_unless_that_is_more_than_there_is()
    {
        var reads = 0;
        var all = ObjectIndex.Subset(_ => ++reads > 0);
        var first = ObjectIndex.Of([.. Enumerable.Range(0, 1000).Select(number => Item(number, 1))]);
        var second = first.With([], [Item(5, 2)]);
        var third = second.With([Item(6, 1)], []);
        Assert.Equal([1000, 3, 1, 0, 0], new[] { first, third, second, first, third }.Select(CostOf).ToArray());
        Assert.Equal(10, CostOf(third.With([.. third.All.Skip(10)], [])));

        int CostOf(ObjectIndex index)
        {
            reads = 0;
            index.Get(all);
            return reads;
        }
    }

    static ObjectView Item(int number, int version) =>
        new(new Uid(1, (ulong)number), new("Item", $"{number % 3}", $"{number}"), "v1", default, 1, (ulong)version, null, false, []);
}
