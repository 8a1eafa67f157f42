using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Testing.Tests.Jobs;

/// <summary>Three hosts with the queues "work" and "other", whose runs are recorded.</summary>
public abstract class JobTest : IAsyncDisposable
{
    protected sealed record Run(string Item, string Node, DateTimeOffset At)
    {
        public DateTimeOffset? EndedAt { get; set; }
    }

    protected static CancellationToken Cancel => TestContext.Current.CancellationToken;

    protected ConcurrentQueue<Run> Runs { get; } = [];

    protected string[] Started => [.. Runs.Select(run => run.Item)];

    protected TestCluster Cluster { get; private set; } = null!;

    protected IGossipQueues Queues => Cluster.Hosts.First(host => host.State == TestHostState.Running).Get<IGossipQueues>();

    protected IGossipJobs Jobs => Cluster.Hosts.Last(host => host.State == TestHostState.Running).Get<IGossipJobs>();

    public async ValueTask DisposeAsync()
    {
        if (Cluster is not null) await Cluster.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    protected static Task Work(QueueContext context, double seconds, CancellationToken stop) =>
        Task.Delay(TimeSpan.FromSeconds(seconds), context.Services.GetRequiredService<TimeProvider>(), stop);

    protected async Task StartAsync(
        Func<string, QueueContext, CancellationToken, Task>? handle = null, Action<QueueOptions>? configure = null)
    {
        Cluster = await Clusters.StartAsync(gossip =>
        {
            gossip.DataFolder = "data";
            gossip.AddQueue<string, int>("work", HandleAsync, configure).AddQueue<string, int>("other", HandleAsync, configure);
        });

        async Task<int> HandleAsync(string item, QueueContext context, CancellationToken stop)
        {
            var time = context.Services.GetRequiredService<TimeProvider>();
            var run = new Run(item, context.Node, time.GetUtcNow());
            Runs.Enqueue(run);
            try
            {
                if (handle is not null) await handle(item, context, stop);
                return item.Length;
            }
            finally
            {
                run.EndedAt = time.GetUtcNow();
            }
        }
    }

    protected Task<IGossipJob> EnqueueAsync(string item, EnqueueOptions? options = null, string queue = "work") =>
        Cluster.RunAsync(Queues.EnqueueAsync(queue, item, options ?? new EnqueueOptions { Id = item }, Cancel));

    protected Task<IReadOnlyList<IGossipJob>> EnqueueManyAsync(int count, Func<string, EnqueueOptions>? options = null) =>
        Cluster.RunAsync(Queues.EnqueueManyAsync("work", Enumerable.Range(0, count).Select(number => $"{number:D3}"), options, Cancel));

    protected async Task<JobInfo> FindAsync(string id) =>
        Assert.IsType<JobInfo>(await Cluster.RunAsync(Jobs.FindAsync("work", id, Cancel)));

    protected Task AdvanceAsync(double seconds) => Cluster.AdvanceAsync(TimeSpan.FromSeconds(seconds));

    /// <summary>Replaces every host by one with another name and an empty disk.</summary>
    protected async Task DeployAsync()
    {
        foreach (var old in Cluster.Hosts.ToArray())
        {
            await old.StopAsync();
            await Cluster.AddHostAsync();
        }
    }
}
