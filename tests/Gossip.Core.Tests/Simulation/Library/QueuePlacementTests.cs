using Gossip.Core.Groups;
using Gossip.Core.Queues;
using Gossip.Core.Wire;
using Gossip.Simulation.Queues;

namespace Gossip.Simulation.Tests.Library;

public sealed class QueuePlacementTests
{
    [Theory]
    [InlineData("aaaab")]
    [InlineData("baaaa")]
    [InlineData("aabaa")]
    public void The_copies_are_in_different_zones(string zones)
    {
        var cluster = HostCluster.Start(5, zones);

        cluster.Enqueue(cluster.Nodes[1], "item");

        Assert.Equal("ab", string.Concat(cluster.Holders.Select(node => zones[node.Index]).Order()));
    }

    [Fact]
    public void A_cordon_moves_the_items_unless_no_other_host_can_take_them()
    {
        var cluster = HostCluster.Start(3);
        cluster.EnqueueMany(cluster.Nodes[0], 50);
        var first = cluster.Holders[0];

        cluster.Cordon(first);
        cluster.Run(5);
        Assert.Equal(cluster.Nodes.Except([first]), cluster.Holders);

        foreach (var node in cluster.Holders) cluster.Cordon(node);
        cluster.Run(5);
        Assert.Equal([50, 50], cluster.Holders.Select(node => HostCluster.StoreOf(node)!.Backlog.Count));
    }

    [Fact]
    public void A_cordoned_host_starts_jobs_only_if_no_other_host_can()
    {
        var cluster = HostCluster.Start(3);
        var started = new int[2];
        cluster.Serve(cluster.Nodes[0], _ => started[0]++);
        cluster.Serve(cluster.Nodes[1], _ => started[1]++);
        cluster.Cordon(cluster.Nodes[0]);
        cluster.Run(5);

        cluster.EnqueueMany(cluster.Nodes[2], 10);
        cluster.Run(5);
        Assert.Equal([0, 10], started);

        cluster.Cordon(cluster.Nodes[1]);
        cluster.Run(5);
        cluster.EnqueueMany(cluster.Nodes[2], 4, first: 10);
        cluster.Run(5);
        Assert.Equal(14, started.Sum());
    }

    [Fact]
    public void Only_matching_hosts_store_items_and_an_enqueue_fails_below_the_minimum()
    {
        var cluster = HostCluster.Start(5);
        var racks = GroupRules.TryRead("""
            {"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":
              {"nodeSelectorTerms":[{"matchExpressions":[{"key":"rack","operator":"In","values":["r2","r3","r4"]}]}]}}}
            """)!;
        cluster.Store(new QueueSpec(1, Copies: 3, MinCopies: 3, racks));
        Assert.Equal(QueueStatus.Done, cluster.Enqueue(cluster.Nodes[0], "first").Status);
        Assert.Equal(cluster.Nodes[2..], cluster.Holders);

        var backup = cluster.Holders.First(node => HostCluster.StoreOf(node)!.Index.Owned.IsEmpty);
        backup.Kill();
        Assert.Equal(QueueStatus.TooFewCopies, cluster.Enqueue(cluster.Nodes[0], "during the failure").Status);
        Assert.Equal(QueueStatus.TooFewCopies, cluster.Enqueue(cluster.Nodes[0], "afterwards").Status);
        Assert.Contains(QueueHealth.TooFewHosts, cluster.Problems(cluster.Holders[0]));

        backup.Start();
        cluster.Run(5);
        Assert.Equal(QueueStatus.Done, cluster.Enqueue(cluster.Nodes[0], "afterwards").Status);
    }

    [SystemTest]
    [Fact]
    public void Ids_stay_unique_and_every_item_runs_once_when_the_number_of_shards_changes()
    {
        var cluster = HostCluster.Start(5, queueMemory: 20_000);
        cluster.EnqueueMany(cluster.Nodes[0], 400);

        foreach (var shards in (int[])[16, 3])
        {
            cluster.Store(QueueSpec.Default with { Shards = shards });
            Assert.All(["0", "17", "399"], id => Assert.Equal(QueueStatus.Duplicate, cluster.Enqueue(cluster.Nodes[1], id).Status));
            Assert.Null(QueueLayouts.Misplaced(cluster.World, HostCluster.Queue));
            Assert.Equal(800, cluster.Holders.Sum(node => HostCluster.StoreOf(node)!.Backlog.Count));
        }
        List<string> listed = [], started = [];
        for (QueueCursor? next = QueueCursor.Start; next is { } cursor;)
        {
            var page = cluster.Call(cluster.Nodes[2], cursor.Call(QueueOperation.List) with { Limit = 100 });
            listed.AddRange(page.Items.Select(item => item.Id));
            next = cursor.Next(page);
        }
        cluster.Serve(cluster.Nodes[4], item => started.Add(item.Id), concurrency: 1);
        cluster.Run(10);

        var all = Enumerable.Range(0, 400).Select(id => $"{id}").Order().ToList();
        Assert.Equal(all, listed.Order());
        Assert.Equal(all, started.Order());
    }

    [Fact]
    public void A_wait_for_a_lost_item_ends()
    {
        var cluster = HostCluster.Start(4);
        var key = cluster.Enqueue(cluster.Nodes[0], "item").Key;
        var survivor = cluster.Nodes.Except(cluster.Holders).First();

        foreach (var home in cluster.Holders) home.LosePower();

        Assert.Equal(QueueStatus.Lost, cluster.Call(survivor, QueueCall.Of(QueueOperation.Watch, "item", key), seconds: 90).Status);
    }

    /// <summary>Work is what a host writes to its log, and what it sends as an owner or a home.</summary>
    [Fact]
    [SystemTest]
    public void The_busiest_of_30_hosts_does_at_most_twice_an_even_share_of_a_sharded_queue()
    {
        const int Hosts = 30, Items = 12_000;
        var cluster = HostCluster.Start(Hosts);
        cluster.Run(10);
        cluster.Store(QueueSpec.Default with { Shards = 64 });
        var runs = new int[Hosts];
        foreach (var node in cluster.Nodes) cluster.Serve(node, _ => runs[node.Index]++);
        cluster.Run(3);
        cluster.Sent.Clear();
        cluster.LoggedBytes.Clear();

        cluster.EnqueueMany(cluster.Nodes[0], Items);
        cluster.Run(3);

        Assert.Equal(Items, runs.Sum());
        var logged = Share(node => cluster.LoggedBytes.GetValueOrDefault(node));
        var sent = Share(node => ((MessageKind[])[MessageKind.QueuePush, MessageKind.QueueGrant, MessageKind.QueueResults])
            .Sum(kind => cluster.Sent.GetValueOrDefault((node, kind))));
        var ran = Share(node => runs[node]);
        TestContext.Current.TestOutputHelper!.WriteLine($"times an even share: log {logged:0.00}, sent {sent:0.00}, runs {ran:0.00}");
        Assert.All([logged, sent, ran], share => Assert.InRange(share, 1, 2));

        static double Share(Func<int, long> work) => Enumerable.Range(0, Hosts).Max(work) / Enumerable.Range(0, Hosts).Average(work);
    }
}
