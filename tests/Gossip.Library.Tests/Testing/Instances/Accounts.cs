using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Testing.Tests.Instances;

/// <summary>A web app with an exclusive instance for each account. Each test gives it its middleware and endpoints.</summary>
sealed class Accounts : IAsyncDisposable
{
    public const string Name = "account";

    public TestCluster Cluster { get; private set; } = null!;
    public Action<IServiceCollection> AddServices { get; init; } = _ => { };
    public Func<TestHost, bool> Declares { get; init; } = _ => true;
    public Func<TestHost, string?> AppName { get; init; } = _ => null;

    /// <summary>Only the second host has the label that the instances need.</summary>
    public bool NeedsLabel { get; init; }

    public TimeSpan? IdleTimeout { get; init; }
    public ConcurrentQueue<string> Log { get; } = [];

    /// <summary>The token of each key's latest run on a host.</summary>
    public ConcurrentDictionary<(string Host, string Key), CancellationToken> Runs { get; } = [];

    public IGossipInstances Instances => Cluster.Hosts[0].Get<IGossipInstances>();

    public static void Start(InstanceRouteOptions route) => route.StartWith((_, _) => 0);

    public async Task<TestCluster> LaunchAsync(int hosts, Action<WebApplication, TestHost> configure) =>
        Cluster = await TestCluster.StartAsync(hosts, host =>
        {
            var app = Build(host);
            configure(app, host);
            return app;
        });

    /// <summary>Starts accounts until a new one runs on the host.</summary>
    public async Task<string> StartOnAsync(int host)
    {
        while (true)
        {
            var key = $"k{Runs.Count}";
            await Cluster.RunAsync(Instances.StartAsync(Name, key, 0));
            await Cluster.AdvanceUntilAsync(() => Runs.Keys.Any(run => run.Key == key));
            await Cluster.AdvanceAsync(TimeSpan.FromSeconds(0.2));
            if (Runs.ContainsKey((Cluster.Hosts[host].Name, key))) return key;
        }
    }

    /// <summary>The status and the body. It does not advance the clock.</summary>
    public async Task<string> SendAsync(int host, string path, string method = "POST", HttpContent? body = null)
    {
        using var response = await Cluster.Hosts[host].CreateClient().SendAsync(new(new HttpMethod(method), path) { Content = body });
        return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}".Trim();
    }

    public Task<string> PostAsync(int host, string path, HttpContent? body = null) => Cluster.RunAsync(SendAsync(host, path, body: body));

    public Task<string[]> KeysAsync() => Cluster.RunAsync(Instances.ListAsync(Name).Select(one => one.Key).Order().ToArrayAsync().AsTask());

    public string[] TakeLog()
    {
        string[] entries = [.. Log];
        Log.Clear();
        return entries;
    }

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();

    WebApplication Build(TestHost host)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { ApplicationName = AppName(host) });
        builder.WebHost.UseKestrelCore();
        builder.Services.AddRouting().AddHttpClient("cluster").AddGossipDiscovery();
        AddServices(builder.Services);
        builder.Services.AddGossip(gossip =>
        {
            gossip.DataFolder = "data";
            if (NeedsLabel && host.Index == 1) gossip.Labels["accounts"] = "yes";
            if (Declares(host)) gossip.AddInstances<int>(Name, RunAsync, Configure);
        });
        return builder.Build();
    }

    void Configure(InstanceOptions account)
    {
        account.Exclusive = true;
        account.IdleTimeout = IdleTimeout;
        if (NeedsLabel) account.OnHostsWith("accounts");
    }

    Task RunAsync(int argument, InstanceContext run, CancellationToken stop)
    {
        Runs[(run.Node, run.Key)] = stop;
        run.Attach($"{run.Key}={argument}");
        return Clusters.Idle(stop);
    }
}
