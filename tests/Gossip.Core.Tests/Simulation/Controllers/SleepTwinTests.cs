using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Whatever a service would have survived awake, it survives asleep. GOSSIP_SEEDS gives more random runs.</summary>
public class SleepTwinTests
{
    public static TheoryData<string> Changes => [.. SleepingShop.Changes.Keys];

    public static TheoryData<int> Seeds =>
        [.. Enumerable.Range(1, int.Parse(Environment.GetEnvironmentVariable("GOSSIP_SEEDS") ?? "3", CultureInfo.InvariantCulture))];

    [SystemTest]
    [Theory, MemberData(nameof(Seeds))]
    public void A_sleeper_serves_whenever_its_twin_does(int seed)
    {
        var random = new Random(seed);
        var twin = new SleepingShop(sleeps: false, (ulong)seed);
        var sleeper = new SleepingShop(sleeps: true, (ulong)seed).UntilAsleep();
        List<string> history = [];
        var wakes = 0;
        for (var step = 0; step < 16; step++)
        {
            foreach (var name in (string[])["app", "db"])
            {
                var through = random.Next(3);
                if (!twin.Serves(name, through)) continue;
                if (sleeper.NodeOf(name) is null) wakes++;
                Assert.True(sleeper.Serves(name, through), $"{name} fails after {string.Join(", ", history)}");
            }
            var (what, act) = Choose(random);
            var before = random.Next(15_000).Milliseconds();
            var after = random.Next(15_000).Milliseconds();
            history.Add(what);
            foreach (var shop in (SleepingShop[])[twin, sleeper])
            {
                shop.Cluster.For(before);
                act(shop);
                shop.Cluster.For(after);
            }
        }
        Assert.NotEqual(0, wakes);
    }

    [SystemTest]
    [Theory, MemberData(nameof(Changes))]
    public void It_wakes_again_and_again_after_what_would_reject_a_new_pod(string change)
    {
        var shop = new SleepingShop().UntilAsleep();
        SleepingShop.Changes[change](shop);
        for (var round = 0; round < 2; round++)
        {
            shop.Cluster.For(20.Seconds());
            Assert.True(shop.Serves("app") && shop.Serves("db"));
            Assert.Equal("n00", shop.NodeOf("db"));
        }
    }

    [Fact]
    public void Its_deleted_claim_outlasts_a_crash_of_its_node()
    {
        var shop = new SleepingShop().UntilAsleep();
        SleepingShop.Changes["delete claim"](shop);
        shop.Cluster.For(2.Seconds()).Kill(0).For(20.Seconds()).Restart(0).For(5.Seconds());
        Assert.True(shop.Serves("db"));
    }

    [Fact]
    public void It_stays_awake_until_its_secret_is_back()
    {
        var shop = new SleepingShop().UntilAsleep();
        SleepingShop.Changes["delete secret"](shop);
        Assert.Contains("Secret login", shop.Cluster.For(30.Seconds()).Object("Deployment/db").StaysAwakeBecause, StringComparison.Ordinal);
        Assert.NotNull(shop.NodeOf("db"));
        shop.Restore();
        Assert.Empty(shop.Cluster.For(30.Seconds()).Launches());
    }

    [Fact]
    public void Others_take_its_capacity_last_and_give_it_back_if_they_can_move()
    {
        var shop = new SleepingShop().UntilAsleep();
        SleepingShop.Changes["large neighbour"](shop);
        shop.Cluster.For(5.Seconds());
        Assert.Matches("n01|n02", shop.NodeOf("large"));

        shop.Restore();
        shop.Cordon(1, true);
        shop.Cordon(2, true);
        shop.AddNeighbour("worker", "300m");
        shop.Cluster.Until(() => shop.NodeOf("worker") == "n00");
        Assert.False(shop.Serves("db"));
        Assert.Equal("n00", shop.NodeOf("worker"));

        shop.Cordon(1, false);
        shop.Cluster.Until(() => shop.NodeOf("db") == "n00").For(5.Seconds());
        Assert.Equal("n01", shop.NodeOf("worker"));
    }

    [Fact]
    public void It_keeps_its_quota_until_it_is_scaled_down()
    {
        var shop = new SleepingShop().UntilAsleep();
        shop.Cluster.ApplyOn(0, "ResourceQuota/all", """{"hard":{"pods":"2"}}""").For(2.Seconds());
        shop.AddNeighbour("worker", "10m");
        Assert.Empty(shop.Cluster.For(10.Seconds()).Launches());
        Assert.Single(shop.Cluster.ApplyOn(0, "Deployment/app", """{"replicas":0}""").For(10.Seconds()).Launches());
        shop.Cluster.ApplyOn(0, "Deployment/app", """{"replicas":1}""").For(2.Seconds());
        Assert.False(shop.Serves("app"));
    }

    [Fact]
    public void An_edit_in_its_sleep_does_not_give_its_quota_away()
    {
        var shop = new SleepingShop().UntilAsleep();
        shop.Cluster.ApplyOn(0, "ResourceQuota/all", """{"hard":{"pods":"2"}}""").For(2.Seconds());
        shop.AddNeighbour("worker", "10m");
        shop.Cluster.For(2.Seconds()).SlowDisk(1, 500.Milliseconds()).SlowDisk(2, 500.Milliseconds());
        shop.Deploy("app", "", """ "args":["2"], """);
        shop.Cluster.Watch(10.Seconds(), _ => Assert.Null(shop.NodeOf("worker")));
    }

    [Fact]
    public void Pods_that_fit_elsewhere_only_one_at_a_time_do_not_give_way()
    {
        var shop = new SleepingShop().UntilAsleep();
        shop.Cordon(1, true);
        shop.Cordon(2, true);
        shop.AddNeighbour("first", "150m");
        shop.AddNeighbour("second", "150m");
        shop.Cluster.For(5.Seconds());
        shop.Cordon(1, false);
        shop.AddNeighbour("third", "200m");
        shop.Cluster.For(5.Seconds());

        Assert.False(shop.Serves("db"));
        Assert.All(["first", "second"], name => Assert.NotNull(shop.NodeOf(name)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_pod_of_another_namespace_gives_way_only_if_it_came_during_the_sleep(bool cameLater)
    {
        var shop = new SleepingShop().UntilAsleep();
        shop.Cordon(1, true);
        shop.Cordon(2, true);
        var spec = Workloads.Spec("\"replicas\":1", """ "resources":{"requests":{"cpu":"80m"}} """, "");
        shop.Cluster.ApplyOn(0, new ObjectName("Deployment", "other", "guest"), spec).Until(() => shop.NodeOf("guest") == "n00");
        if (!cameLater) Assert.True(shop.Serves("db"));
        shop.Cluster.For(15.Seconds());
        shop.AddNeighbour("filler", "80m", """ "nodeSelector":{"disk":"ssd"}, """);
        shop.Cordon(1, false);

        Assert.Equal(cameLater, shop.Serves("db"));
    }

    [Fact]
    public void It_does_not_keep_out_a_pod_that_could_have_preempted_it()
    {
        var shop = new SleepingShop().UntilAsleep();
        shop.AddNeighbour("urgent", "10m", SleepingShop.AgainstDatabase + """ "priorityClassName":"system-cluster-critical", """);
        shop.Cluster.For(5.Seconds());
        Assert.Equal("n00", shop.NodeOf("urgent"));
    }

    [Fact]
    public void A_drain_ends_its_right_to_the_node_and_an_uncordon_restores_it()
    {
        var shop = new SleepingShop().UntilAsleep();
        shop.Cordon(0, true);
        shop.EvictSleepers(0);
        shop.Cordon(0, false);
        shop.Cordon(0, true);
        Assert.True(shop.Serves("db"));

        shop.UntilAsleep().EvictSleepers(0);
        shop.Cluster.For(2.Seconds());
        Assert.False(shop.Serves("db"));
    }

    [Fact]
    public void A_pod_that_can_run_elsewhere_leaves_a_cordoned_node_unless_it_has_files_there()
    {
        var shop = new SleepingShop();
        shop.Deploy(
            "files", """ "volumes":[{"name":"v","hostPath":{"path":"/srv"}}], """, """ "volumeMounts":[{"name":"v","mountPath":"/v"}], """);
        shop.Cluster.For(2.Seconds());
        string[] before = [shop.NodeOf("app")!, shop.NodeOf("files")!];
        shop.UntilAsleep();
        foreach (var node in before) shop.Cordon(node[^1] - '0', true);
        Assert.True(shop.Serves("app") && shop.Serves("files"));
        Assert.DoesNotContain(shop.NodeOf("app"), before);
        Assert.Equal(before[1], shop.NodeOf("files"));
    }

    [Fact]
    public void An_app_wakes_after_its_database_and_without_one_that_is_stopped()
    {
        var shop = new SleepingShop().UntilAsleep();
        var runtime = shop.Cluster.World.Nodes[0].Runtime;
        runtime.Faults = runtime.Faults with { ActionFails = 1 };
        Assert.False(shop.Serves("app"));
        Assert.NotNull(shop.NodeOf("db"));
        Assert.Null(shop.NodeOf("app"));
        runtime.Faults = runtime.Faults with { ActionFails = 0 };
        Assert.True(shop.Serves("app"));

        shop.UntilAsleep().Cluster.ApplyOn(0, "Deployment/db", """{"replicas":0}""");
        Assert.True(shop.Serves("app"));
    }

    static (string What, Action<SleepingShop> Act) Choose(Random random)
    {
        var node = random.Next(3);
        var change = SleepingShop.Changes.ElementAt(random.Next(SleepingShop.Changes.Count));
        return random.Next(10) switch
        {
            0 or 1 => ("restore", shop => shop.Restore()),
            2 => ($"crash {node}", shop => shop.Cluster.Kill(node).For(1.Seconds()).Restart(node).For(5.Seconds())),
            3 => ($"cut off {node}", shop => shop.Cluster.Partition(node..(node + 1)).For(2.Seconds()).Heal()),
            4 => ($"restore and reboot {node}", shop => Reboot(shop, node)),
            _ => (change.Key, change.Value),
        };
    }

    /// <summary>The twins' apps may be on different nodes, so the one that loses its pod must be able to start another.</summary>
    static void Reboot(SleepingShop shop, int node)
    {
        shop.Restore();
        shop.Cluster.For(2.Seconds()).LoseMachine(node).For(30.Seconds()).Restart(node).For(20.Seconds());
    }
}
