using Gossip.Cli.Demo;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.Node.Tests.Hosting;

/// <summary>How real hosts get their voters, and what the health check says without a majority.</summary>
public sealed class VoterTests
{
    [Fact]
    public async Task Hosts_with_the_same_configuration_get_one_list_and_report_the_loss_of_its_majority()
    {
        await using var cluster = new NodeCluster();
        var ports = FreePorts.Take(3);
        Task<GossipNode> StartAsync(int at) => cluster.StartAsync($"host-{at}", options =>
        {
            (options.Port, options.ExpectedHosts, options.LeaveOnStop) = (ports[at], 3, false);
            options.Seeds.Clear();
            foreach (var port in ports) options.Seeds.Add($"127.0.0.1:{port}");
        });

        GossipNode[] hosts = [await StartAsync(0), await StartAsync(1)];
        await NodeCluster.UntilAsync(hosts[0], view => Alive(view) == 2);
        Assert.Contains("ExpectedHosts", await DegradedAsync(hosts[0]));

        hosts = [.. hosts, await StartAsync(2)];
        var views = await Task.WhenAll(hosts.Select(host => NodeCluster.UntilAsync(host, view => view.Voters is not null)));
        Assert.Single(views.Select(view => view.Voters!.Row).Distinct());
        Assert.Equal(["host-0", "host-1", "host-2"], views[0].Voters!.Names.ToArray());

        foreach (var host in hosts[1..]) await host.DisposeAsync(); // at once, with no time to hand over a vote
        await NodeCluster.UntilAsync(hosts[0], view => Alive(view) == 1);
        Assert.Contains("start or reconnect host-1, host-2", await DegradedAsync(hosts[0]));
    }

    [SystemTest]
    [Theory, InlineData(1, 3, true), InlineData(3, 3, false)]
    public async Task A_lease_survives_the_replacement_of_every_host(int hosts, int replacements, bool startsFirst)
    {
        await using var cluster = new NodeCluster();
        var (running, started) = (new Queue<GossipNode>(), 0);
        async Task StartAsync() => running.Enqueue(await cluster.StartAsync($"host-{started++}", options =>
        {
            options.Seeds.Clear();
            foreach (var host in running) options.Seeds.Add(host.Address.ToString());
        }));
        for (var i = 0; i < hosts; i++) await StartAsync();
        await NodeCluster.UntilAsync(running.Peek(), view => view.Voters?.Names.Length == hosts);
        var name = new ObjectName("Lease", "default", "leader");
        var cancel = TestContext.Current.CancellationToken;
        var created = await running.Peek().AskAsync(new CreateObject(name, "coordination.k8s.io/v1", []), cancel);

        for (var i = 0; i < replacements; i++)
        {
            if (startsFirst) await StartAsync();
            await running.Dequeue().StopAsync(cancel);
            if (!startsFirst) await StartAsync();
        }

        string[] names = [.. running.Select(host => host.Name)];
        await NodeCluster.UntilAsync(running.Peek(), view => view.Voters?.Names.SequenceEqual(names) == true);
        var read = await running.Peek().AskAsync(new ReadObject(name), cancel);
        Assert.Equal(Assert.IsType<ObjectStored>(created).Object.Uid, Assert.IsType<ObjectStored>(read).Object.Uid);
    }

    [Fact, SystemTest]
    public async Task A_third_host_has_started_only_when_all_three_vote()
    {
        await using var cluster = new AspNetCore.Tests.WebCluster();
        await cluster.StartAsync(Create("first"));
        await cluster.StartAsync(Create("second"));
        await using var third = Create("third");

        await third.StartAsync().WaitAsync(TestTimeout.Hang);

        var view = await third.Services.GetRequiredService<GossipNode>().LookAsync(TestContext.Current.CancellationToken);
        Assert.Equal(["first", "second", "third"], view.Voters!.Names.ToArray());

        WebApplication Create(string name)
        {
            var app = cluster.CreateBuilder(name, _ => { }).Build();
            app.Urls.Add("http://127.0.0.1:0");
            return app;
        }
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
