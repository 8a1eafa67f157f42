#if !RELEASE_0_4
using Gossip.Node;

namespace Gossip.HostApp;

/// <summary>Jobs that never end and ignore their token. Those whose numbers have the same tens share a key.</summary>
static class KeyedJobs
{
    const string Queue = "keyed";

    public static void Declare(GossipOptions gossip) => gossip.AddQueue<int>(Queue, (item, _, _) =>
    {
        Console.WriteLine($"began {item}");
        return Task.Delay(Timeout.Infinite, CancellationToken.None);
    });

    public static Task EnqueueAsync(IGossipQueues queues, int item) =>
        queues.EnqueueAsync(Queue, item, new EnqueueOptions { Key = $"{item / 10}" });
}
#endif
