using System.Globalization;
using Gossip.Cli.Display;
using Gossip.Core.Ports;
using Gossip.Node;
using Gossip.Node.Locks;
using Gossip.Node.Loop;
using Gossip.Node.Queues;

namespace Gossip.Cli.Chaos;

/// <summary>The host app in each node of a chaos run. It uses the library's features, and prints what its code does.</summary>
sealed class ChaosApp(NodeHost.Settings settings)
{
    public const int Shards = 6, TickMilliseconds = 1000;
    public const string Lock = "contended", Singleton = "singleton";
    const int SlowMilliseconds = 1000;
    const int Keys = 3;
    const string Queue = "items", KeyedQueue = "keyed";

    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250), ItemDelay = TimeSpan.FromSeconds(5);

    readonly string host = settings.Options.Name ?? MachineFacts.Name();

    public Task<int> RunAsync(CancellationToken shutdown)
    {
        var options = settings.Options;
        options.CountCrashes = false; // The kills come so fast that they look like crashes of this work.
        options.AddSingleton(Singleton, (run, stop) => HoldAsync(ChaosEventKind.Lock, Singleton, run.FencingToken, stop));
        options.AddShards("shared", Shards, (shard, stop) => HoldAsync(ChaosEventKind.Shard, $"{shard.Index}", ChaosEvent.Now, stop));
        options.AddShards(
            "exclusive", Shards, (shard, stop) => HoldAsync(ChaosEventKind.ExclusiveShard, $"{shard.Index}", shard.FencingToken, stop),
            set => set.Exclusive = true);
        options.AddSchedule(
            "tick", TimeSpan.FromMilliseconds(TickMilliseconds),
            (tick, _) => ReportAsync(ChaosEventKind.Tick, $"{tick.Attempt}", tick.ScheduledAt.ToUnixTimeMilliseconds()),
            schedule => schedule.MissedTicks = MissedTicks.RunAll);
        options.AddQueue<string>(Queue, (item, _, _) => ReportAsync(ChaosEventKind.Done, item, 0));
        options.AddQueue<string>(KeyedQueue, (key, _, _) => RunKeyedAsync(key));
        new Thread(ReadClockSteps) { IsBackground = true }.Start();
        return NodeHost.RunAsync(settings with { OnStarted = StartClients }, shutdown);
    }

    /// <summary>They go on during a shutdown, as requests in flight do, and end with the node.</summary>
    void StartClients(GossipNode node)
    {
        _ = ContendAsync(new GossipLocks(node));
        _ = ProduceAsync(new GossipQueues(node));
        _ = ReportDelaysAsync(node);
    }

    /// <summary>A node that gets no CPU cannot cancel a lost lock's token.</summary>
    async Task ReportDelaysAsync(GossipNode node)
    {
        while (true)
        {
            var began = ChaosEvent.Now;
            await Task.Delay(Interval);
            await node.AskAsync(new ReadHealth());
            if (ChaosEvent.Now - began > SlowMilliseconds) await ReportAsync(ChaosEventKind.Slow, "-", began);
        }
    }

    async Task ContendAsync(GossipLocks locks)
    {
        while (true)
        {
            await using var held = await locks.AcquireAsync(Lock);
            ReportHeld(ChaosEventKind.Lock, Lock, held.FencingToken, held.Lost);
            await Task.Delay(Interval);
            ReportHeld(ChaosEventKind.Lock, Lock, held.FencingToken, held.Lost);
        }
    }

    async Task ProduceAsync(GossipQueues queues)
    {
        for (var number = 1; ; number++)
        {
            await Task.Delay(Interval);
            var began = ChaosEvent.Now;
            var item = $"{host}-{began}";
            var delay = number % 4 == 0 ? ItemDelay : TimeSpan.Zero;
            try
            {
                await queues.EnqueueAsync(Queue, item, new EnqueueOptions { Delay = delay });
                await ReportAsync(ChaosEventKind.Accepted, item, began + (long)delay.TotalMilliseconds);
                var key = $"key-{number % Keys}";
                if (number % 8 == 0) await queues.EnqueueAsync(KeyedQueue, key, new EnqueueOptions { Key = key });
            }
            catch (QueueException)
            {
                // Nothing is promised for an item that was not acknowledged.
            }
        }
    }

    /// <summary>It ignores its token, as a careless handler does. All machines share the directory with the file lock.</summary>
    async Task RunKeyedAsync(string key)
    {
        var path = Path.Combine(Path.GetDirectoryName(settings.Options.DataFolder)!, $"{key}.lock");
        try
        {
            using var exclusive = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
            await ReportAsync(ChaosEventKind.Keyed, key, 0);
            await Task.Delay(2 * Interval);
        }
        catch (IOException)
        {
            await ReportAsync(ChaosEventKind.Keyed, key, 1);
        }
    }

    async Task HoldAsync(ChaosEventKind kind, string key, long token, CancellationToken stop)
    {
        for (; ; await Task.Delay(Interval, stop)) ReportHeld(kind, key, token, stop);
    }

    void ReportHeld(ChaosEventKind kind, string key, long token, CancellationToken lost)
    {
        // The time is read first, so the report stays true however long this thread is held up.
        var report = new ChaosEvent(kind, host, key, token, ChaosEvent.Now);
        if (!lost.IsCancellationRequested) Output.Line(report.ToString());
    }

    Task ReportAsync(ChaosEventKind kind, string key, long value)
    {
        Output.Line(new ChaosEvent(kind, host, key, value, ChaosEvent.Now).ToString());
        return Task.CompletedTask;
    }

    static void ReadClockSteps()
    {
        while (TimeSpan.TryParse(Console.ReadLine(), CultureInfo.InvariantCulture, out var step)) Clocks.InjectedStep = step;
    }
}
