using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.Testing.Tests.Jobs;

public sealed class EverydayJobTests : JobTest
{
    [Fact]
    public async Task The_history_has_the_causes_the_stack_trace_and_the_trace_id()
    {
        await StartAsync((_, _, _) => SaveOrder(depth: 80), queue => queue.MaxAttempts = 2);
        using var request = new Activity("request").Start();
        await EnqueueAsync("job");
        await AdvanceAsync(5);

        var job = await FindAsync("job");

        Assert.Equal(request.TraceId.ToHexString(), job.TraceId);
        Assert.Equal("System.InvalidOperationException: Saving failed.", job.Error);
        Assert.All(job.Attempts, attempt => Assert.Contains("---> System.IO.IOException: the column is too short", attempt.Exception));
        Assert.Matches($"(?s){nameof(SaveOrder)}.*HandleAsync", job.Attempts[1].Exception);
        Assert.Equal(0, await Cluster.RunAsync(Queues.DeleteDeadLettersAsync("work", nameof(SaveOrder), Cancel)));
        Assert.Equal(1, await Cluster.RunAsync(Queues.DeleteDeadLettersAsync("work", "COLUMN", Cancel)));
    }

    [Fact]
    public async Task An_exception_whose_message_throws_ends_its_run()
    {
        await StartAsync((_, _, _) => throw new IOException("outer", new UnreadableException()), queue => queue.MaxAttempts = 1);
        await EnqueueAsync("job");
        await AdvanceAsync(1);

        Assert.Equal(JobState.Failed, (await FindAsync("job")).State);
    }

    [Theory, InlineData(1), InlineData(4)]
    public async Task Dead_letters_are_retried_and_deleted_by_a_search(int shards)
    {
        await StartAsync((item, _, _) => throw new PermanentFailureException(item[^1] == '0' ? "timeout" : "invalid"),
            queue => queue.Shards = shards);
        await EnqueueManyAsync(200, _ => new EnqueueOptions { Key = "customer" });
        await AdvanceAsync(10);
        Runs.Clear();

        Assert.Equal(20, await Cluster.RunAsync(Queues.RetryDeadLettersAsync("work", "timeout", Cancel)));
        await AdvanceAsync(5);

        Assert.Equal(Enumerable.Range(0, 20).Select(number => $"{number:D2}0"), Started);
        await Assert.ThrowsAsync<ArgumentException>(() => Queues.DeleteDeadLettersAsync("work", new string('x', 201), Cancel));
        Assert.Equal(200, await Cluster.RunAsync(Queues.DeleteDeadLettersAsync("work", cancel: Cancel)));
    }

    [Fact]
    public async Task Dead_letters_expire_each_in_its_time()
    {
        await StartAsync((_, _, _) => throw new PermanentFailureException("no"), queue => queue.DeadLetterRetention = TimeSpan.FromDays(3));
        await EnqueueManyAsync(200);
        await Cluster.AdvanceAsync(TimeSpan.FromDays(2));
        await EnqueueAsync("young");

        foreach (var left in (int[])[201, 1, 1, 0])
        {
            await Cluster.AdvanceAsync(TimeSpan.FromHours(23));
            Assert.Equal(left, (await Cluster.RunAsync(Jobs.GetQueueAsync("work", Cancel))).Counts[JobState.Failed]);
        }
    }

    [Fact]
    public async Task A_job_runs_after_others_have_ended_in_any_way()
    {
        await StartAsync((item, _, _) => item == "bad" ? throw new IOException() : Task.CompletedTask);
        var cancelled = await EnqueueAsync("cancelled", new EnqueueOptions { Delay = TimeSpan.FromDays(1) });
        IGossipJob[] parents = [cancelled, await EnqueueAsync("good"), await EnqueueAsync("bad")];
        await EnqueueAsync("cleanup", new EnqueueOptions { AfterEnded = parents }, "other");

        await Cluster.RunAsync(cancelled.CancelAsync(Cancel));
        await AdvanceAsync(30);

        Assert.Equal(["good", "bad", "bad", "bad", "bad", "bad", "cleanup"], Started);
    }

    [Fact]
    public async Task A_job_runs_at_its_time()
    {
        await StartAsync();
        var time = Cluster.Now.AddHours(5).ToOffset(TimeSpan.FromHours(-8));
        await EnqueueAsync("later", new EnqueueOptions { RunAt = time });
        await EnqueueAsync("overdue", new EnqueueOptions { RunAt = DateTimeOffset.MinValue });
        await Assert.ThrowsAnyAsync<ArgumentException>(() => EnqueueAsync("", new EnqueueOptions { RunAt = DateTimeOffset.MaxValue }));
        await Assert.ThrowsAsync<ArgumentException>(() => EnqueueAsync("", new() { RunAt = time, Delay = TimeSpan.FromHours(1) }));

        await Cluster.AdvanceAsync(TimeSpan.FromHours(6));

        Assert.Equal(["overdue", "later"], Started);
        Assert.InRange(Runs.Last().At, time, time.AddSeconds(1));
    }

    [Fact]
    public async Task A_rate_limit_allows_its_burst_and_saves_up_no_more()
    {
        await StartAsync(configure: queue => queue.LimitRate(6, TimeSpan.FromMinutes(1), burst: 5));
        for (var round = 0; round < 2; round++)
        {
            Runs.Clear();
            await EnqueueManyAsync(8);
            await AdvanceAsync(1);
            Assert.Equal(5, Runs.Count);
            await AdvanceAsync(10);
            Assert.Equal(6, Runs.Count);
            await AdvanceAsync(200);
        }
    }

    [Fact]
    public async Task A_job_says_why_it_waits()
    {
        await StartAsync((_, context, stop) => Work(context, 60, stop), queue => queue.LimitConcurrency(1));
        await EnqueueManyAsync(3, id => new EnqueueOptions { Id = id, Key = id == "002" ? null : "key" });
        await EnqueueAsync("lost", queue: "misspelled");
        await AdvanceAsync(5);

        Assert.Null((await FindAsync("000")).WaitReason);
        Assert.Contains("its key", (await FindAsync("001")).WaitReason);
        Assert.Contains("LimitConcurrency", (await FindAsync("002")).WaitReason);
        Assert.Contains("has a handler", (await Cluster.RunAsync(Jobs.GetQueueAsync("misspelled", Cancel))).WaitReason);
    }

    [Fact]
    public async Task No_host_is_healthy_while_a_job_has_no_handler()
    {
        await using var cluster = await TestCluster.StartAsync(
            3, (_, services) => services.AddGossip(_ => { }).AddHealthChecks().AddGossip(), new() { SkipIdleTime = false });
        var job = await cluster.RunAsync(cluster.Hosts[0].Get<IGossipQueues>().EnqueueAsync("misspelled", 1, Cancel));

        foreach (var expected in (HealthStatus[])[HealthStatus.Degraded, HealthStatus.Healthy])
        {
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
            foreach (var host in cluster.Hosts)
                Assert.Equal(expected, (await cluster.RunAsync(host.Get<HealthCheckService>().CheckHealthAsync(Cancel))).Status);
            await cluster.RunAsync(job.CancelAsync(Cancel));
        }
    }

    static async Task SaveOrder(int depth)
    {
        if (depth == 0) throw new InvalidOperationException("Saving failed.", new IOException("the column is too short"));
        await SaveOrder(depth - 1);
    }

    sealed class UnreadableException : Exception
    {
        public override string Message => throw new ObjectDisposedException("response");
    }
}
