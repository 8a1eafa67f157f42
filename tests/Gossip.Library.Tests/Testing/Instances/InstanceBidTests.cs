using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Testing.Tests.Instances;

public sealed class InstanceBidTests
{
    int shift;

    /// <summary>Each key has another best host.</summary>
    WebApplication Build(TestHost host)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore();
        builder.Services.AddRouting().AddGossip(gossip => gossip.AddInstances<string>("room", (_, _, stop) => Clusters.Idle(stop), room =>
        {
            room.IdleTimeout = TimeSpan.FromSeconds(5);
            room.Bid(key => key == "nowhere" ? Bid.Decline("unknown room") : BestFor(int.Parse(key, null)) == host.Index ? 1 : 0);
        }));
        var app = builder.Build();
        app.MapGet("/{id}", (HttpContext http) => http.GetInstance().Node)
            .RouteToInstance("room", "id", route => route.StartWith((_, _) => "new"));
        return app;
    }

    int BestFor(int key) => (key + Volatile.Read(ref shift)) % 3;

    [Fact]
    public async Task Each_key_starts_and_wakes_on_its_best_host_whichever_host_gets_the_request()
    {
        await using var cluster = await TestCluster.StartAsync(3, Build);
        using var client = cluster.Hosts[0].CreateClient();
        var keys = Enumerable.Range(0, 24).ToArray();
        await cluster.RunAsync(cluster.Hosts[0].Get<IGossipInstances>().StartAsync("room", "nowhere", "new"));

        for (; shift < 2; shift++)
        {
            var hosts = await cluster.RunAsync(Task.WhenAll(keys.Select(key => client.GetStringAsync($"/{key}"))));

            Assert.Equal(keys.Select(key => cluster.Hosts[BestFor(key)].Name), hosts);
            await cluster.AdvanceUntilAsync(() => cluster.HostsRunning("room").Count == 0);
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        }
    }
}
