using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Bench.Peers.Queues;

/// <summary>A backlog on three hosts of which one throws at once, beside the same backlog with only two handlers.</summary>
static class FaultyHostBench
{
    public const string Host = "gossip-faulty";

    const string Queue = "bench", Sound = "sound", Faulty = "faulty", WithoutHandler = "none";

    static readonly TimeSpan JobTime = TimeSpan.FromSeconds(5);

    public static async Task<Row[]> RunAsync(BenchRun run)
    {
        var jobs = run.Count(600, 64);
        var alone = await MeasureAsync(run, jobs, WithoutHandler);
        var beside = await MeasureAsync(run, jobs, Faulty);
        return
        [
            new($"{jobs} jobs with one faulty host of three", "s", beside.Seconds, new Result("The two sound hosts alone", alone.Seconds)),
            new("Dead letters among them", "jobs", beside.DeadLetters),
        ];
    }

    /// <param name="args">Its role, and then those of <see cref="GossipHosts"/>.</param>
    public static async Task RunHostAsync(string[] args)
    {
        var role = args[0];
        using var host = await GossipHosts.StartAsync(args[1..], gossip =>
        {
            if (role == WithoutHandler) return;
            gossip.AddQueue<int>(Queue, (_, _, stop) => role == Faulty ? throw new IOException("no database") : Task.Delay(JobTime, stop));
        });
        var queues = host.Services.GetRequiredService<IGossipQueues>();
        await HostProcess.ServeAsync(async command =>
        {
            var jobs = await queues.EnqueueManyAsync(Queue, Enumerable.Range(0, int.Parse(command[0])));
            var ends = jobs.Select(job => job.WaitAsync()).ToArray();
            await Task.WhenAll(ends).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return $"{ends.Count(end => !end.IsCompletedSuccessfully)}";
        });
    }

    static async Task<(double Seconds, int DeadLetters)> MeasureAsync(BenchRun run, int jobs, string lastRole)
    {
        string[] roles = [Sound, Sound, lastRole];
        var hosts = await run.StartAllAsync(Host, GossipHosts.Arguments(run).Zip(roles, (args, role) => (string[])[role, .. args]));
        await Task.Delay(JobTime); // Until every handler has found the queue's owner.
        var clock = Stopwatch.StartNew();
        var deadLetters = int.Parse(await hosts[0].CallAsync($"{jobs}"));
        var seconds = clock.Elapsed.TotalSeconds;
        run.Dispose();
        return (seconds, deadLetters);
    }
}
