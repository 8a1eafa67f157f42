using Gossip.Core.Moves;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Tests;

/// <summary>What a node makes of the use that it measures: moves, reports and evictions.</summary>
public sealed class MeasuredLoadTests
{
    const int SecondsToReport = 170;

    [Fact]
    public void A_burst_that_is_over_is_no_overload_on_any_node()
    {
        var cluster = new LoadedCluster([4, 16]).Uses("report", 3.8);
        cluster.OnlyOn(0, () => cluster.Deploy("report")).Run(90);
        Assert.All([0, 1], node => Assert.Contains("n00 is overloaded: it uses", Assert.Single(Plan(cluster, node)).Why));

        cluster.Uses("report", 0.1).Run(20);

        Assert.All([0, 1], node => Assert.Empty(Plan(cluster, node)));
    }

    [Fact]
    public void The_estimates_of_new_pods_are_no_overload_on_any_node()
    {
        var cluster = new LoadedCluster([1, 16]).Run(LoadedCluster.SecondsToMeasure);
        cluster.OnlyOn(0, () => Deploy(cluster, 12, gibibytes: 0.001));

        Assert.All([0, 1], node => Assert.DoesNotContain(Plan(cluster, node), move => move.Why.Contains("overloaded")));
    }

    [Fact]
    public void A_pod_that_uses_next_to_nothing_is_not_restarted_for_its_neighbour()
    {
        var cluster = new LoadedCluster([4, 4], "all").Uses("idle", 0.001).Uses("large", 3.9);

        Assert.Equal(0, cluster.OnlyOn(0, () => cluster.Deploy("idle").Deploy("large", kind: "StatefulSet")).Run(180).Moves);
    }

    [Fact]
    public void It_does_leave_a_node_that_other_programs_overload()
    {
        var cluster = new LoadedCluster([4, 4], "all").Uses("idle", 0.001);
        cluster.Use.Others[0] = new Load(0, (long)(3.9 * LoadedCluster.GiB));

        Assert.Equal(1, cluster.OnlyOn(0, () => cluster.Deploy("idle")).Run(180).Moves);
    }

    [Fact]
    public void A_request_gives_a_new_node_its_share_and_a_second_one_moves_nothing()
    {
        var cluster = new LoadedCluster([4, 4], "all");
        cluster.OnlyOn(0, () => Deploy(cluster, 8, gibibytes: 0.3)).Run(120);
        Assert.Equal(0, cluster.Moves);

        var uids = string.Join(',', Plan(cluster, node: 1).Select(move => move.Uid));
        cluster.Ask(new CreateObject(MoveSettings.Request, "v1", [PlanTests.Field(MoveSettings.Field, $"\"{uids}\"")]));

        for (var second = 0; second < 90 && cluster.Counts() is not [4, 4]; second++) cluster.Run(1, () => cluster.AreReady(8));

        // At once, while the last pod that has moved is not measured yet.
        Assert.Equal([4, 4], cluster.Counts());
        Assert.All([0, 1], node => Assert.Empty(Plan(cluster, node)));
        Assert.Equal([4, 4], cluster.Run(60).Counts());
    }

    [Theory]
    [InlineData("Deployment", "Run 'gossip rebalance --pods all'", "its workload has no other ready replica")]
    [InlineData("StatefulSet", "run 'kubectl annotate pod -n default large-0 gossip.dev/rebalance=true'", "StatefulSet")]
    public void A_lasting_overload_is_reported_with_its_pods_their_reasons_and_a_command(string kind, string command, string reason)
    {
        var cluster = new LoadedCluster([4, 4], "replicas").Uses("large", 2.5).Uses("small", 1.3);
        cluster.OnlyOn(0, () => cluster.Deploy("large", kind: kind).Deploy("small", kind: kind)).Run(60);
        Assert.Null(OverloadOf(cluster));

        var message = OverloadOf(cluster.Run(SecondsToReport - 60));

        Assert.StartsWith("the node uses 0% of its CPU and 9", message);
        Assert.Contains(command, message);
        Assert.Matches($"default/large-[^ ]+ uses 62% and stays: [^.]*{reason}.*default/small-[^ ]+ uses 32%", message);
        Assert.Null(OverloadOf(cluster.Uses("large", 1).Run(20)));
    }

    [Fact]
    public void An_overload_that_no_move_can_end_names_other_programs_and_asks_for_a_machine()
    {
        var cluster = new LoadedCluster([4], "all").Uses("web", 1);
        cluster.Use.Others[0] = new Load(0, 3 * LoadedCluster.GiB);

        var message = OverloadOf(cluster.Deploy("web").Run(SecondsToReport + 30));

        Assert.Contains("add a machine that is large enough with 'gossip join'. Other programs use 75%", message);
        Assert.EndsWith("no other node would be much less loaded with it", message);
    }

    [Fact]
    public void A_node_that_is_alone_knows_its_use()
    {
        var cluster = new LoadedCluster([4]).Uses("web", 1).Deploy("web").Run(LoadedCluster.SecondsToMeasure);

        Assert.Equal(new Load(0, LoadedCluster.GiB), UseOf(cluster.World.Nodes[0]).Node.Used);
    }

    [Theory]
    [InlineData(0.001, 0.5, 6, 3)]
    [InlineData(0.03125, 0.03125, 40, 14)]
    public void Every_node_plans_the_same_moves_for_pods_that_are_small_or_have_grown(double before, double now, int pods, int moves)
    {
        var cluster = new LoadedCluster([4, 4]);
        cluster.OnlyOn(0, () => Deploy(cluster, pods, before)).Run(300);
        for (var i = 0; i < pods; i++) cluster.Uses($"web{i}", now);
        cluster.Run(20);

        var ofHolder = Plan(cluster, node: 0);

        Assert.Equal(moves, ofHolder.Length);
        Assert.Equal(ofHolder.Select(move => move.Pod), Plan(cluster, node: 1).Select(move => move.Pod));
    }

    [Fact]
    public void An_overload_by_many_small_pods_names_the_command_that_moves_them()
    {
        var cluster = new LoadedCluster([4, 4], "replicas");
        cluster.OnlyOn(0, () => Deploy(cluster, 100, gibibytes: 0.0382)).Run(SecondsToReport);

        Assert.EndsWith("Run 'gossip rebalance --pods all'. Small pods use 95%", OverloadOf(cluster));
    }

    [Fact]
    public void The_report_follows_a_use_that_falls_just_below_the_limit()
    {
        var cluster = new LoadedCluster([4, 4]).Uses("large", 2.4).Uses("small", 1.4);
        cluster.OnlyOn(0, () => cluster.Deploy("large").Deploy("small")).Run(SecondsToReport);

        Assert.Contains("88% of its memory. Run 'gossip rebalance --pods all'", OverloadOf(cluster.Uses("small", 1.14).Run(80)));
    }

    [Fact]
    public void The_report_does_not_advise_a_move_that_frees_too_little()
    {
        var cluster = new LoadedCluster([4, 16]).Uses("large", 3.9).Uses("tiny", 0.04);
        cluster.OnlyOn(0, () => cluster.Deploy("large", kind: "StatefulSet").Deploy("tiny")).Run(SecondsToReport);

        Assert.Contains("kubectl annotate pod -n default large-0", OverloadOf(cluster));
        Assert.DoesNotContain("gossip rebalance", OverloadOf(cluster));
    }

    [Fact]
    public void The_report_advises_no_restart_that_cannot_end_the_overload()
    {
        var cluster = new LoadedCluster([4, 16]).Uses("web", 3.75).Uses("db", 0.08);
        cluster.OnlyOn(0, () => cluster.Deploy("web", spec: """ "nodeName":"n00", """).Deploy("db", kind: "StatefulSet"));

        Assert.DoesNotContain("annotate", Assert.IsType<string>(OverloadOf(cluster.Run(SecondsToReport))));
    }

    [Fact]
    public void A_request_overloads_no_other_node()
    {
        var cluster = new LoadedCluster([4, 4]).Uses("db", 3.04).Deploy("db", spec: """ "nodeName":"n01", """);
        cluster.OnlyOn(0, () => Deploy(cluster, 10, gibibytes: 0.48)).Run(90);

        Assert.Single(Plan(cluster, node: 0));
    }

    [Fact]
    public void The_report_advises_no_other_node_for_a_pod_that_names_its_own()
    {
        var cluster = new LoadedCluster([4, 16]).Uses("web", 3.8).Deploy("web", spec: """ "nodeName":"n00", """);

        Assert.Matches("or make the machine larger.*it names its node", OverloadOf(cluster.Run(SecondsToReport)));
    }

    [Fact]
    public void The_report_advises_to_wait_for_a_move_that_is_under_way()
    {
        const string StartsSlowly = """ "readinessProbe":{"exec":{"command":["true"]},"initialDelaySeconds":200}, """;
        var cluster = new LoadedCluster([4, 4], "all").Uses("db", 1.8);
        cluster.OnlyOn(0, () => cluster.Deploy("web", container: StartsSlowly).Deploy("db", kind: "StatefulSet")).Run(220);

        var message = OverloadOf(cluster.Uses("web", 2).Run(SecondsToReport));

        Assert.Contains("Wait for the pods that are leaving. Pods that are being moved, replaced or stopped use 50%", message);
    }

    [Fact]
    public void The_report_names_the_rule_that_keeps_a_pod_off_an_empty_node()
    {
        var cluster = new LoadedCluster([4, 16], "all").Uses("web", 3.8);
        string? message = null;

        cluster.OnlyOn(0, () => message = OverloadOf(cluster.Deploy("web").Run(SecondsToReport)));

        Assert.Matches("provide another node that accepts default/web.* stays: no other node accepts it .n01: .*cordon", message);
    }

    [Fact]
    public void The_report_counts_only_the_pods_that_fit_elsewhere_together()
    {
        var cluster = new LoadedCluster([4, 4], "replicas").Uses("db", 3.3).Deploy("db", spec: """ "nodeName":"n01", """);
        cluster.OnlyOn(0, () => Deploy(cluster, 18, gibibytes: 0.22)).Run(SecondsToReport);

        Assert.Contains("'gossip rebalance --pods all' frees only a part", OverloadOf(cluster));
    }

    [Fact]
    public void The_report_names_a_cordoned_node_instead_of_asking_for_a_machine()
    {
        var cluster = new LoadedCluster([4, 4, 16], "all").Uses("web", 3.8);
        cluster.OnlyOn(0, () => cluster.Deploy("web")).Operators.Cordon(2);

        Assert.Contains("or run 'gossip uncordon n02'", OverloadOf(cluster.Run(SecondsToReport)));
    }

    [Fact]
    public void A_second_request_sends_no_pods_after_those_that_are_still_warming_up()
    {
        var cluster = new LoadedCluster([4, 4]);
        cluster.OnlyOn(0, () => Deploy(cluster, 8, gibibytes: 0.3)).Run(120);
        var moves = Plan(cluster, node: 0);
        var uids = string.Join(',', moves.Select(move => move.Uid));
        cluster.Ask(new CreateObject(MoveSettings.Request, "v1", [PlanTests.Field(MoveSettings.Field, $"\"{uids}\"")]));
        Assert.Equal([4, 4], cluster.Run(40).Counts());

        foreach (var move in moves) cluster.Uses(move.Pod.Split('-')[0], 0.01);
        cluster.Run(120);

        Assert.All([0, 1], node => Assert.Empty(Plan(cluster, node)));
    }

    /// <summary>As another node receives it.</summary>
    static PresentUse UseOf(SimNode node)
    {
        Reply? reply = null;
        node.Ask(new ReadPresentUse(), use => reply = use);
        return PresentUse.Read(Assert.IsType<PresentUse>(reply).Write());
    }

    static void Deploy(LoadedCluster cluster, int workloads, double gibibytes)
    {
        for (var i = 0; i < workloads; i++) cluster.Uses($"web{i}", gibibytes).Deploy($"web{i}");
    }

    static PlannedMove[] Plan(LoadedCluster cluster, int node)
    {
        Reply? reply = null;
        var uses = cluster.World.Nodes.ToDictionary(one => one.Machine!.Members.Self, UseOf);
        cluster.World.Nodes[node].Ask(new PlanMoves(MovePolicy.All) { Uses = uses }, plan => reply = plan);
        return [.. Assert.IsType<MovesPlanned>(reply).Moves];
    }

    static string? OverloadOf(LoadedCluster cluster)
    {
        var node = cluster.World.Nodes[0];
        return node.Machine!.CheckHealth(node.Now).SingleOrDefault(problem => problem.Type == NodeCondition.Overloaded)?.Message;
    }
}
