using Gossip.Core.Moves;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Tests;

public sealed class MoverTests
{
    const string OptIn = """ "gossip.dev/rebalance":"true" """, OptOut = """ "gossip.dev/rebalance":"false" """;

    [Theory]
    [InlineData("none", "", 0), InlineData("none", OptIn, 2), InlineData("replicas", "", 2), InlineData("all", OptOut, 0)]
    public void Replicas_that_share_a_node_part_as_the_setting_allows_and_stay_ready(string policy, string annotation, int moves)
    {
        var cluster = new LoadedCluster([4, 4, 4], policy);
        cluster.OnlyOn(0, () => cluster.Deploy("web", 3, annotations: annotation)).Run(120, () => cluster.AreReady(3));
        Assert.Equal([3 - moves, moves / 2, moves / 2], cluster.Counts());
        Assert.Equal(moves, cluster.Moves);
    }

    [SystemTest]
    [Theory, InlineData(2), InlineData(5)]
    public void Five_minutes_after_a_rolling_reboot_no_replicas_are_needlessly_together(int nodes)
    {
        var cluster = new LoadedCluster([.. Enumerable.Repeat(8, nodes)], "replicas");
        for (var app = 10; app < 30; app++) cluster.Deploy($"app{app}", 2 + app % 4);
        foreach (var node in cluster.World.Nodes)
        {
            cluster.Run(30);
            SimShutdown.BeginOfMachine(node);
            cluster.Run(30);
            node.LosePower();
            node.Start();
        }
        var moves = cluster.Run(300).Moves;
        for (var app = 10; app < 30; app++) Assert.InRange(cluster.Counts($"app{app}").Max() - cluster.Counts($"app{app}").Min(), 0, 1);
        Assert.Equal(moves, cluster.Run(300).Moves);
    }

    [Theory, InlineData("replicas", 0), InlineData("all", 1)]
    public void An_overloaded_node_gives_up_a_pod(string policy, int moves)
    {
        var cluster = new LoadedCluster([4, 4], policy).Uses("a", 1.9).Uses("b", 1.9);
        cluster.OnlyOn(0, () => cluster.Deploy("a").Deploy("b")).Run(180, () => cluster.AreReady(2));
        Assert.Equal([2 - moves, moves], cluster.Counts());
        Assert.Equal(moves, cluster.Moves);
    }

    [Fact]
    public void A_pod_that_would_overload_any_node_stays() =>
        Assert.Equal(0, new LoadedCluster([4, 4], "all").Uses("a", 3.9).Deploy("a").Run(180).Moves);

    [Fact]
    public void A_pod_returns_to_the_node_that_it_prefers()
    {
        var cluster = new LoadedCluster([4, 4, 4], "all");
        cluster.OnlyOn(0, () => cluster.Deploy("web", spec: LoadedCluster.Prefers(2))).Run(80, () => cluster.AreReady(1));
        Assert.Equal([0, 0, 1], cluster.Counts());
    }

    [Fact]
    public void One_node_makes_room_for_a_pending_pod()
    {
        var cluster = new LoadedCluster([4, 4, 4], "all").Deploy("a", 1, 1000).Deploy("b", 1, 1000).Deploy("c", 1, 1000).Run(2);
        Assert.Equal(1, cluster.Deploy("large", 1, 3500).Run(90, () => cluster.AreReady(3)).Counts("large").Sum());
        Assert.Equal(1, cluster.Moves);
    }

    [Theory, InlineData("", 2), InlineData(OptIn, 1)]
    public void A_pod_that_must_run_once_moves_only_if_it_asks_and_is_never_doubled(string annotation, int left)
    {
        var cluster = new LoadedCluster([4, 4], "all");
        cluster.OnlyOn(0, () => cluster.Deploy("db", 2, annotations: annotation, kind: "StatefulSet"));
        Assert.Equal([left, 2 - left], cluster.Run(60, () => cluster.Counts().Sum() <= 2).Counts());
    }

    [Fact]
    public void A_pod_that_stopped_for_a_move_gets_its_old_place_back_if_the_new_one_is_gone()
    {
        var cluster = new LoadedCluster([4, 4]);
        cluster.OnlyOn(0, () => cluster.Deploy("db", 1, 3000, LoadedCluster.Prefers(1), OptIn, kind: "StatefulSet"));
        cluster.Deploy("waiting", 1, 3000, LoadedCluster.On(0));
        var target = cluster.World.Nodes[1];
        bool HasBid() => target.Machine!.Bidder.OpenBids.Any(bid => bid.IsMove);
        Assert.True(cluster.World.RunUntil(HasBid, TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(0.2)));
        target.Machine!.Bidder.OnStop(new Core.Turns.Turn(target.Now, target));

        Assert.Equal([1, 0], cluster.Run(30).Counts("db"));
        Assert.Equal(1, cluster.Moves);
    }

    [Fact]
    public void Holders_with_the_same_cause_do_not_stop_their_replicas_together()
    {
        var cluster = new LoadedCluster([4, 4, 4, 16]);
        cluster.Operators.Cordon(3);
        cluster.Run(2).Deploy("db", 3, spec: LoadedCluster.Prefers(3), annotations: OptIn, kind: "StatefulSet").Run(5);
        cluster.Operators.TakeBack(3);
        Assert.Equal([0, 0, 0, 3], cluster.Run(180, () => cluster.AreReady(2)).Counts());
    }

    [Fact]
    public void A_move_to_a_node_where_the_pod_does_not_start_stops_nothing()
    {
        var cluster = new LoadedCluster([4, 4], "replicas");
        cluster.World.Nodes[1].Runtime.Faults = RuntimeFaults.None with { StartFails = 1 };
        var before = cluster.OnlyOn(0, () => cluster.Deploy("web", 2)).Runs;
        Assert.Equal(before, cluster.Run(120, () => cluster.AreReady(2)).Runs);
        Assert.Equal(1, cluster.Moves);
    }

    [Theory, InlineData(""), InlineData(""" "gossip.dev/handover":"stop-first" """)]
    public void A_pod_that_fails_on_one_node_runs_on_another(string annotation)
    {
        var cluster = new LoadedCluster([4, 4, 4]);
        cluster.Break(2);
        Assert.Equal(3, cluster.Deploy("web", 3, annotations: annotation).Run(60).Counts()[..2].Sum());
        Assert.Empty(cluster.World.Nodes[2].Runtime.Pods);
    }

    [Fact]
    public void A_pod_that_its_liveness_probe_keeps_ending_runs_on_another_node()
    {
        var cluster = new LoadedCluster([4, 4]);
        cluster.World.Nodes[1].Runtime.Faults = RuntimeFaults.None with { ActionFails = 1 };
        Assert.Equal([2, 0], cluster.Deploy("web", 2, container: """ "livenessProbe":{"exec":{"command":["x"]}}, """).Run(150).Counts());
    }

    [Theory, InlineData("replicas", 2), InlineData("none", 1)]
    public void A_replica_that_never_gets_ready_on_its_node_is_tried_on_another(string policy, int ready)
    {
        var cluster = new LoadedCluster([4, 4], policy);
        cluster.World.Nodes[1].Runtime.Faults = RuntimeFaults.None with { ActionFails = 1 };
        cluster.Deploy("web", 2, container: """ "readinessProbe":{"exec":{"command":["x"]}}, """);
        Assert.Equal(0, cluster.Run(500).Moves);
        Assert.Equal(ready, cluster.Run(200).Counts()[0]);
        Assert.True(cluster.AreReady(ready));
    }

    [Fact]
    public void A_node_on_which_everything_fails_wins_no_new_app()
    {
        var cluster = new LoadedCluster([4, 32]);
        cluster.Break(1);
        Assert.Equal([4, 0], cluster.Deploy("a").Deploy("b").Deploy("c").Run(60).Deploy("d").Run(2).Counts());
    }

    [Theory, InlineData(""), InlineData(""" "gossip.dev/handover":"stop-first" """)]
    public void A_pod_that_fails_everywhere_does_not_circle(string annotation)
    {
        var cluster = new LoadedCluster([4, 4, 4, 4, 4]).Deploy("web", annotations: annotation, command: "fail");
        Assert.Equal(3, cluster.Run(240).Moves);
        Assert.Single(cluster.Runs);
    }

    [Fact]
    public void A_request_makes_the_planned_moves_once()
    {
        var cluster = new LoadedCluster([4, 4, 4]).Run(LoadedCluster.SecondsToMeasure);
        Reply? reply = null;
        cluster.OnlyOn(0, () => cluster.Deploy("web", 9)).World.Nodes[1].Ask(new PlanMoves(MovePolicy.Replicas), plan => reply = plan);
        var moves = Assert.IsType<MovesPlanned>(reply).Moves;
        Assert.Equal(6, moves.Length);
        Assert.Equal("n00 has 9 of its 9 replicas", moves[0].Why);

        var uids = PlanTests.Field(MoveSettings.Field, $"\"{string.Join(',', moves.Select(move => move.Uid))}\"");
        cluster.Ask(new CreateObject(MoveSettings.Request, "v1", [uids]));
        Assert.Equal([3, 3, 3], cluster.Run(60, () => cluster.AreReady(9)).Counts());
        Assert.Equal(6, cluster.Moves);
    }
}
