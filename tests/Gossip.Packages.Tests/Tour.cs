namespace Gossip.Packages.Tests;

/// <summary>Adds a call of every feature to the README's program, with no using directive but <c>using Gossip;</c>.</summary>
static class Tour
{
    /// <summary>What a lone host prints once each feature has worked.</summary>
    public static readonly string[] Lines =
    [
        "tour: warm", "tour: pump", "tour: report", "tour: shard 63", "tour: 5 42 on True",
        "tour: door-17 rtsp://10.0.0.17", "tour: stopped True",
    ];

    const string Source = """
        using System.Text.Json.Serialization;
        using Gossip;

        sealed class Tour(IServiceProvider services) : BackgroundService
        {
            public static void AddTo(IHostApplicationBuilder builder)
            {
                builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"), gossip =>
                {
                    gossip.ExpectedHosts = 3;
                    gossip.AddWorkload("mailer", copies: 3, (context, stop) => SendMail(stop),
                        workload => workload.Requests(cpu: "500m", memory: "256Mi").OnHostsWith("disk", "ssd"));
                    gossip.AddOnEveryHost("warm-cache", (context, stop) => Warm(stop));
                    gossip.AddSingleton("outbox", (context, stop) => Pump(context.FencingToken, stop));
                    gossip.AddSchedule("report", "0 3 * * *", (tick, stop) => Report(tick.ScheduledAt, stop));
                    gossip.AddShards("tenants", count: 64, (shard, stop) => Serve(shard.Index, stop));
                    gossip.AddQueue<string, int>("measure", (item, context, stop) => Task.FromResult(item.Length));
                    gossip.AddInstances<Camera>("camera", (camera, context, stop) => Watch(context.Key, camera, stop),
                        instance => instance.Requests(cpu: "100m", memory: "64Mi"));
                });
                builder.Services.AddHttpClient("mail").AddGossipDiscovery();

                builder.Services.AddHostedService<Tour>().AddGossip(Alone);
            }

            static void Alone(GossipOptions gossip)
            {
                (gossip.ExpectedHosts, gossip.Timings) = (0, NodeTimings.Local);
                gossip.UseQueueJson(TourJson.Default.Options).AddQueue<Pair, int, Multiply>(new QueueName<Pair, int>("multiply"));
            }

            protected override async Task ExecuteAsync(CancellationToken cancel)
            {
                await services.GetRequiredService<IGossip>().JoinedAsync(cancel);
                await using var held = await services.GetRequiredService<IGossipLocks>().AcquireAsync("invoice-7", cancel);
                await Save(held.FencingToken, held.Lost);

                var job = await services.GetRequiredService<IGossipQueues>().EnqueueAsync<string, int>("measure", "hello", cancel);
                int length = await job.ResultAsync(cancel);

                await served.Task.WaitAsync(cancel);
                string? host = services.GetRequiredService<IGossipShards>().OwnerOf("tenants", key: "acme");

                var product = await services.GetRequiredService<IGossipQueues>().EnqueueAsync<Pair, int>("multiply", new(6, 7), cancel);
                await services.GetRequiredService<IGossipSchedules>().TriggerAsync("report", cancel);
                Console.WriteLine($"tour: {length} {await product.ResultAsync(cancel)} on {host is not null}");

                var instances = services.GetRequiredService<IGossipInstances>();
                await instances.StartAsync("camera", "door-17", new Camera("rtsp://10.0.0.17"));
                while (await instances.FindAsync("camera", "door-17") is not { Host: not null, State: InstanceState.Running })
                    await Task.Delay(100, cancel);
                await foreach (var one in instances.ListAsync("camera"))
                    Console.WriteLine($"tour: stopped {await instances.StopAsync("camera", one.Key)}");
            }

            static readonly TaskCompletionSource served = new();

            static Task SendMail(CancellationToken stop) => Run("mail", stop);
            static Task Watch(string key, Camera camera, CancellationToken stop) => Run($"{key} {camera.Url}", stop);
            static Task Warm(CancellationToken stop) => Run("warm", stop);
            static Task Pump(long token, CancellationToken stop) => Run("pump", stop);
            static Task Report(DateTimeOffset at, CancellationToken stop) => Console.Out.WriteLineAsync("tour: report");
            static Task Save(long token, CancellationToken lost) => Task.CompletedTask;

            static Task Serve(int index, CancellationToken stop)
            {
                served.TrySetResult();
                return Run($"shard {index}", stop);
            }

            static Task Run(string what, CancellationToken stop)
            {
                Console.WriteLine($"tour: {what}");
                return Task.Delay(Timeout.Infinite, stop);
            }
        }

        sealed record Pair(int A, int B);

        sealed record Camera(string Url);

        sealed class Multiply : IQueueHandler<Pair, int>
        {
            public Task<int> HandleAsync(Pair item, QueueContext context, CancellationToken stop) => Task.FromResult(item.A * item.B);
        }

        [JsonSerializable(typeof(Pair))]
        [JsonSerializable(typeof(Camera))]
        sealed partial class TourJson : JsonSerializerContext;
        """;

    /// <summary>The tour's calls come first, so the README's own workload replaces the one of the same name.</summary>
    /// <param name="timings">The name of a <c>NodeTimings</c> profile.</param>
    public static async Task AddToAsync(string app, string timings = "Local")
    {
        const string First = "builder.Services.AddGossip(";
        var program = Path.Combine(app, "Program.cs");
        var text = await File.ReadAllTextAsync(program);
        await File.WriteAllTextAsync(program, text.Insert(text.IndexOf(First, StringComparison.Ordinal), "Tour.AddTo(builder);\n"));
        var source = Source.Replace("NodeTimings.Local", $"NodeTimings.{timings}", StringComparison.Ordinal);
        await File.WriteAllTextAsync(Path.Combine(app, "Tour.cs"), source);
    }
}
