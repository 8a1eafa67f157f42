using Gossip.Node;

namespace Gossip.Matrix;

/// <summary>Every kind of work and data of a host app.</summary>
static class MatrixRows
{
    public const int SleeperBytes = 100;

    const string Cron = "*/5 * * * * *";
    const int ValueBytes = 250_000, MaxWakes = 500, BurstJobs = 200;

    public static MatrixRow[] Of(MatrixSizes sizes) =>
        [.. Running(sizes), .. Instances(sizes), .. Jobs(sizes), .. Calls(), .. HttpRows.All, .. PodRows.All];

    static MatrixRow[] Running(MatrixSizes sizes) =>
    [
        new("singleton", WorkKind.Singleton)
        {
            Declare = (gossip, row) => gossip.AddSingleton(
                row.Name, (run, stop) => KeepCountingAsync(row, 0, run.State, sizes.SingletonBytes, stop)),
        },
        new("exclusive-shards", WorkKind.Shard)
        {
            Parts = _ => sizes.Shards,
            Declare = (gossip, row) => gossip.AddShards(
                row.Name, sizes.Shards, (run, stop) => KeepCountingAsync(row, run.Index, run.State, sizes.ShardBytes, stop),
                shards => shards.Exclusive = true),
        },
        new("shards", typeof(IGossipShards))
        {
            Parts = _ => sizes.Shards,
            Declare = (gossip, row) => gossip.AddShards(row.Name, sizes.Shards, (run, stop) => KeepRunningAsync(row, run.Index, stop)),
        },
        new("workload", WorkKind.Workload, typeof(IGossip))
        {
            Parts = _ => 3,
            Declare = (gossip, row) => gossip.AddWorkload(row.Name, 3, (run, stop) => KeepRunningAsync(row, run.Ordinal, stop)),
        },
        new("on-every-host")
        {
            Parts = hosts => hosts,
            Declare = (gossip, row) => gossip.AddOnEveryHost(row.Name, (_, stop) => KeepRunningAsync(row, row.Host, stop)),
        },
        new("schedule", WorkKind.Schedule, typeof(IGossipSchedules))
        {
            Declare = (gossip, row) => gossip.AddSchedule(row.Name, Cron, (_, _) => RunOnce(row)),
        },
    ];

    static MatrixRow[] Instances(MatrixSizes sizes) =>
    [
        new("instances", WorkKind.Instance, typeof(IGossipInstances))
        {
            Parts = _ => 3,
            Declare = (gossip, row) => gossip.AddInstances<Guid>(row.Name, (_, run, stop) => KeepRunningAsync(row, run.Key, stop)),
            Fill = row => StartAsync(row, 3),
        },
        new("exclusive-instances")
        {
            Parts = _ => 3,
            Declare = (gossip, row) => gossip.AddInstances<Guid>(
                row.Name, (_, run, stop) => KeepCountingAsync(row, run.Key, run.State, 0, stop), its => its.Exclusive = true),
            Fill = row => StartAsync(row, 3),
        },
        new("sleepers")
        {
            Parts = _ => Math.Min(sizes.Sleepers, MaxWakes),
            Declare = (gossip, row) => gossip.AddInstances<Guid>(row.Name, (_, run, stop) => WakeAsync(row, run, stop), its =>
            {
                its.Exclusive = true;
                its.WaitForReady = true;
                its.IdleTimeout = TimeSpan.FromSeconds(1);
            }),
            Fill = row => StartAsync(row, sizes.Sleepers),
            Verify = async row =>
            {
                Expect(sizes.Sleepers, await row.Get<IGossipInstances>().ListAsync(row.Name).CountAsync());
                var sample = Enumerable.Range(0, sizes.Sleepers).Shuffle().Take(MaxWakes).Order();
                await Task.WhenAll(sample.Select(key => row.Get<IGossipInstances>().StartAsync(row.Name, $"{key}", Guid.NewGuid())));
            },
        },
    ];

    static MatrixRow[] Jobs(MatrixSizes sizes) =>
    [
        new("jobs", WorkKind.Queue, typeof(IGossipQueues))
        {
            Declare = (gossip, row) => gossip.AddQueue<string>(row.Name, async (job, _, _) =>
            {
                await RunOnce(row);
                row.Finished(job);
            }, RetrySoon),
            Repeat = async (row, stop) =>
            {
                var job = $"{Guid.NewGuid()}";
                await row.Get<IGossipQueues>().EnqueueAsync(row.Name, job, stop);
                row.Accepted(job);
            },
        },
        new("backlog")
        {
            Parts = _ => 0,
            Declare = (gossip, row) => gossip.AddQueue<string>(row.Name, async (job, _, stop) =>
            {
                row.ThrowIfFaulty();
                await row.PauseAsync(stop);
                row.Finished(job);
            }),
            Burst = async row =>
            {
                string[] jobs = [.. Enumerable.Range(0, BurstJobs).Select(_ => $"{Guid.NewGuid()}")];
                await row.Get<IGossipQueues>().EnqueueManyAsync(row.Name, jobs);
                foreach (var job in jobs) row.Accepted(job);
            },
            Verify = async row => Expect(0, await row.Get<IGossipQueues>().GetDeadLettersAsync(row.Name).CountAsync()),
        },
        new("paused-backlog", typeof(IGossipJobs))
        {
            Parts = _ => 0,
            Declare = (gossip, row) => gossip.AddQueue<int>(row.Name, (_, _, _) =>
            {
                row.Lost("pause");
                return Task.CompletedTask;
            }, queue => queue.MaxBacklog = 2 * sizes.Jobs), // A full queue is not healthy.
            Fill = async row =>
            {
                await row.Get<IGossipJobs>().PauseQueueAsync(row.Name);
                await row.Get<IGossipQueues>().EnqueueManyAsync(row.Name, Enumerable.Range(0, sizes.Jobs));
            },
            Verify = async row => Expect(sizes.Jobs, (await row.Get<IGossipJobs>().GetQueueAsync(row.Name)).Counts[JobState.Ready]),
        },
        new("delayed-and-dead-jobs")
        {
            Parts = _ => 0,
            Declare = (gossip, row) => gossip.AddQueue<int>(row.Name, (_, _, _) => throw new PermanentFailureException("no")),
            Fill = async row =>
            {
                await row.Get<IGossipQueues>().EnqueueAsync(row.Name, 0, new EnqueueOptions { Id = "later", Delay = TimeSpan.FromDays(1) });
                await row.Get<IGossipQueues>().EnqueueAsync(row.Name, 0);
            },
            Verify = async row =>
            {
                Expect(true, await row.Get<IGossipJobs>().FindAsync(row.Name, "later") is { EndedAt: null });
                Expect(1, await row.Get<IGossipQueues>().GetDeadLettersAsync(row.Name).CountAsync());
            },
        },
        new("run-time-schedule")
        {
            Declare = (gossip, row) => gossip.AddQueue<int>(row.Name, (_, _, _) => RunOnce(row), RetrySoon),
            Fill = row => row.Get<IGossipJobs>().ScheduleAsync(row.Name, Cron, row.Name, 0),
        },
    ];

    static MatrixRow[] Calls() =>
    [
        new("locks", typeof(IGossipLocks))
        {
            Parts = hosts => hosts,
            Repeat = async (row, stop) =>
            {
                await using var held = await row.Get<IGossipLocks>().AcquireAsync(row.Name, stop);
                row.Once(held.FencingToken);
                row.Ran(row.Host);
            },
        },
        new("broadcast", typeof(IGossipBroadcast))
        {
            Parts = hosts => hosts * hosts,
            Repeat = async (row, stop) =>
            {
                using var messages = row.Get<IGossipBroadcast>().Subscribe<string>(row.Name);
                await Task.WhenAll(PublishAsync(), ReadAsync());

                async Task PublishAsync()
                {
                    for (; ; await row.PauseAsync(stop)) await row.Get<IGossipBroadcast>().PublishAsync(row.Name, row.Host, stop);
                }

                async Task ReadAsync()
                {
                    await foreach (var sender in messages.ReadAllAsync(stop)) row.Ran($"{sender}>{row.Host}");
                }
            },
        },
        new("backup", typeof(IGossipBackup)) { Parts = _ => 0, Verify = row => row.Get<IGossipBackup>().WriteAsync(Stream.Null) },
    ];

    static void RetrySoon(QueueOptions queue)
    {
        queue.MaxAttempts = 100;
        queue.RetryDelay = queue.MaxRetryDelay = TimeSpan.FromSeconds(1);
    }

    static Task RunOnce(RowContext row)
    {
        row.ThrowIfFaulty();
        row.Ran(0);
        return Task.CompletedTask;
    }

    static async Task KeepRunningAsync(RowContext row, object part, CancellationToken stop)
    {
        for (; ; await row.PauseAsync(stop))
        {
            row.ThrowIfFaulty();
            row.Ran(part);
        }
    }

    /// <summary>Stores the bytes once, and then counts. A lost write makes it store a number twice.</summary>
    static async Task KeepCountingAsync(RowContext row, object part, IDurableState state, int bytes, CancellationToken stop)
    {
        row.ThrowIfFaulty();
        var count = await state.GetAsync<int>("count", stop);
        if (count == 0)
            for (var at = 0; at < bytes; at += ValueBytes)
                await state.SetAsync($"data/{at}", new string('x', Math.Min(ValueBytes, bytes - at)), stop);
        else if (await state.ListAsync<string>("data/", stop).Select(entry => entry.Value.Length).SumAsync(stop) != bytes)
            row.Lost($"{part}/data");

        for (; ; await row.PauseAsync(stop))
        {
            row.ThrowIfFaulty();
            await state.SetAsync("count", ++count, CancellationToken.None);
            row.Once($"{part}={count}");
            row.Ran(part);
        }
    }

    static async Task WakeAsync(RowContext row, InstanceContext run, CancellationToken stop)
    {
        row.ThrowIfFaulty();
        var count = int.Parse(await run.State.GetAsync<string>("count", stop) ?? "0") + 1;
        await run.State.SetAsync("count", $"{count}".PadRight(SleeperBytes), stop);
        row.Once($"{run.Key}={count}");
        row.Ran(run.Key);
        run.SetReady();
        await Task.Delay(Timeout.Infinite, stop);
    }

    /// <summary>A few hundred at a time, so that sleepers are not all awake together.</summary>
    public static Task StartAsync(RowContext row, int count) => Parallel.ForAsync(
        0, count, new ParallelOptions { MaxDegreeOfParallelism = 256 }, async (key, cancel) =>
        {
            var instances = row.Get<IGossipInstances>();
            await instances.StartAsync(row.Name, $"{key}", Guid.NewGuid(), cancel);
            while (await instances.FindAsync(row.Name, $"{key}", cancel) is { State: InstanceState.Waiting })
                await Task.Delay(TimeSpan.FromMilliseconds(200), row.Get<TimeProvider>(), cancel);
        });

    public static void Expect<T>(T expected, T found)
    {
        if (!Equals(expected, found)) throw new InvalidDataException($"expected {expected}, and found {found}");
    }
}
