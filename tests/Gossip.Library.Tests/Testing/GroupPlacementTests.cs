using Gossip.Core.Templates;
using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Testing.Tests;

/// <summary>Where singletons and shards run, and queues are stored.</summary>
public sealed class GroupPlacementTests
{
    static readonly TimeSpan Settling = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Labels_neighbours_and_taints_decide_where_singletons_and_shards_run()
    {
        await using var cluster = await TestCluster.StartAsync(4, (host, services) => services.AddGossip(gossip =>
        {
            gossip.Labels["rack"] = $"r{host.Index}";
            if (host.Index == 3) gossip.Taints.Add(new Taint("dedicated", "gpu", TaintEffect.NoSchedule));
            gossip.AddWorkload("db", 1, (_, stop) => Clusters.Idle(stop), workload => workload.OnHostsWith("rack", "r0"))
                .AddSingleton("near", Idle, singleton => singleton.NextTo("db"))
                .AddSingleton("fussy", Idle, singleton => singleton.PreferHostsWith("rack", "r2"))
                .AddSingleton("tainted", Idle, singleton => singleton.OnHostsWith("rack", "r3"))
                .AddSingleton("nowhere", Idle, singleton => singleton.OnHostsWith("gpu"))
                .AddShards("parts", 6, (_, stop) => Clusters.Idle(stop), set => set.ApartFrom("db"));
        }));
        await cluster.AdvanceAsync(Settling);

        Assert.Equal(["db near", "parts parts parts", "fussy parts parts parts", "tainted"], cluster.Hosts.Select(Running));

        await cluster.Hosts[2].KillAsync();
        await cluster.AdvanceAsync(Settling);
        Assert.Single(cluster.HostsRunning("fussy").Except([cluster.Hosts[3]]));

        await cluster.Hosts[2].RestartAsync();
        await cluster.AdvanceAsync(Settling);
        Assert.Equal([cluster.Hosts[2]], cluster.HostsRunning("fussy"));

        static string Running(TestHost host) => string.Join(' ', host.Running);
    }

    [Fact]
    public async Task A_host_without_the_handler_obeys_the_queues_options_until_a_deploy_removes_them()
    {
        var minCopies = 3;
        await using var cluster = await TestCluster.StartAsync(3, (host, services) => services.AddGossip(gossip =>
        {
            if (host.Index == 0)
                gossip.AddQueue<int>("mail", (_, _, _) => Task.CompletedTask, queue =>
                {
                    if (minCopies > 1) (queue.Shards, queue.Copies, queue.MinCopies) = (8, 3, minCopies);
                });
        }));
        var queues = cluster.Hosts[1].Get<IGossipQueues>();
        await cluster.RunAsync((await cluster.RunAsync(queues.EnqueueAsync("mail", 1))).WaitAsync());

        await cluster.Hosts[2].StopAsync();
        var error = await Assert.ThrowsAsync<QueueException>(() => cluster.RunAsync(queues.EnqueueAsync("mail", 2)));
        Assert.Equal(QueueError.Unavailable, error.Error);
        Assert.Contains("fewer than 3 hosts", error.Message);

        minCopies = 1;
        await cluster.Hosts[0].StopAsync();
        await cluster.Hosts[0].RestartAsync();
        await cluster.AdvanceAsync(Settling);
        await cluster.RunAsync((await cluster.RunAsync(queues.EnqueueAsync("mail", 3))).WaitAsync());
    }

    [Fact]
    public async Task Bad_options_stop_the_host_with_their_names()
    {
        var error = await Assert.ThrowsAnyAsync<Exception>(() => Clusters.StartAsync(gossip => gossip
            .AddSingleton("importer", Idle, singleton => singleton.OnHostsWith("disk=ssd"))
            .AddShards("parts", 1, (_, stop) => Clusters.Idle(stop), set => set.NextTo("db").ApartFrom("db"))
            .AddQueue<int>("mail", (_, _, _) => Task.CompletedTask, queue => (queue.Shards, queue.MinCopies) = (65, 3)), hosts: 1));

        Assert.All(
            ["importer: OnHostsWith: 'disk=ssd'", "parts: it must be both next to and apart from db", "Shards: 65", "MinCopies: 3"],
            text => Assert.Contains(text, error.ToString()));
    }

    static Task Idle(SingletonContext context, CancellationToken stop) => Clusters.Idle(stop);
}
