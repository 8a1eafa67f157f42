using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tests.Replication;

public class CellTests
{
    [Fact]
    public void Cells_are_ordered_by_generation_then_clock_then_dot()
    {
        static Cell Of(uint generation, ulong stamp, ulong writer) =>
            new("x", new Dot(new WriterId(writer), 1), generation, new Stamp(stamp), default);
        Cell[] rising = [Of(1, 1, 8), Of(1, 1, 9), Of(1, 2, 7), Of(2, 1, 6)];
        for (var i = 0; i < rising.Length; i++)
            for (var j = 0; j < rising.Length; j++)
                Assert.Equal(i > j, rising[i].Overrides(rising[j]));
    }
}
