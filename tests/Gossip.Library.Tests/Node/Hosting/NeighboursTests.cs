using System.Net;
using System.Net.Sockets;
using Gossip.Cli.Demo;
using Gossip.Core.Primitives;
using Gossip.Node.Sealing;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Tests.Hosting;

/// <summary>Apps that share a machine, each with nothing set but its key.</summary>
public sealed class NeighboursTests : IAsyncDisposable
{
    readonly NodeCluster shop = new(), blog = new();
    readonly int usual = FreePorts.Take();

    public async ValueTask DisposeAsync()
    {
        await shop.DisposeAsync();
        await blog.DisposeAsync();
    }

    [Fact]
    public async Task Two_apps_whose_hosts_start_together_form_two_clusters_and_warn_of_nothing()
    {
        var hosts = await Task.WhenAll(StartAsync(shop), StartAsync(blog), StartAsync(shop), StartAsync(blog));

        await AssertClusterAsync(hosts[0], hosts[2]);
        await AssertClusterAsync(hosts[1], hosts[3]);
        Assert.DoesNotContain(shop.Log.Lines.Concat(blog.Log.Lines), IsAboutStranger);
    }

    [Fact]
    public async Task A_node_that_was_given_the_default_port_does_not_warn_of_another_app()
    {
        await StartAsync(shop, options => options.Port = usual);

        await AssertClusterAsync(await StartAsync(blog));

        Assert.DoesNotContain(shop.Log.Lines.Concat(blog.Log.Lines), IsAboutStranger);
    }

    [Fact]
    public async Task The_same_key_with_another_cluster_label_is_another_app()
    {
        await StartAsync(shop);

        await AssertClusterAsync(await StartAsync(shop, options => options.Cluster = "staging"));
    }

    [Fact]
    public async Task A_host_that_gets_the_default_port_later_joins_the_hosts_of_its_app()
    {
        var other = await StartAsync(shop);
        var first = await StartAsync(blog);
        var list = await AssertClusterAsync(first);
        await other.StopAsync(default);

        var second = await StartAsync(blog);

        Assert.Equal(usual, second.Address.Port);
        Assert.Equal(list, await AssertClusterAsync(first, second));
    }

    [Fact]
    public async Task A_host_whose_port_another_app_took_joins_the_hosts_of_its_app()
    {
        var first = await StartAsync(shop);
        var second = await StartAsync(shop);
        var list = await AssertClusterAsync(first, second);
        await first.StopAsync(default);
        var other = await StartAsync(blog);

        var restarted = await StartAsync(shop);

        Assert.Equal(list, await AssertClusterAsync(second, restarted));
        await AssertClusterAsync(other);
        Assert.DoesNotContain(shop.Log.Lines.Concat(blog.Log.Lines), IsAboutStranger);
    }

    [Fact]
    public async Task Hosts_find_each_other_during_a_key_rotation()
    {
        var next = Keyring.Generate();
        await StartAsync(shop);
        var first = await StartAsync(blog, options => options.Keyring = blog.Keyring.Then(next));
        var list = await AssertClusterAsync(first);

        var second = await StartAsync(blog, options => options.Keyring = next.Then(blog.Keyring));

        Assert.Equal(list, await AssertClusterAsync(first, second));
    }

    [Fact]
    public async Task A_silent_program_on_the_default_port_is_no_seed()
    {
        using var program = new TcpListener(IPAddress.Loopback, usual);
        program.Start();

        await AssertClusterAsync(await StartAsync(shop));

        Assert.False(program.Pending());
    }

    [Fact]
    public async Task A_host_waits_for_a_neighbour_that_does_not_respond_and_starts_when_it_is_gone()
    {
        using var streams = new TcpListener(IPAddress.Loopback, usual);
        using var datagrams = new UdpClient(new IPEndPoint(IPAddress.Loopback, usual));
        streams.Start();

        var starting = StartAsync(shop);
        await shop.Log.AwaitAsync(line => line.Text.Contains("may be a host of this cluster", StringComparison.Ordinal));
        streams.Stop();

        await AssertClusterAsync(await starting);
    }

    [Fact]
    public async Task A_host_with_a_wrong_key_and_a_seed_is_told_so_and_founds_nothing()
    {
        await StartAsync(shop);

        var host = await StartAsync(blog, options => options.Seeds.Add($"127.0.0.1:{usual}"));

        await blog.Log.AwaitAsync(line => line.Level == LogLevel.Warning && line.Text.Contains("another key", StringComparison.Ordinal));
        Assert.Null((await host.LookAsync()).Voters);
        Assert.Equal(HealthStatus.Degraded, await HealthAsync(host));
    }

    static bool IsAboutStranger(LogLine line) => line.Level >= LogLevel.Warning
        && (line.Text.Contains("dropped a message", StringComparison.Ordinal) || line.Text.Contains("alone:", StringComparison.Ordinal));

    Task<GossipNode> StartAsync(NodeCluster app, Action<GossipOptions>? configure = null) => app.StartAsync("", options =>
    {
        options.Name = options.BindAddress = null;
        options.Port = null;
        options.UsualPort = usual;
        options.Seeds.Clear();
        configure?.Invoke(options);
    });

    /// <returns>The id of their one voter list.</returns>
    static async Task<Uid> AssertClusterAsync(params GossipNode[] hosts)
    {
        var views = await Task.WhenAll(hosts.Select(host =>
            NodeCluster.UntilAsync(host, view => view.Voters is not null && view.Nodes.Count(seen => seen.Member.IsLive) == hosts.Length)));
        using var timeout = new CancellationTokenSource(TestTimeout.Hang);
        foreach (var host in hosts)
            while (await HealthAsync(host) != HealthStatus.Healthy) await Task.Delay(50, timeout.Token);
        return Assert.Single(views.Select(view => view.Voters!.Row).Distinct());
    }

    static async Task<HealthStatus> HealthAsync(GossipNode host)
    {
        var check = new GossipHealthCheck(host);
        return (await check.CheckHealthAsync(new HealthCheckContext { Registration = new("gossip", check, null, null) })).Status;
    }
}
