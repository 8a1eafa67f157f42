using Gossip.Node;

namespace Gossip.HostApp;

/// <summary>Code of every kind that reports its cancellation without the thread pool, and a way to block that pool for good.</summary>
static class BlockedPool
{
    const int Kinds = 5;

    static readonly Lock Gate = new();
    static int running;
    static bool isBlocked;

    public static void Declare(GossipOptions gossip)
    {
        gossip.AddSingleton("watched", (_, stop) => WatchAsync("singleton", stop));
        gossip.AddShards("exclusive", 1, (_, stop) => WatchAsync("shard", stop), set => set.Exclusive = true);
        gossip.AddSchedule("endless", TimeSpan.FromSeconds(1), (_, stop) => WatchAsync("schedule", stop));
        gossip.AddWorkload("replica", 1, (_, stop) => WatchAsync("workload", stop));
    }

    public static Task LeadAsync(IGossipLocks locks) => locks.RunAsLeaderAsync("leader", (_, stop) => WatchAsync("lock", stop));

    /// <summary>Waits for a moment at which code of every kind runs.</summary>
    public static void Block()
    {
        SpinWait.SpinUntil(() =>
        {
            lock (Gate) return isBlocked = running == Kinds;
        });
        ThreadPool.GetMinThreads(out var workers, out var ports);
        ThreadPool.SetMaxThreads(workers, ports);
        for (var i = 0; i < 1000; i++) ThreadPool.QueueUserWorkItem(_ => Thread.Sleep(Timeout.Infinite));
        Console.WriteLine("blocked");
    }

    /// <summary>The callback is on a linked token, and never returns. Neither may hold up another token.</summary>
    static async Task WatchAsync(string kind, CancellationToken stop)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (Gate) running++;
        linked.Token.Register(() =>
        {
            lock (Gate)
            {
                // A busy machine can cost a lease before the test begins. The code must end then, so that it is started again.
                if (!isBlocked)
                {
                    running--;
                    ended.SetCanceled(stop);
                    return;
                }
            }
            Console.WriteLine($"cancelled-{kind}");
            Thread.Sleep(Timeout.Infinite);
        });
        Console.WriteLine($"running-{kind}");
        await ended.Task;
    }
}
