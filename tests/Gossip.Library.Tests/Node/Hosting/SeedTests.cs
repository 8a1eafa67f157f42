using System.Collections.Concurrent;
using System.Net;
using Gossip.Cli.Demo;
using Gossip.Node.Tests.Transport;
using Gossip.Node.Transport;

namespace Gossip.Node.Tests.Hosting;

/// <summary>Hosts get voters from their seeds alone, or say which setting they need.</summary>
public sealed class SeedTests : IAsyncDisposable
{
    readonly LocalApps apps = new();

    public ValueTask DisposeAsync() => apps.DisposeAsync();

    [Fact]
    public async Task Two_of_three_listed_hosts_get_voters_and_one_is_not_ready()
    {
        int[] ports = [FreePorts.Take(), FreePorts.Take(), FreePorts.Take()];
        Action<GossipOptions> At(int index) => options =>
        {
            OnLoopback(options);
            options.Name = $"host-{index}";
            options.Port = ports[index];
            foreach (var port in ports) options.Seeds.Add($"127.0.0.1:{port}");
        };

        var first = await apps.StartAsync(At(0));
        await LocalApps.UntilHealthAsync(first, $"no voters yet, and no host is known at 127.0.0.1:{ports[1]}, 127.0.0.1:{ports[2]}");
        Assert.StartsWith("Unhealthy", await LocalApps.HealthAsync(first, "gossip-ready"));
        await apps.StartAsync(At(1));

        await NodeCluster.UntilAsync(LocalApps.NodeOf(first), view => view.Voters is not null);
    }

    [Fact]
    public async Task Hosts_meet_through_a_source_and_run_on_while_it_fails()
    {
        var registry = new Registry();
        void Configure(GossipOptions options)
        {
            OnLoopback(options);
            options.SeedSource = registry;
        }

        var first = await apps.StartAsync(Configure);
        await LocalApps.UntilHealthAsync(first, "Healthy: alone");
        var second = await apps.StartAsync(Configure);
        await LocalApps.UntilHealthAsync(second, "Healthy: 2 members");
        await second.StopAsync();
        Assert.Equal([LocalApps.NodeOf(first).Name], registry.Hosts.Keys);

        registry.IsDown = true;
        var third = await apps.StartAsync(Configure);
        await LocalApps.UntilHealthAsync(third, "SeedSourceFailing: new hosts cannot find this one through the registry: it is down");
        Assert.Null((await LocalApps.NodeOf(third).LookAsync()).Voters);
        registry.IsDown = false;

        await LocalApps.UntilHealthAsync(third, "Healthy: 2 members");
    }

    [Fact]
    public async Task The_last_voter_stays_listed_if_its_directory_lasts()
    {
        var registry = new Registry();
        var host = await apps.StartAsync(options =>
        {
            OnLoopback(options);
            options.TemporaryData = false;
            options.SeedSource = registry;
        });
        await LocalApps.UntilHealthAsync(host, "Healthy: alone");

        await host.StopAsync();

        Assert.Single(registry.Hosts);
    }

    [Fact]
    public async Task A_load_balancer_as_the_seed_ends_the_check_with_the_setting_that_is_needed()
    {
        var own = new IPEndPoint(IPAddress.Loopback, FreePorts.Take());
        using var balancer = new TcpProxy(() => own.ToNodeAddress());
        await using var cluster = new NodeCluster();
        var node = await cluster.StartAsync("a", options =>
        {
            options.Port = own.Port;
            options.Seeds.Add($"{balancer.EndPoint}");
            options.Timings = options.Timings with { SyncWait = TimeSpan.FromSeconds(0.2), DigestInterval = TimeSpan.FromSeconds(0.1) };
            options.AddSingleton("leader", (_, stop) => Task.Delay(Timeout.Infinite, stop));
        });

        var check = BalancerCheck.RunAsync(node.Current!, node.Options).WaitAsync(TestTimeout.Hang);

        Assert.Equal("ExpectedHosts", (await Assert.ThrowsAsync<GossipStartException>(() => check)).Option);
        Assert.Null((await node.LookAsync()).Voters);
    }

    [SystemTest] // It uses multicast.
    [Fact]
    public async Task A_host_that_discovers_nobody_names_the_setting_that_its_singleton_needs()
    {
        var error = await Assert.ThrowsAsync<GossipStartException>(() => apps.StartAsync(options =>
        {
            OnLoopback(options);
            options.Discover = true;
            options.AddSingleton("leader", (_, stop) => Task.Delay(Timeout.Infinite, stop));
        }));

        Assert.StartsWith("ExpectedHosts: the singleton 'leader' needs voters", error.Message);
    }

    static void OnLoopback(GossipOptions options)
    {
        options.BindAddress = "127.0.0.1";
        options.Port = 0;
        options.TemporaryData = true;
    }

    sealed class Registry : ISeedSource
    {
        public ConcurrentDictionary<string, string> Hosts { get; } = [];

        public bool IsDown { get; set; }

        public Task<IReadOnlyList<string>> GetSeedsAsync(SeedHost host, CancellationToken cancel)
        {
            if (IsDown) throw new IOException("it is down");
            Hosts[host.Name] = $"{host.Address}";
            return Task.FromResult<IReadOnlyList<string>>([.. Hosts.Values]);
        }

        public Task RemoveAsync(SeedHost host, CancellationToken cancel) => Task.FromResult(Hosts.TryRemove(host.Name, out _));

        public override string ToString() => "the registry";
    }
}
