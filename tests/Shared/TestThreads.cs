namespace Gossip;

/// <summary>Tests that only compute hold pool threads. The real nodes of other tests must not wait for the pool to grow.</summary>
static class TestThreads
{
    public static readonly int Min = Environment.ProcessorCount + 12;

    /// <summary>In code, because a minimum in the runtime's configuration would keep a node from raising it.</summary>
    public static void Reserve()
    {
        ThreadPool.GetMinThreads(out _, out var completionPorts);
        ThreadPool.SetMinThreads(Min, completionPorts);
    }
}
