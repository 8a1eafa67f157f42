using Gossip.Cli.Demo;
using Gossip.Core.View;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.Node.Tests.Hosting;

/// <summary>How real hosts get their voters, and what the health check says without a majority.</summary>
public sealed class VoterTests
{
    [Fact]
    public async Task Hosts_with_the_same_configuration_get_one_list_and_report_the_loss_of_its_majority()
    {
        await using var cluster = new TestCluster();
        var ports = FreePorts.Take(3);
        Task<GossipNode> StartAsync(int at) => cluster.StartAsync($"host-{at}", options =>
        {
            (options.Port, options.ExpectedHosts) = (ports[at], 3);
            options.Seeds.Clear();
            foreach (var port in ports) options.Seeds.Add($"127.0.0.1:{port}");
        });

        GossipNode[] hosts = [await StartAsync(0), await StartAsync(1)];
        await TestCluster.UntilAsync(hosts[0], view => Alive(view) == 2);
        Assert.Contains("ExpectedHosts", await DegradedAsync(hosts[0]));

        hosts = [.. hosts, await StartAsync(2)];
        var views = await Task.WhenAll(hosts.Select(host => TestCluster.UntilAsync(host, view => view.Voters is not null)));
        Assert.Single(views.Select(view => view.Voters!.Row).Distinct());
        Assert.Equal(["host-0", "host-1", "host-2"], views[0].Voters!.Names.ToArray());

        await cluster.StopAsync("host-1");
        await cluster.StopAsync("host-2");
        await TestCluster.UntilAsync(hosts[0], view => Alive(view) == 1);
        Assert.Contains("start or reconnect host-1, host-2", await DegradedAsync(hosts[0]));
    }

    static int Alive(ClusterView view) => view.Nodes.Count(node => node.Member.IsLive);

    static async Task<string?> DegradedAsync(GossipNode host)
    {
        var check = new GossipHealthCheck(host);
        var result = await check.CheckHealthAsync(new() { Registration = new("gossip", check, null, null) });
        Assert.Equal(HealthStatus.Degraded, result.Status);
        return result.Description;
    }
}
