using System.Collections.Concurrent;
using Gossip.Node;
using Gossip.Node.Queues;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gossip.Testing.Tests.Jobs;

/// <summary>The option. The simulator's tests cover how the slots are divided.</summary>
public sealed class QueuePriorityTests
{
    static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1, false, "lll uuuuuuuuu nnnnnnnnn llllll")]
    [InlineData(4, false, "lll uuuuuuuuu nnnnnnnnn llllll")]
    [InlineData(1, true, "lll nnnnnnnnn llllll")]
    public async Task The_backlogs_of_three_queues_run_in_their_order_unless_one_is_paused(int shards, bool isPaused, string expected)
    {
        ConcurrentQueue<string> runs = [];
        string[] names = ["low", "normal", "urgent"];
        await using var cluster = await Clusters.StartAsync(gossip =>
        {
            gossip.MaxConcurrentJobs = 1;
            foreach (var (index, name) in names.Index())
                gossip.AddQueue<int>(name, RunAsync, queue =>
                {
                    queue.Priority = index - 1;
                    queue.Shards = shards;
                });
        });
        if (isPaused) await cluster.RunAsync(cluster.Hosts[0].Get<IGossipJobs>().PauseQueueAsync("urgent", Cancel));
        var queues = cluster.Hosts[0].Get<IGossipQueues>();
        foreach (var name in names) await cluster.RunAsync(queues.EnqueueManyAsync(name, Enumerable.Range(0, 9), null, Cancel));

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(isPaused ? 17 : 26));

        Assert.Equal(expected.Replace(" ", "", StringComparison.Ordinal), string.Concat(runs.Select(queue => queue[0])));

        Task RunAsync(int item, QueueContext context, CancellationToken stop)
        {
            runs.Enqueue(context.Queue);
            return Task.Delay(TimeSpan.FromSeconds(3), context.Services.GetRequiredService<TimeProvider>(), stop);
        }
    }

    [Theory]
    [InlineData(null, 0, 0, null, "")]
    [InlineData(null, 1, 0, null, "Set MaxConcurrentJobs")]
    [InlineData(null, 1, 0, "1", "")]
    [InlineData(31, 1, 0, null, "")]
    [InlineData(32, 1, 0, null, "has room")]
    [InlineData(4, 1, 1, null, "the same")]
    public void A_priority_without_effect_is_an_error_or_a_warning(int? max, int first, int second, string? cpu, string expected)
    {
        var queues = new GossipOptions()
            .AddQueue(new QueueName("a"), (_, _) => Task.CompletedTask, queue => queue.Requests(cpu).Priority = first)
            .AddQueue(new QueueName("b"), (_, _) => Task.CompletedTask, queue => queue.Requests(cpu).Priority = second).Queues;
        var log = new ListLogger([.. queues.Errors(max)]);

        QueuePriorities.Warn(queues.Handlers, max, log);

        Assert.Equal(expected.Length == 0 ? 0 : 1, log.Lines.Count);
        Assert.All(log.Lines, line => Assert.Contains(expected, line, StringComparison.Ordinal));
    }

    sealed record ListLogger(List<string> Lines) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Add(formatter(state, exception));
    }
}
