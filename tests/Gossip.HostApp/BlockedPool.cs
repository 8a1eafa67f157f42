using Gossip.Node;

namespace Gossip.HostApp;

/// <summary>Code of every kind that reports its cancellation without the thread pool, and a way to block that pool for good.</summary>
static class BlockedPool
{
    public static void Declare(GossipOptions gossip)
    {
        gossip.AddSingleton("watched", (_, stop) => WatchAsync("singleton", stop));
        gossip.AddShards("exclusive", 1, (_, stop) => WatchAsync("shard", stop), set => set.Exclusive = true);
        gossip.AddSchedule("endless", TimeSpan.FromSeconds(1), (_, stop) => WatchAsync("schedule", stop));
        gossip.AddWorkload("replica", 1, (_, stop) => WatchAsync("workload", stop));
    }

    public static Task LeadAsync(IGossipLocks locks) => locks.RunAsLeaderAsync("leader", (_, stop) => WatchAsync("lock", stop));

    public static void Block()
    {
        ThreadPool.GetMinThreads(out var workers, out var ports);
        ThreadPool.SetMaxThreads(workers, ports);
        for (var i = 0; i < 1000; i++) ThreadPool.QueueUserWorkItem(_ => Thread.Sleep(Timeout.Infinite));
        Console.WriteLine("blocked");
    }

    /// <summary>The callback is on a linked token, and never returns. Neither may hold up another token.</summary>
    static async Task WatchAsync(string kind, CancellationToken stop)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(stop);
        linked.Token.Register(() =>
        {
            Console.WriteLine($"cancelled-{kind}");
            Thread.Sleep(Timeout.Infinite);
        });
        Console.WriteLine($"running-{kind}");
        await Task.Delay(Timeout.Infinite, CancellationToken.None);
    }
}
