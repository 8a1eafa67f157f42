using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Bench.Peers.Queues;

/// <summary>Runs the same load on Gossip, RabbitMQ and NATS JetStream. Each acknowledges an item once two of three disks have it.</summary>
static class ReplicatedQueueBench
{
    public const string GossipHost = "gossip-steady";

    public static Task<Row[]> ThroughputAsync(BenchRun run) =>
        CompareAsync(run, "Replicated queue: items a second, enqueue to done", "/s", cluster => cluster.RateAsync());

    public static Task<Row[]> LatencyAsync(BenchRun run) =>
        CompareAsync(run, "Replicated queue: one producer's acknowledgement, p50", "ms", async cluster =>
        {
            await cluster.TimeEnqueuesAsync(run.Options.WarmUp);
            var samples = await cluster.TimeEnqueuesAsync(run.Options.Duration);
            Console.Error.WriteLine($"{samples.Count:N0} enqueues, p99 {Row.Number(Row.Percentile(samples, 99))} ms");
            return Row.Percentile(samples, 50);
        });

    public static async Task RunGossipHostAsync(string[] args, Func<EnqueueOptions> options)
    {
        using var load = new SteadyLoad(args);
        using var host = await GossipHosts.StartAsync(load.SystemArguments, gossip =>
            gossip.AddQueue<string>("bench", (item, _, _) => load.HandleAsync(item), queue =>
                (queue.Concurrency, queue.MaxBacklog) = (QueueLoad.Workers, Math.Max(queue.MaxBacklog, 2 * load.Level))));
        var queues = host.Services.GetRequiredService<IGossipQueues>();
        await load.ServeAsync(item => queues.EnqueueAsync("bench", item, options()));
    }

    static async Task<Row[]> CompareAsync(BenchRun run, string what, string unit, Func<SteadyCluster, Task<double>> measure)
    {
        var (rabbit, nats) = (new RabbitCluster(), new NatsCluster());
        var ours = await MeasureAsync(GossipHost, GossipHosts.Arguments(run));
        Result onRabbit = new("RabbitMQ quorum queue", await MeasureAsync("rabbitmq", await rabbit.StartAsync(run)));
        Result onNats = new("NATS JetStream with sync", await MeasureAsync("nats", await nats.StartAsync(run)));
        return [new(what, unit, ours, onRabbit, onNats)];

        async Task<double> MeasureAsync(string kind, string[][] argsOfEach)
        {
            var cluster = await SteadyCluster.StartAsync(run, kind, argsOfEach);
            var value = await measure(cluster);
            await cluster.DrainAsync();
            run.Dispose();
            Console.Error.WriteLine($"{kind}: {Row.Number(value)} {unit}");
            return value;
        }
    }
}
