namespace Gossip;

/// <summary>Measures what code allocates when it runs again and again.</summary>
static class Allocations
{
    /// <summary>The least bytes of three rounds. The runtime can allocate once on any thread, as when it compiles a method.</summary>
    public static long Of(int times, Action action)
    {
        var least = long.MaxValue;
        for (var round = 0; round < 3; round++)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            for (var i = 0; i < times; i++) action();
            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
        }
        return least;
    }
}
