using Gossip.Adapters.Tests.Outbox;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Tests.Platforms;

/// <summary>The app of the guide to platforms. It prints a line for each step of its singleton, and for each job that it runs.</summary>
static class PlatformHost
{
    public static async Task<int> RunAsync(string[] args)
    {
        var builder = WebApplication.CreateSlimBuilder(args);
        builder.Logging.AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace).AddFilter("Microsoft", LogLevel.Error);
        builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"), gossip => gossip
            .AddQueue<int>("mail", (item, _, _) => Console.Out.WriteLineAsync($"done {item}"))
            .AddSingleton("leader", async (context, stop) =>
            {
                for (; ; await Task.Delay(100, stop)) Console.WriteLine($"leads {context.FencingToken} {DateTime.UtcNow.Ticks}");
            }));
        if (builder.Configuration.GetConnectionString("Shop") is { } database)
            builder.Services.AddDbContext<ShopDb>(options => ShopDb.Configure(options, database)).AddGossipSeeds<ShopDb>();
        builder.Services.AddHealthChecks().AddGossip().AddGossipReadiness();

        var app = builder.Build();
        app.MapHealthChecks("/healthz", new() { Predicate = check => check.Name == "gossip" });
        app.MapHealthChecks("/readyz", new() { Predicate = check => check.Name == "gossip-ready" });
        app.MapPost("/mail/{item:int}", async (int item, IGossipQueues queues) =>
            (await queues.EnqueueAsync("mail", item, new EnqueueOptions { Delay = TimeSpan.FromSeconds(3) })).Id);
        await app.RunAsync();
        return Environment.ExitCode;
    }
}
