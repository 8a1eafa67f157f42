using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gossip.Testing.Tests.Instances;

sealed record Camera(string Url);

/// <summary>A web app with instances, on hosts of 1.1 cores each.</summary>
sealed class Cameras : IAsyncDisposable
{
    public TestCluster Cluster { get; private set; } = null!;

    public Action<InstanceOptions> Options { get; set; } = _ => { };

    public Action<GossipOptions> Configure { get; set; } = _ => { };

    public Func<TestHost, bool> Declares { get; set; } = _ => true;

    /// <summary>Runs before the instance serves requests.</summary>
    public Func<InstanceContext, Task> SetUp { get; set; } = _ => Task.CompletedTask;

    public ConcurrentQueue<string> Log { get; } = [];

    public IReadOnlyList<TestHost> Runners => Cluster.HostsRunning("camera");

    public TestHost AnyHost => Cluster.Hosts.First(host => host.State == TestHostState.Running);

    IGossipInstances Instances => AnyHost.Get<IGossipInstances>();

    public async Task<TestCluster> LaunchAsync(int hosts = 3) => Cluster = await TestCluster.StartAsync(hosts, Build);

    public Task StartAsync(string key, string url = "a") => Cluster.RunAsync(Instances.StartAsync("camera", key, new Camera(url)));

    public Task<bool> StopAsync(string key) => Cluster.RunAsync(Instances.StopAsync("camera", key));

    public Task<InstanceInfo?> FindAsync(string key) => Cluster.RunAsync(Instances.FindAsync("camera", key));

    public Task<InstanceInfo[]> ListAsync() => Cluster.RunAsync(Instances.ListAsync("camera").ToArrayAsync().AsTask());

    public Task AdvanceAsync(double seconds) => Cluster.AdvanceAsync(TimeSpan.FromSeconds(seconds));

    public Task UntilRunningAsync(int count) => Cluster.AdvanceUntilAsync(() => Runners.Count == count, TimeSpan.FromMinutes(2));

    /// <param name="seconds">Between the response's headers and its body. For a POST, before its headers.</param>
    public static async Task<string> CallAsync(TestHost from, string key, int seconds = 0, string method = "GET")
    {
        var request = new HttpRequestMessage(new HttpMethod(method), $"http://camera/{key}/{seconds}").WithInstanceKey(key);
        return await (await from.Get<IHttpClientFactory>().CreateClient("cluster").SendAsync(request)).Content.ReadAsStringAsync();
    }

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();

    WebApplication Build(TestHost host)
    {
        var here = new ConcurrentDictionary<string, CancellationToken>();
        var builder = WebApplication.CreateSlimBuilder(["--hostBuilder:reloadConfigOnChange=false"]);
        builder.Logging.ClearProviders();
        builder.Services.AddHttpClient("cluster").AddGossipDiscovery();
        builder.Services.AddHealthChecks().AddGossip();
        builder.Services.AddGossip(gossip =>
        {
            gossip.DataFolder = "data";
            gossip.Resources = gossip.Resources with { Cpu = new(1100) };
            Configure(gossip);
            if (Declares(host)) gossip.AddInstances<Camera>("camera", RunAsync, Options);
        });
        var app = builder.Build();
        app.MapGet("/{key}/{seconds}", async (string key, int seconds, HttpResponse response, TimeProvider time) =>
        {
            var isHere = here.TryGetValue(key, out var stop);
            await response.Body.FlushAsync();
            await Task.Delay(TimeSpan.FromSeconds(seconds), time);
            await response.WriteAsync(isHere && !stop.IsCancellationRequested ? "served" : "lost");
        });
        app.MapPost("/{key}/{seconds}", async (string key, int seconds, TimeProvider time) =>
        {
            var stop = here[key];
            await Task.Delay(TimeSpan.FromSeconds(seconds), time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return stop.IsCancellationRequested ? "lost" : "served";
        });
        return app;

        async Task RunAsync(Camera camera, InstanceContext context, CancellationToken stop)
        {
            Log.Enqueue($"start {context.Key} {camera.Url}");
            await SetUp(context);
            here[context.Key] = stop;
            context.SetReady();
            await Clusters.Idle(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(TimeSpan.FromSeconds(0.5), context.Services.GetRequiredService<TimeProvider>(), CancellationToken.None);
            Log.Enqueue($"end {context.Key} {camera.Url}");
        }
    }
}
