using System.Diagnostics;

namespace Gossip.Bench.Peers.Queues;

/// <summary>
/// One host's producers and handler, the same for every system. They keep the backlog between a level and <see cref="Slack"/> above it.
/// </summary>
/// <param name="args">The file of the <see cref="SharedCounts"/>, the level, an item's bytes, and then the system's own arguments.</param>
sealed class SteadyLoad(string[] args) : IDisposable
{
    /// <summary>Enough to fill every consumer's prefetch. Without a limit, producers would take the processors from the handlers.</summary>
    public const int Slack = 2_000;

    /// <summary>The items that a broker may send ahead to each host.</summary>
    public const int Prefetch = 300;

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    readonly SharedCounts counts = new(args[0]);
    readonly int itemBytes = int.Parse(args[2]);
    volatile bool isProducing;

    public int Level { get; } = int.Parse(args[1]);

    public string[] SystemArguments => args[3..];

    public async Task HandleAsync(string item)
    {
        if (item.Length != itemBytes) Environment.FailFast($"an item of {itemBytes} bytes arrived with {item.Length}");
        while (Level > 0 && counts.Open <= Level) await Task.Delay(PollInterval);
        counts.CountDone();
    }

    /// <summary>
    /// <c>start COUNT</c> starts producers, <c>stop</c> ends them, and <c>check</c> ends the host if one has failed. <c>time COUNT</c>
    /// enqueues items one after another, and lists the milliseconds that each took.
    /// </summary>
    /// <param name="enqueue">Returns when the system has acknowledged the item as durable.</param>
    public Task ServeAsync(Func<string, Task> enqueue)
    {
        Task[] producers = [];
        return HostProcess.ServeAsync(async command =>
        {
            switch (command)
            {
                case ["start", var count]:
                    isProducing = true;
                    producers = [.. Enumerable.Range(0, int.Parse(count)).Select(_ => Task.Run(ProduceAsync))];
                    return "";
                case ["stop"]:
                    isProducing = false;
                    await Task.WhenAll(producers);
                    return "";
                case ["time", var count]:
                    var samples = new double[int.Parse(count)];
                    for (var i = 0; i < samples.Length; i++) samples[i] = await EnqueueAsync();
                    return string.Join(' ', samples);
                default:
                    await Task.WhenAll(producers.Where(producer => producer.IsFaulted));
                    return "";
            }
        });

        async Task ProduceAsync()
        {
            while (isProducing)
                if (counts.Open < Level + Slack) await EnqueueAsync();
                else await Task.Delay(PollInterval);
        }

        async Task<double> EnqueueAsync()
        {
            var (item, started) = (Payload.Next(itemBytes), Stopwatch.GetTimestamp());
            await enqueue(item);
            counts.CountEnqueued();
            return Stopwatch.GetElapsedTime(started).TotalMilliseconds;
        }
    }

    public void Dispose() => counts.Dispose();
}
