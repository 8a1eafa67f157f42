using System.Diagnostics;
using Gossip.Bench.Peers.Queues;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Bench.Peers.Jobs;

/// <summary>A Gossip host for <see cref="JobsBench"/>.</summary>
static class JobsHost
{
    const string Queue = "bench";

    public static async Task RunAsync(string[] args)
    {
        using var host = await GossipHosts.StartAsync(args, gossip => gossip.AddQueue<string>(Queue, (_, _, _) =>
        {
            Starts.Count();
            return Task.CompletedTask;
        }, queue =>
        {
            queue.Concurrency = QueueLoad.Workers;
            queue.MaxBacklog = 10_000_000;
        }));
        var jobs = host.Services.GetRequiredService<IGossipJobs>();
        var queues = host.Services.GetRequiredService<IGossipQueues>();
        await HostProcess.ServeAsync(async command =>
        {
            switch (command)
            {
                case ["schedule", var count, .. var cron]:
                    foreach (var numbers in Enumerable.Range(0, int.Parse(count)).Chunk(1000))
                        await Task.WhenAll(numbers.Select(at =>
                            jobs.ScheduleAsync($"job-{at}", string.Join(' ', cron), Queue, Payload.Next())));
                    return "";
                case ["fill", var count]:
                    await jobs.PauseQueueAsync(Queue);
                    await queues.EnqueueManyAsync(Queue, Enumerable.Range(0, int.Parse(count)).Select(_ => Payload.Next()));
                    return "";
                case ["pages", var count]:
                    return string.Join(' ', await TimePagesAsync(jobs, int.Parse(count)));
                default:
                    return Starts.Report();
            }
        });
    }

    /// <summary>Pages through the queue, again and again if it is short.</summary>
    static async Task<double[]> TimePagesAsync(IGossipJobs jobs, int count)
    {
        var samples = new double[count];
        var query = new JobQuery();
        for (var at = 0; at < count; at++)
        {
            var started = Stopwatch.GetTimestamp();
            var page = await jobs.ListAsync(Queue, JobState.Ready, query);
            samples[at] = Stopwatch.GetElapsedTime(started).TotalMilliseconds;
            if (page.Items.Count != query.Limit && page.Next is not null) throw new IOException($"a page has {page.Items.Count} jobs");
            query = query with { Cursor = page.Next };
        }
        return samples;
    }
}
