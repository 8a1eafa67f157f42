using System.Collections.Concurrent;
using Gossip.Cli.Demo;
using Gossip.Node.Sealing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gossip.EndToEnd.Dashboard;

/// <summary>A host app that mounts the dashboard, and whose connections to browsers a test can cut.</summary>
sealed class HostApp : IAsyncDisposable
{
    public const string Name = "shop", Queue = "mail";

    readonly WebApplication app;
    readonly ConcurrentDictionary<HttpContext, bool> streams = new();
    volatile bool isCut;

    /// <param name="markup">The error of a failed queue item.</param>
    public HostApp(NodeSetup seed, string markup)
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = "Development" });
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddGossip(gossip =>
        {
            gossip.TemporaryData = true;
            (gossip.Name, gossip.Cluster, gossip.Keyring) = (Name, "end-to-end", Keyring.Parse(File.ReadAllText(seed.KeyFile)));
            (gossip.BindAddress, gossip.Port, gossip.LeaveOnStop) = ("127.0.0.1", FreePorts.Take(), false);
            gossip.Seeds.Add($"127.0.0.1:{seed.Port}");
            gossip.AddWorkload("indexer", copies: 1, (_, stop) => Task.Delay(Timeout.Infinite, stop));
            gossip.AddSingleton("outbox", (_, stop) => Task.Delay(Timeout.Infinite, stop));
            gossip.AddShards("tenants", count: 8, (_, stop) => Task.Delay(Timeout.Infinite, stop));
            gossip.AddInstances<int>("room", (_, _, stop) => Task.Delay(Timeout.Infinite, stop));
            gossip.AddSchedule("report", "0 3 29 2 *", (_, _) => Task.FromResult(Reported.TrySetResult()));
            gossip.AddQueue<string, string>("echo", (item, _, _) => Task.FromResult($"echo {item}"));
            gossip.AddQueue<string, string>("kept", (item, _, _) => Task.FromResult($"kept {item}"), queue => queue.KeepPayloads = true);
            gossip.AddQueue<string>(Queue, (item, _, _) => Seen.TryAdd(item, true)
                ? throw new InvalidOperationException(markup)
                : Task.FromResult(Mailed.TrySetResult(item)), queue => queue.MaxAttempts = 1);
        });
        app = builder.Build();
        app.Use(PassAsync);
        app.MapGossipDashboard("/ops/gossip");
    }

    public string Dashboard => $"{app.Urls.Single()}/ops/gossip/";
    public IGossipQueues Queues => app.Services.GetRequiredService<IGossipQueues>();
    public IGossipJobs Jobs => app.Services.GetRequiredService<IGossipJobs>();
    public IGossipInstances Instances => app.Services.GetRequiredService<IGossipInstances>();
    public IGossipLocks Locks => app.Services.GetRequiredService<IGossipLocks>();
    public TaskCompletionSource Reported { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>An item fails the first time, and is mailed the second.</summary>
    public TaskCompletionSource<string> Mailed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>New requests are rejected, and open ones go on, as when a sign-out has deleted the cookie.</summary>
    public bool IsSignedOut { get; set; }

    public int OpenStreams => streams.Count;

    ConcurrentDictionary<string, bool> Seen { get; } = new();

    public Task StartAsync() => app.StartAsync();

    public void Cut()
    {
        isCut = true;
        foreach (var stream in streams.Keys) stream.Abort();
    }

    public void Restore() => isCut = false;

    public async ValueTask DisposeAsync()
    {
        await app.StopAsync();
        await app.DisposeAsync();
    }

    async Task PassAsync(HttpContext context, RequestDelegate next)
    {
        if (context.Request.Path.Value is { } path && (path.EndsWith("/stream") || path.EndsWith("/log"))) streams[context] = true;
        try
        {
            if (isCut && streams.ContainsKey(context)) context.Abort();
            else if (IsSignedOut) context.Response.StatusCode = StatusCodes.Status401Unauthorized;
            else await next(context);
        }
        finally
        {
            streams.TryRemove(context, out _);
        }
    }
}
