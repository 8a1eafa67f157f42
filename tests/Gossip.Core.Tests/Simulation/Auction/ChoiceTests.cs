using Gossip.Core.Primitives;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Which node the auction chooses.</summary>
public sealed class ChoiceTests
{
    const string High = """ "priorityClassName":"major", """;

    const string Spread = """
        "topologySpreadConstraints":[{"maxSkew":1,"topologyKey":"kubernetes.io/hostname","whenUnsatisfiable":"DoNotSchedule",
        "labelSelector":{"matchLabels":{"app":"shop"}}}],
        """;

    [Fact]
    public void Pods_without_requests_are_shared_out_by_the_size_of_the_nodes()
    {
        var cluster = new LoadedCluster([8, 8, 1]).Deploy("a", 1, 250, LoadedCluster.On(0)).Deploy("b", 1, 250, LoadedCluster.On(1)).Run(2);
        for (var i = 0; i < 17; i++) cluster.Deploy($"web{i}");
        Assert.Equal([8, 8, 1], cluster.Run(3).Counts("web"));
    }

    [Fact]
    public void A_single_pod_meets_its_preference()
    {
        var cluster = new LoadedCluster([.. Enumerable.Repeat(4, 12)]);
        for (var i = 0; i < 10; i++) cluster.Deploy($"web{i}", cpu: 10, spec: LoadedCluster.Prefers(5));
        Assert.Equal(10, cluster.Run(3).Counts()[5]);
    }

    [Theory, InlineData(1UL, 0), InlineData(2UL, 0), InlineData(3UL, 0), InlineData(4UL, 100), InlineData(5UL, 200), InlineData(6UL, 300)]
    public void Namespaces_that_fail_over_together_share_the_nodes(ulong seed, int delay)
    {
        var cluster = new LoadedCluster([4, 4, 4, 4], seed: seed).Deploy("a", 1, 100, LoadedCluster.On(0));
        cluster.Deploy("b", 1, 100, LoadedCluster.On(1)).Run(2).OnlyOn(3, () =>
        {
            for (var i = 0; i < 12; i++) cluster.Deploy($"web{i}", cpu: 300, @namespace: $"team{i}");
        });
        foreach (var node in cluster.World.Nodes) node.SyncDelay = TimeSpan.FromMilliseconds(delay);
        var network = cluster.World.Network;
        network.Faults = network.Faults with { Stragglers = 0.5, StragglerDelay = TimeSpan.FromMilliseconds(delay) };
        cluster.World.Nodes[3].LosePower();
        Assert.All(cluster.Run(20).Counts("web")[..3], count => Assert.InRange(count, 3, 5));
    }

    [Theory, InlineData(1UL), InlineData(2UL), InlineData(3UL)]
    public void A_tight_failover_starts_no_pod_only_to_evict_it(ulong seed)
    {
        var cluster = new LoadedCluster([2, 2, 2, 12], seed: seed);
        cluster.OnlyOn(3, () =>
        {
            for (var i = 0; i < 6; i++)
                cluster.Deploy($"low{i}", cpu: 1000, @namespace: $"a{i}").Deploy($"high{i}", 1, 1000, High, @namespace: $"b{i}");
        });
        cluster.World.Nodes[3].LosePower();
        Assert.Equal(6, cluster.Run(20, () => cluster.Counts("low").Sum() == 0).Counts("high").Sum());
    }

    [Fact]
    public void A_pod_with_a_host_port_preempts_where_the_port_is_free()
    {
        var cluster = new LoadedCluster([4, 4]).Deploy("batch", 1, 4000).Run(2);
        cluster.Deploy("proxy", 2, 500, High, container: """ "ports":[{"containerPort":80,"hostPort":80}], """);
        Assert.Equal([1, 1], cluster.Run(3).Counts("proxy"));
    }

    [Theory, InlineData(1), InlineData(3)]
    public void Preemption_spends_a_budget_once(int namespaces)
    {
        var cluster = new LoadedCluster([4, 4, 4, 4, 4, 4]).Deploy("batch", 3, 3000).Run(2).Deploy("db", 3, 3000);
        cluster.Operators.Budget("db", "maxUnavailable", "1");
        cluster.Run(3);
        for (var i = 0; i < namespaces; i++) cluster.Deploy("urgent", 3 / namespaces, 3000, High, @namespace: $"team{i}");
        Assert.Equal(3, cluster.Run(6).Counts("urgent").Sum());
        Assert.Equal(2, cluster.Counts("db").Sum());
    }

    [Theory, InlineData(1UL), InlineData(2UL), InlineData(3UL), InlineData(4UL), InlineData(5UL), InlineData(6UL), InlineData(7UL)]
    public void A_chain_of_preferences_across_priorities_is_met_without_a_stall(ulong seed)
    {
        static string Likes(string app) => $$"""
            "affinity":{"podAffinity":{"preferredDuringSchedulingIgnoredDuringExecution":[{"weight":100,"podAffinityTerm":
            {"topologyKey":"kubernetes.io/hostname","namespaceSelector":{},"labelSelector":{"matchLabels":{"app":"{{app}}"} } } }]} },
            """;
        var cluster = new LoadedCluster([4, 4, 4, 4], seed: seed).Deploy("db", @namespace: "a").UntilAnswered();
        cluster.Deploy("api", spec: High + Likes("db"), @namespace: "b").UntilAnswered();
        cluster.Deploy("web", spec: High + Likes("api"), @namespace: "c");
        Assert.Equal(3, cluster.Run(2).Counts().Max());
    }

    [Fact]
    public void Pods_that_fit_nowhere_and_keep_retrying_hold_up_no_other_namespace()
    {
        var cluster = new LoadedCluster([4, 4, 4]).Deploy("old").Run(2);
        for (var second = 0; second < 8; second++)
        {
            cluster.Deploy($"huge{second}", 1, 9000, High, @namespace: $"a{second}");
            if (second == 0) cluster.Deploy("small", @namespace: "b");
            cluster.Run(1);
        }
        Assert.Equal(1, cluster.Counts("small").Sum());
    }

    [Fact]
    public void Every_replica_meets_its_preference_while_there_is_room() =>
        Assert.Equal([0, 0, 6], new LoadedCluster([8, 8, 4]).Deploy("web", 6, 600, LoadedCluster.Prefers(2)).Run(3).Counts());

    [Theory, InlineData("default"), InlineData("other")]
    public void A_pod_that_few_nodes_can_take_goes_before_one_that_fits_anywhere(string @namespace)
    {
        var cluster = new LoadedCluster([4, 3, 8]);
        var avoidsSmallNode = """
            "affinity":{"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[{"matchExpressions":
            [{"key":"kubernetes.io/hostname","operator":"NotIn","values":["n01"]}]}]}}},
            """;
        cluster.OnlyOn(2, () => cluster.Deploy("web", 1, 2500).Deploy("db", 1, 2500, avoidsSmallNode, @namespace: @namespace));
        cluster.World.Nodes[2].LosePower();
        Assert.Equal([1, 1, 0], cluster.Run(20).Counts());
    }

    [Fact]
    public void Of_equal_victims_the_one_that_can_run_elsewhere_goes()
    {
        var cluster = new LoadedCluster([4, 3]).Deploy("web", 1, 1500).Run(2).Deploy("logs", 1, 1500, kind: "DaemonSet").Run(2);
        cluster.Deploy("urgent", 1, 2000, High + LoadedCluster.On(0)).Run(5);
        Assert.Equal([[0, 1], [1, 1], [1, 0]], ((string[])["web", "logs", "urgent"]).Select(cluster.Counts));
    }

    [Fact]
    public void The_retry_of_a_Job_avoids_the_node_where_it_failed_late()
    {
        var cluster = new LoadedCluster([4, 32]).Deploy("work", spec: """ "restartPolicy":"Never", """, kind: "Job").Run(30);
        Assert.Equal(1, cluster.World.Nodes[1].Runtime.CrashAll());
        Assert.Equal([1, 0], cluster.Run(20).Counts());
    }

    [Fact]
    public void A_pod_that_names_its_node_ignores_a_cordon()
    {
        var cluster = new LoadedCluster([4, 4]);
        cluster.Operators.Cordon(1);
        Assert.Equal([0, 1], cluster.Run(2).Deploy("repair", spec: """ "nodeName":"n01", """).Run(3).Counts());
    }

    [Fact]
    public void Memory_pressure_evicts_the_pod_beyond_its_request_and_keeps_new_pods_away()
    {
        var cluster = new LoadedCluster([16, 4]).Uses("hog", 2).Deploy("hog").Deploy("idle").Run(2);
        Assert.Equal([2, 0], cluster.Counts());
        cluster.Use.LowOnMemory.Add(0);
        cluster.Run(35).Deploy("plain", 2).Deploy("sized", 2, 3000).Run(3);
        Assert.Equal([[0, 1], [1, 0], [0, 2], [1, 1]], ((string[])["hog", "idle", "plain", "sized"]).Select(cluster.Counts));
    }

    [Fact]
    public void Bids_count_what_pods_and_other_programs_use()
    {
        var cluster = new LoadedCluster([4, 4, 4]).Uses("hog", 1).Deploy("hog", spec: LoadedCluster.On(0));
        cluster.Use.Others[1] = new Load(3900, 0);
        cluster.Deploy("idle", 3, spec: LoadedCluster.On(2)).Run(60);
        Assert.Equal([0, 0, 1], cluster.Deploy("one").Run(2).Counts("one"));
        Assert.Equal(0, cluster.Deploy("many", 3).Run(2).Counts("many")[1]);
    }

    [Fact]
    public void A_pod_that_fails_over_weighs_what_it_used_before()
    {
        var cluster = new LoadedCluster([2, 8, 16]).Uses("large", 3).Deploy("large");
        cluster.Use.Others[1] = new Load(0, 2 * LoadedCluster.GiB);
        cluster.Run(60).World.Nodes[2].LosePower();
        Assert.Equal([0, 1, 0], cluster.Run(20).Counts());
    }

    [Fact]
    public void Neither_a_new_node_nor_another_app_stops_a_pod_with_a_hard_spread()
    {
        var cluster = new LoadedCluster([4, 4, 4]);
        cluster.World.Nodes[2].LosePower();
        var before = cluster.Run(15).Deploy("shop", 6, spec: Spread).Run(15).Runs;
        cluster.World.Nodes[2].Start();
        cluster.Run(15).Deploy("blog", 2, spec: Spread.Replace("shop", "blog"), @namespace: "other").Run(30);
        Assert.Equal(6, before.Intersect(cluster.Runs).Count());
    }

    [Theory, InlineData(1UL), InlineData(2UL), InlineData(3UL)]
    public void A_hard_spread_holds_when_other_namespaces_take_the_capacity_that_its_round_counted_on(ulong seed)
    {
        var cluster = new LoadedCluster([4, 4, 4], seed: seed);
        for (var i = 0; i < 2; i++) cluster.Deploy("large", 1, 3500, @namespace: $"team{i}");
        var counts = cluster.Deploy("shop", 45, 100, Spread).Run(10).Counts("shop");
        Assert.InRange(counts.Min(), Math.Max(5, counts.Max() - 1), 15);
    }

    [Theory, InlineData(1UL), InlineData(2UL), InlineData(3UL)]
    public void A_hard_spread_of_hundreds_of_pods_holds_when_awards_are_declined(ulong seed)
    {
        var cluster = new LoadedCluster([4, 4, 4], seed: seed);
        for (var i = 0; i < 2; i++) cluster.Deploy("large", 1, 3500, @namespace: $"team{i}");
        var counts = cluster.Deploy("shop", 300, 30, Spread).Run(10).Counts("shop");
        Assert.InRange(counts.Min(), Math.Max(16, counts.Max() - 1), 100);
    }

    [Fact]
    public void A_hard_spread_does_not_count_on_an_award_without_a_response()
    {
        var cluster = new LoadedCluster([4, 4, 4]).Deploy("shop", 300, 30, Spread);
        var world = cluster.World;
        bool IsAwarding(SimNode node) => node.Machine!.Auctioneer.Rounds.Any(round => round.Awards.Count == 3);
        Assert.True(world.RunUntil(() => world.Nodes.Any(IsAwarding), 5.Seconds(), TimeSpan.FromMilliseconds(0.01)));
        var silent = world.Nodes.First(node => !IsAwarding(node));
        silent.Pause();
        Assert.Equal(1, cluster.Run(2).Counts().Max());
        silent.Resume();
        Assert.Equal([100, 100, 100], cluster.Run(20).Counts());
    }
}
