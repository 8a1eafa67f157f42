using Gossip.Node.Sealing;
using Gossip.Node.Tests.Store;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Node.Tests.Queues;

/// <summary>What needs a real generic host, thread pool or disk.</summary>
public sealed class JobHostTests
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task An_app_schedules_and_enqueues_before_Run_and_jobs_wait_for_the_start()
    {
        using var host = Build(_ => Task.CompletedTask);
        var jobs = host.Services.GetRequiredService<IGossipJobs>();

        await jobs.ScheduleAsync("report", "@daily", "work", 1).WaitAsync(Timeout);
        var job = await host.Services.GetRequiredService<IGossipQueues>().EnqueueAsync("work", 1);
        Assert.Equal(JobState.Ready, (await jobs.FindAsync("work", job.Id))?.State);
        await host.StartAsync();

        await job.WaitAsync().WaitAsync(Timeout);
        Assert.NotNull(await jobs.FindScheduleAsync("report"));
    }

    [Fact]
    public async Task Singletons_shards_workloads_and_instances_that_block_get_threads_until_they_await()
    {
        const int Each = 16, All = 4 * Each;
        var release = new ManualResetEventSlim();
        var blocked = 0;
        using var host = Build(_ => Task.CompletedTask, gossip =>
        {
            for (var i = 0; i < Each; i++) gossip.AddSingleton($"singleton-{i}", (_, stop) => BlockAsync(stop));
            gossip.AddShards("shards", Each, (_, stop) => BlockAsync(stop));
            gossip.AddWorkload("workload", Each, BlockAsync);
            gossip.AddInstances<int>("room", (_, _, stop) => BlockAsync(stop));
        });
        await host.StartAsync();

        for (var i = 0; i < Each; i++) await host.Services.GetRequiredService<IGossipInstances>().StartAsync("room", $"{i}", i);
        var hasGrown = SpinWait.SpinUntil(() => Volatile.Read(ref blocked) >= All && AddedThreads() >= All, Timeout);
        release.Set();

        Assert.True(hasGrown, $"{blocked} runs block");
        Assert.True(SpinWait.SpinUntil(() => AddedThreads() < All, Timeout));

        async Task BlockAsync(CancellationToken stop)
        {
            await Task.Yield();
            Interlocked.Increment(ref blocked);
            release.Wait(stop);
            await Task.Delay(-1, stop);
        }

        static int AddedThreads()
        {
            ThreadPool.GetMinThreads(out var workers, out _);
            return workers - TestThreads.Min;
        }
    }

    [Fact]
    public async Task Handlers_that_block_after_an_await_get_threads_of_their_own()
    {
        var release = new ManualResetEventSlim();
        using var host = Build(async stop =>
        {
            await Task.Yield();
            release.Wait(stop);
        });
        await host.StartAsync();

        await host.Services.GetRequiredService<IGossipQueues>().EnqueueManyAsync("work", Enumerable.Range(0, 100));
        var hasSpareThreads = SpinWait.SpinUntil(() =>
        {
            ThreadPool.GetMinThreads(out var workers, out _);
            return workers - TestThreads.Min >= 100;
        }, Timeout);
        release.Set();

        Assert.True(hasSpareThreads);
    }

    [Fact]
    public async Task A_node_that_fails_ends_its_app_with_an_error()
    {
        using var host = Build(_ => Task.CompletedTask);
        await host.StartAsync();
        using var log = new BrokenFile(Path.Combine(host.Services.GetRequiredService<GossipNode>().DataFolder, "log"));

        _ = host.Services.GetRequiredService<IGossipQueues>().EnqueueAsync("work", 1);
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => host.WaitForShutdownAsync().WaitAsync(Timeout));

        var exitCode = Environment.ExitCode;
        Environment.ExitCode = 0;
        Assert.Equal(1, exitCode);
        Assert.IsAssignableFrom<IOException>(error.InnerException);
    }

    static IHost Build(Func<CancellationToken, Task> handle, Action<GossipOptions>? configure = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddGossip(gossip =>
        {
            gossip.Keyring = Keyring.Generate();
            gossip.BindAddress = "127.0.0.1";
            gossip.Port = 0;
            gossip.LeaveWithin = TimeSpan.FromSeconds(1);
            gossip.AddQueue<int>("work", (_, _, stop) => handle(stop), queue => queue.Concurrency = 100);
            configure?.Invoke(gossip);
        });
        return builder.Build();
    }
}
