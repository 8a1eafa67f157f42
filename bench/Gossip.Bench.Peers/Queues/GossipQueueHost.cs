using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Bench.Peers.Queues;

/// <summary>A Gossip host that enqueues and runs items. <see cref="QueueBench"/> describes the commands.</summary>
static class GossipQueueHost
{
    public static async Task RunAsync(string[] args)
    {
        using var host = await GossipHosts.StartAsync(args, gossip => gossip.AddQueue<BenchItem>("bench", (item, _, _) =>
        {
            QueueLoad.Handle(item);
            return Task.CompletedTask;
        }, queue => queue.Concurrency = QueueLoad.Workers));
        var queues = host.Services.GetRequiredService<IGossipQueues>();
        var open = 0;
        await HostProcess.ServeAsync(async command =>
        {
            switch (command)
            {
                case ["one"]:
                    await EnqueueAsync();
                    return "";
                case ["flood", var milliseconds]:
                    var (clock, duration, count) = (Stopwatch.StartNew(), int.Parse(milliseconds), 0);
                    await Task.WhenAll(Enumerable.Range(0, QueueLoad.Producers).Select(async _ =>
                    {
                        for (; clock.ElapsedMilliseconds < duration; Interlocked.Increment(ref count)) await EnqueueAsync();
                    }));
                    return $"{count}";
                case ["open"]:
                    return $"{Volatile.Read(ref open)}";
                case ["warmed"]:
                    return "";
                default:
                    return QueueLoad.TakeDelays();
            }
        });

        async Task EnqueueAsync()
        {
            var item = await queues.EnqueueAsync("bench", BenchItem.Now());
            Interlocked.Increment(ref open);
            _ = CountDoneAsync(item.WaitAsync());
        }

        async Task CountDoneAsync(Task done)
        {
            await done;
            Interlocked.Decrement(ref open);
        }
    }
}
