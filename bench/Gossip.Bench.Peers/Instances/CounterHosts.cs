using System.Net;
using System.Runtime;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Bench.Peers.Instances;

/// <summary>Web apps with a counter for each key. The last argument is the HTTP port.</summary>
static class CounterHosts
{
    public const string Gossip = "gossip-counters", Orleans = "orleans-counters";

    public static async Task RunGossipAsync(string[] args)
    {
        var builder = CreateBuilder(args);
        builder.Services.AddHealthChecks().AddGossipReadiness();
        builder.Services.AddGossip(gossip =>
        {
            GossipHosts.Configure(gossip, args);
            gossip.AddInstances<int>("counter", (first, run, stop) =>
            {
                run.Attach(new StrongBox<int>(first));
                return Task.Delay(Timeout.Infinite, stop);
            }, counter => counter.Exclusive = counter.Rebalance = true);
        });
        await using var app = builder.Build();
        var counters = app.MapGroup("/{key}").RouteToInstance("counter", "key", route => route.StartWith((_, _) => 0));
        counters.MapPost("/hits", (HttpContext http) => Interlocked.Increment(ref http.GetInstance<StrongBox<int>>().Value));
        counters.MapPost("/total", async (Addition addition, HttpContext http) =>
        {
            var state = http.GetInstance().State;
            var total = await state.GetAsync<int>("total") + addition.Amount;
            await state.SetAsync("total", total);
            return total;
        });
        var health = app.Services.GetRequiredService<HealthCheckService>();
        await ServeAsync(app, async () => (await health.CheckHealthAsync()).Status == HealthStatus.Healthy);
    }

    public static async Task RunOrleansAsync(string[] args)
    {
        var builder = CreateBuilder(args);
        builder.UseOrleans(silo =>
            silo.UseLocalhostClustering(int.Parse(args[0]), gatewayPort: 0, new IPEndPoint(IPAddress.Loopback, int.Parse(args[1]))));
        await using var app = builder.Build();
        var grains = app.Services.GetRequiredService<IGrainFactory>();
        app.MapPost("/{key}/hits", (string key) => grains.GetGrain<ICounterGrain>(key).HitAsync());
        var membership = app.Services.GetRequiredService<IClusterMembershipService>();
        await ServeAsync(app, () => Task.FromResult(
            membership.CurrentSnapshot.Members.Values.Count(member => member.Status == SiloStatus.Active) == BenchRun.Hosts));
    }

    static WebApplicationBuilder CreateBuilder(string[] args)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls($"http://127.0.0.1:{args[^1]}");
        builder.Services.AddRouting();
        builder.Logging.AddConsole(log => log.LogToStandardErrorThreshold = LogLevel.Trace).SetMinimumLevel(LogLevel.None)
            .AddFilter("Gossip", LogLevel.Error).AddFilter("Gossip.AspNetCore", LogLevel.Warning)
            .AddFilter("Microsoft.AspNetCore.Server", LogLevel.Error);
        return builder;
    }

    static async Task ServeAsync(WebApplication app, Func<Task<bool>> isReady)
    {
        await app.StartAsync();
        while (!await isReady()) await Task.Delay(100);
        await await Task.WhenAny(app.WaitForShutdownAsync(), HostProcess.ServeAsync(_ => Task.FromResult(Usage())));
    }

    static string Usage() =>
        $"{Environment.CpuUsage.TotalTime.Ticks} {JitInfo.GetCompilationTime().Ticks} {JitInfo.GetCompiledMethodCount()}";

    public sealed record Addition(int Amount);
}
