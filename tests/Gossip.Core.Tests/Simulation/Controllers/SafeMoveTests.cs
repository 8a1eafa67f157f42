using Gossip.Core.Moves;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>The situations of a move that <see cref="MoveTwinTests"/> does not draw.</summary>
public sealed class SafeMoveTests
{
    const string OptIn = """ "gossip.dev/rebalance":"true" """, OptOut = """ "gossip.dev/rebalance":"false" """;
    const string EmptyDir = """ "volumes":[{"name":"tmp","emptyDir":{}}], """;

    [Theory, InlineData(8, false, 2), InlineData(16, true, 1)]
    public void Moves_from_several_nodes_together_keep_to_the_surge_and_the_budget(int replicas, bool hasBudget, int extra)
    {
        var cluster = Measured([8, 8, 8, 8, 8], "none");
        cluster.Operators.Cordon(4);
        cluster.Run(2).Deploy("web", replicas, spec: LoadedCluster.Prefers(4)).Run(4);
        if (hasBudget) cluster.Operators.Budget("web", "maxUnavailable", "1");
        cluster.Operators.TakeBack(4);
        cluster.Rebalance("replicas");
        var max = 0;

        cluster.Run(80, () => (max = Math.Max(max, cluster.Runs.Length)) <= replicas + extra);

        Assert.Equal(replicas + extra, max);
    }

    [Fact]
    public void A_second_run_counts_against_the_quota()
    {
        var cluster = Measured([4, 4], "replicas");
        cluster.Quota(5);
        cluster.OnlyOn(0, () => cluster.Deploy("a", 2).Deploy("b", 2));

        Assert.Equal([2, 2], cluster.Run(90, () => cluster.Runs.Length <= 5).Counts());
    }

    [Theory, InlineData(true), InlineData(false)]
    public void The_new_run_must_listen_where_the_old_one_does(bool didListen)
    {
        var cluster = Measured([4, 4], "all");
        var silent = new SimProgram(ListensAfter: TimeSpan.FromDays(1));
        cluster.World.Nodes[0].Runtime.Program = didListen ? new SimProgram() : silent;
        cluster.World.Nodes[1].Runtime.Program = silent;
        cluster.Serve("web").OnlyOn(0, () => cluster.Deploy("web", spec: LoadedCluster.Prefers(1))).Run(90);

        Assert.Equal([didListen ? 1 : 0, 1], cluster.Counts());
        Assert.Equal(didListen ? "n00" : "n01", Assert.Single(View(cluster).Endpoints.Single().Ready).NodeName);
    }

    [Fact]
    public void A_node_gets_no_pod_before_it_has_figures()
    {
        var cluster = new LoadedCluster([4, 1], "replicas").Uses("big", 1.5);
        cluster.OnlyOn(0, () => cluster.Deploy("big", 2)).Run(60).World.Nodes[1].Kill();
        cluster.Run(30).World.Nodes[1].Start();

        Assert.Equal(0, cluster.Run(120).Moves);
    }

    [Theory, InlineData("cordon"), InlineData("evict"), InlineData("delete")]
    public void Ending_the_new_run_leaves_the_old_one_alone(string how)
    {
        var cluster = Moving(out var old, out var next);
        var name = new ObjectName("Pod", "default", next.Name);
        if (how == "cordon") cluster.Operators.Cordon(1);
        else cluster.Ask(how == "evict" ? new EvictPod(name, next.Uid) : new DeleteObject(name, null));

        Assert.Equal([old.Run], cluster.Run(20, () => cluster.AreReady(1)).Runs);
    }

    [Fact]
    public void Deleting_the_old_run_leaves_the_new_one_alone()
    {
        var cluster = Moving(out var old, out var next);
        cluster.Ask(new DeleteObject(new ObjectName("Pod", "default", old.Name), null));

        Assert.Equal([next.Run], cluster.Run(2).Runs);
        Assert.True(cluster.AreReady(1));
    }

    [Fact]
    public void A_lost_award_is_no_move()
    {
        var cluster = Measured([4, 4], "all");
        cluster.OnlyOn(0, () => cluster.Deploy("web", spec: LoadedCluster.Prefers(1)));
        var world = cluster.World;
        bool HasBid() => world.Nodes[1].Machine!.Bidder.OpenBids.Any(bid => bid.IsMove);
        Assert.True(world.RunUntil(HasBid, TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(0.2)));
        world.Network.Block(0, 1, true);
        cluster.Run(2).World.Network.Block(0, 1, false);

        Assert.Equal(0, cluster.Run(1).Moves);
        Assert.Null(View(cluster).Pods.Single().LastMove);
        Assert.Equal([0, 1], cluster.Run(50).Counts());
    }

    [Theory]
    [InlineData("", "", EmptyDir, "it would lose the files of its emptyDir"), InlineData(OptIn, "", EmptyDir, null)]
    [InlineData("", OptIn, EmptyDir, null), InlineData(OptIn, OptOut, "", "is \"false\" on its Deployment")]
    [InlineData(OptOut, OptIn, "", "in its template"), InlineData(""" "gossip.dev/spread":"first" """, OptOut, "", "on its Deployment")]
    public void The_annotation_works_on_the_template_and_on_the_workload(string onTemplate, string onWorkload, string spec, string? whyNot)
    {
        var cluster = Measured([4, 4], "replicas");
        cluster.OnlyOn(0, () => cluster.Deploy("web", 2, spec: spec, annotations: onTemplate, workloadAnnotations: onWorkload)).Run(60);

        Assert.Equal(whyNot is null ? [1, 1] : [2, 0], cluster.Counts());
        Assert.Contains(whyNot ?? "may move", WhyNot(cluster) ?? "may move", StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_keeps_restarting_stops_no_move_among_the_others()
    {
        var cluster = Measured([4, 4, 4], "replicas");
        cluster.OnlyOn(0, () => cluster.Deploy("web", 2)).Operators.Cordon(2);
        for (var restart = 0; restart < 12; restart++)
        {
            cluster.World.Nodes[2].Kill();
            cluster.Run(1).World.Nodes[2].Start();
            cluster.Run(4);
        }
        Assert.Equal([1, 1, 0], cluster.Counts());
    }

    [Theory, InlineData("minAvailable", "1"), InlineData("maxUnavailable", "0")]
    public void A_single_replica_serves_through_a_drain_whatever_its_budget_and_annotation(string field, string value)
    {
        var cluster = new LoadedCluster([4, 4]);
        cluster.OnlyOn(0, () => cluster.Deploy("web", spec: EmptyDir, annotations: OptOut)).Operators.Budget("web", field, value);
        cluster.Run(1).Operators.Drain(0, startsFirst: true);

        Assert.Equal([0, 1], cluster.Run(20, () => cluster.AreReady(1)).Counts());
        Assert.Contains(View(cluster).Events, one => one is { Reason: "Killing", Message: "Stopping on n00: n00 is being drained" });
    }

    [Theory, InlineData("StatefulSet", 9), InlineData("Deployment", 1)]
    public void A_drain_evicts_a_pod_that_cannot_have_a_second_run(string kind, int quota)
    {
        var cluster = new LoadedCluster([4, 4]);
        cluster.Quota(quota);
        cluster.OnlyOn(0, () => cluster.Deploy("db", cpu: 2000, kind: kind)).Operators.Drain(0, startsFirst: true);

        Assert.Equal(0, cluster.Run(8, () => cluster.Runs.Length <= 1).Counts()[0]);
    }

    [Theory, InlineData("StatefulSet", true), InlineData("StatefulSet", false)]
    [InlineData("Deployment", true), InlineData("Deployment", false)]
    public void A_drain_fails_and_stops_nothing_if_no_other_node_can_take_the_pod(string kind, bool isCordoned)
    {
        var cluster = new LoadedCluster([4, isCordoned ? 4 : 1]);
        var old = Assert.Single(View(cluster.OnlyOn(0, () => cluster.Deploy("db", cpu: 2000, kind: kind))).Pods);
        cluster.Operators.Cordon(0);
        if (isCordoned) cluster.Operators.Cordon(1);
        var eviction = new EvictPod(new ObjectName("Pod", "default", old.Name)) { StartsFirst = true };
        Reply? last = null;
        for (var request = 0; request < 10 && last is not Refused { Because: RefusedBecause.Invalid }; request++)
        {
            cluster.Run(1).World.Nodes[1].Ask(eviction, reply => last = reply);
            cluster.Run(2, () => cluster.AreReady(1));
        }

        var why = Assert.IsType<Refused>(last).Message;
        Assert.Matches($@"^no other node can take it \(n01: .*{(isCordoned ? "cordoned" : "cpu")}", why);
        Assert.Equal([old.Run], cluster.Runs);
    }

    [Fact]
    public void Two_pods_that_stop_first_do_not_count_on_the_same_free_capacity()
    {
        var cluster = new LoadedCluster([4, 3]);
        foreach (var name in (string[])["one", "other"]) cluster.OnlyOn(0, () => cluster.Deploy(name, cpu: 2000, kind: "StatefulSet"));

        cluster.Operators.Drain(0, startsFirst: true);

        Assert.Equal([1, 1], cluster.Run(30).Counts());
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_pod_that_replaced_one_of_a_lost_node_moves_like_any_other(bool wasStopped)
    {
        var cluster = new LoadedCluster([4, 4, 4]);
        var lost = cluster.OnlyOn(2, () => cluster.Deploy("web")).World.Nodes[2];
        if (wasStopped) lost.StopCleanly();
        else lost.LosePower();
        var holder = Array.IndexOf(cluster.Run(45).Counts(), 1);
        Assert.Empty(Assert.Single(View(cluster).Pods).Others);

        cluster.Operators.Drain(holder, startsFirst: true);

        Assert.Equal([1, 1], cluster.Run(9).Counts()[..2]);
        Assert.Equal(0, cluster.Run(9).Counts()[holder]);
    }

    [Fact]
    public void A_drain_fails_and_stops_nothing_if_the_replacement_fails()
    {
        var cluster = new LoadedCluster([4, 4]);
        var old = Assert.Single(View(cluster.OnlyOn(0, () => cluster.Deploy("web"))).Pods);
        cluster.Break(1);
        cluster.Operators.Cordon(0);
        var eviction = new EvictPod(new ObjectName("Pod", "default", old.Name)) { StartsFirst = true };
        Reply? last = null;
        for (var request = 0; request < 40 && last is not Refused { Because: RefusedBecause.Invalid }; request++)
        {
            cluster.World.Nodes[1].Ask(eviction, reply => last = reply);
            cluster.Run(3, () => cluster.AreReady(1));
        }

        var why = Assert.IsType<Refused>(last).Message;
        Assert.Matches("^its replacement failed on n01: the pod stays on n00, because the new container main keeps exiting with code", why);
        Assert.Contains(View(cluster).Events, one => one is { About.Kind: "Deployment", Reason: "MoveFailed" });
        Assert.Equal([old.Run], cluster.Runs);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_restart_of_the_old_runs_node_does_not_cut_the_trial_short(bool isKilled)
    {
        var cluster = new LoadedCluster([4, 4, 4]).Serve("web");
        cluster.OnlyOn(2, () => cluster.Deploy("web"));
        foreach (var node in cluster.World.Nodes[..2]) node.Runtime.Program = new SimProgram(ListensAfter: 30.Seconds());
        cluster.Operators.Drain(2, startsFirst: true);
        var holder = cluster.Run(4).World.Nodes[2];
        if (isKilled) holder.Kill();
        else holder.StopCleanly();
        cluster.Run(2);
        holder.Start();

        cluster.Run(30, () => cluster.Counts()[2] == 1);

        Assert.Equal(0, cluster.Run(15).Counts()[2]);
    }

    [Fact]
    public void A_drain_that_a_budget_holds_up_moves_the_pod_once_a_node_has_room()
    {
        var cluster = new LoadedCluster([4, 4]);
        cluster.OnlyOn(0, () => cluster.Deploy("web")).Operators.Budget("web", "minAvailable", "1");
        cluster.Operators.Cordon(1);
        cluster.Run(2).Operators.Drain(0, startsFirst: true);
        cluster.Run(10).Operators.TakeBack(1);

        Assert.Equal([0, 1], cluster.Run(25, () => cluster.AreReady(1)).Counts());
    }

    [Fact]
    public void An_uncordon_calls_off_the_moves_of_a_drain()
    {
        var cluster = new LoadedCluster([4, 4]);
        var old = Assert.Single(View(cluster.OnlyOn(0, () => cluster.Deploy("web"))).Pods);
        cluster.Operators.Cordon(0);
        var eviction = new EvictPod(new ObjectName("Pod", "default", old.Name)) { StartsFirst = true };
        cluster.Run(1).World.Nodes[1].Ask(eviction, _ => { });
        Assert.Equal([1, 1], cluster.Run(3).Counts());

        cluster.Operators.TakeBack(0);

        Assert.Equal([old.Run], cluster.Run(20, () => cluster.AreReady(1)).Runs);
    }

    [Fact]
    public void Why_shows_no_bids_of_the_pod_that_a_move_has_replaced()
    {
        var view = View(Moving(out _, out var next).Run(20));

        var report = Core.Explain.Why.Explain(view.Pods.Single(pod => pod.Uid == next.Uid), view);

        Assert.Empty(report.Answers);
        Assert.DoesNotContain(report.Remarks, remark => remark.StartsWith("round", StringComparison.Ordinal));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_pending_replacement_is_as_old_as_the_end_of_its_predecessor(bool isEvicted)
    {
        var cluster = new LoadedCluster([1, 4, 1]).Deploy("web", cpu: 2000).Run(120);
        var old = Assert.Single(View(cluster).Pods);
        if (isEvicted) cluster.Operators.Drain(1);
        else cluster.World.Nodes[1].LosePower();

        var next = Assert.Single(View(cluster.Run(30)).Pods);
        cluster.Operators.Cordon(2);

        Assert.Null(next.Standing);
        Assert.InRange(next.CreatedAt.UnixMilliseconds - old.CreatedAt.UnixMilliseconds, 119_000, 140_000);
        Assert.Equal(next.CreatedAt, View(cluster.Run(90)).Pods.Single().CreatedAt);
    }

    [Fact]
    public void A_drain_leaves_the_last_ready_pod_of_a_failed_rollout()
    {
        var cluster = new LoadedCluster([4, 4]);
        var old = Assert.Single(cluster.OnlyOn(0, () => cluster.Deploy("web")).Runs);
        var web = View(cluster).ObjectIndex.Find(Scenarios.Manifests.NameOf("web"))!;
        var stuck = """
            {"metadata":{"labels":{"app":"web"}},"spec":{"nodeName":"none","containers":[{"name":"main","image":"i"}]}}
            """;
        Core.Kinds.ObjectField[] changed = [PlanTests.Field("spec.progressDeadlineSeconds", "5"), PlanTests.Field("spec.template", stuck)];
        cluster.Ask(new ReplaceObject(web.Name, 0, [.. changed.UnionBy(web.Fields, field => field.Path)]));
        cluster.Run(2).Operators.Drain(0, startsFirst: true);

        Assert.Equal([old], cluster.Run(30).Runs);
    }

    [Fact]
    public void The_event_of_a_stopped_pod_names_the_cause()
    {
        var cluster = new LoadedCluster([4, 4]);
        SimShutdown.BeginOfMachine(cluster.OnlyOn(1, () => cluster.Deploy("web")).World.Nodes[1]);

        var draining = View(cluster.Run(5)).Events.Single(one => one.Message.StartsWith("Stopping on", StringComparison.Ordinal));

        Assert.Equal("Stopping on n01: the machine is shutting down", draining.Message);
    }

    static LoadedCluster Measured(int[] cores, string policy) => new LoadedCluster(cores, policy).Run(LoadedCluster.SecondsToMeasure);

    static ClusterView View(LoadedCluster cluster) => cluster.World.Nodes[0].Machine!.View(cluster.World.Nodes[0].Now);

    /// <summary>A single replica whose second run has just started.</summary>
    static LoadedCluster Moving(out PodView old, out PodView next)
    {
        var cluster = Measured([4, 4], "all");
        cluster.OnlyOn(0, () => cluster.Deploy("web", spec: LoadedCluster.Prefers(1)));
        Assert.True(cluster.World.RunUntil(() => cluster.Runs.Length == 2, TimeSpan.FromMinutes(1), 100.Milliseconds()));
        old = Assert.Single(View(cluster.Run(1)).Pods);
        next = Assert.Single(old.OtherPods);
        Assert.Equal((false, false, "n01"), (next.Deleting, next.Ready, next.NodeName));
        return cluster;
    }

    static string? WhyNot(LoadedCluster cluster)
    {
        Reply? reply = null;
        cluster.World.Nodes[1].Ask(new ExplainMove(cluster.Runs[0]), explained => reply = explained);
        return Assert.IsType<MoveExplained>(reply).WhyNot;
    }
}
