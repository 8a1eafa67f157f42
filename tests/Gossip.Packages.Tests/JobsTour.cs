namespace Gossip.Packages.Tests;

/// <summary>Adds jobs, middleware, broadcast and the adapters that support Native AOT to an app that has the <see cref="Tour"/>.</summary>
static class JobsTour
{
    public static readonly string[] Packages = ["Gossip.DistributedLock", "Gossip.ServiceDiscovery"];

    public static readonly string[] Lines =
    [
        "jobs: paused with 1 ready", "jobs: ran tea+pot, cup, last", "jobs: Succeeded after 1 with 2", "jobs: middleware saw baskets",
        "jobs: 1 schedule, paused True", "jobs: broadcast tea+pot", "jobs: lock held True", "jobs: mailer on port 8080",
        "jobs: Purge has Succeeded without an argument",
    ];

    const string Source = """
        using System.Collections.Concurrent;
        using System.Text.Json.Serialization;
        using Gossip;
        using Medallion.Threading;
        using Microsoft.Extensions.ServiceDiscovery;

        sealed class JobsTour(
            IGossip cluster, IGossipQueues queues, IGossipJobs jobs, IGossipBroadcast broadcast, IDistributedLockProvider locks,
            ServiceEndpointResolver resolver) : BackgroundService
        {
            static readonly ConcurrentQueue<string> ran = [];
            static readonly TaskCompletionSource ticked = new();

            public static void AddTo(IHostApplicationBuilder builder) => builder.Services
                .AddGossipDistributedLock()
                .AddServiceDiscovery().AddGossipServiceEndpointProvider(options => options.Ports["http"] = 8080)
                .AddHostedService<JobsTour>()
                .AddGossip(gossip => gossip.UseQueueJson(JobsJson.Default.Options).UseMiddleware<Announcer>()
                    .AddQueue<Purger>(new QueueName("purge"))
                    .AddQueue<Basket, int>("baskets", Count, queue => queue.RetryFor(TimeSpan.FromDays(1))));

            protected override async Task ExecuteAsync(CancellationToken cancel)
            {
                await cluster.JoinedAsync(cancel);
                await RunJobsAsync(cancel);

                await jobs.ScheduleAsync("customer-7", "* * * * * *", "baskets", Basket.Of("tick"), cancel);
                await ticked.Task.WaitAsync(cancel);
                await jobs.PauseScheduleAsync("customer-7", cancel);
                var schedules = (await jobs.ListSchedulesAsync(cancel: cancel)).Items;
                Console.WriteLine($"jobs: {schedules.Count} schedule, paused {schedules[0].IsPaused}");

                using var subscription = broadcast.Subscribe<Basket>("baskets");
                await broadcast.PublishAsync("baskets", Basket.Of("tea", "pot"), cancel);
                Console.WriteLine($"jobs: broadcast {await subscription.ReadAllAsync(cancel).FirstAsync(cancel)}");

                await using (await locks.AcquireLockAsync("", cancellationToken: cancel))
                    Console.WriteLine($"jobs: lock held {await locks.TryAcquireLockAsync("") is null}");

                await cluster.WatchAsync(cancel).FirstAsync(state => state.Workloads.Any(one => one is { Name: "mailer", Ready: > 0 }));
                var mailer = await resolver.GetEndpointsAsync("https+http://mailer", cancel);
                Console.WriteLine($"jobs: mailer on port {new Uri(mailer.Endpoints[0].EndPoint.ToString()!).Port}");
            }

            async Task RunJobsAsync(CancellationToken cancel)
            {
                await jobs.PauseQueueAsync("baskets", cancel);
                var first = await queues.EnqueueAsync("baskets", Basket.Of("tea", "pot"), new() { Key = "customer-7" }, cancel);
                Console.WriteLine($"jobs: paused with {(await jobs.ListAsync("baskets", JobState.Ready)).Items.Count} ready");
                var second = await queues.EnqueueAsync("baskets", Basket.Of("cup"), new() { Key = "customer-7", Priority = 1 }, cancel);
                var last = await queues.EnqueueAsync("baskets", Basket.Of("last"), new() { After = [first, second] }, cancel);
                await jobs.ResumeQueueAsync("baskets", cancel);
                await last.WaitAsync(cancel);
                Console.WriteLine($"jobs: ran {string.Join(", ", ran)}");
                var found = await jobs.FindAsync("baskets", first.Id, cancel);
                Console.WriteLine($"jobs: {found?.State} after {found?.Attempts.Count} with {found?.ResultJson}");
                var purge = await queues.EnqueueAsync(new QueueName("purge"), new() { Name = "Purge" }, cancel);
                await purge.WaitAsync(cancel);
                found = await jobs.FindAsync(purge.Id, cancel);
                Console.WriteLine($"jobs: {found?.Name} has {found?.State} without an argument");
            }

            static Task<int> Count(Basket basket, QueueContext context, CancellationToken stop)
            {
                ran.Enqueue(basket.ToString());
                if (basket.Products is ["tick"]) ticked.TrySetResult();
                return Task.FromResult(basket.Products.Count);
            }
        }

        sealed class Purger : IQueueHandler
        {
            public Task HandleAsync(QueueContext context, CancellationToken stop) => Task.CompletedTask;
        }

        sealed class Announcer : IWorkMiddleware
        {
            public Task InvokeAsync(WorkContext context, Func<Task> next, CancellationToken stop)
            {
                if (context.Kind == WorkKind.Queue) Console.WriteLine($"jobs: middleware saw {context.Name}");
                return next();
            }
        }

        sealed class Basket
        {
            public List<string> Products { get; } = [];

            public static Basket Of(params string[] products)
            {
                var basket = new Basket();
                basket.Products.AddRange(products);
                return basket;
            }

            public override string ToString() => string.Join('+', Products);
        }

        [JsonSerializable(typeof(Basket))]
        [JsonSerializable(typeof(Pair))]
        [JsonSerializable(typeof(Camera))]
        sealed partial class JobsJson : JsonSerializerContext;
        """;

    public static async Task AddToAsync(string app)
    {
        const string Previous = "Tour.AddTo(builder);";
        var program = Path.Combine(app, "Program.cs");
        var text = await File.ReadAllTextAsync(program);
        await File.WriteAllTextAsync(program, text.Replace(Previous, $"{Previous}\nJobsTour.AddTo(builder);", StringComparison.Ordinal));
        await File.WriteAllTextAsync(Path.Combine(app, "JobsTour.cs"), Source);
    }
}
