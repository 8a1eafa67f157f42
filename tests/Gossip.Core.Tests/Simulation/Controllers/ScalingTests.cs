using System.Text;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Simulation.Time;
using static Gossip.Simulation.Tests.Workloads;

namespace Gossip.Simulation.Tests;

/// <summary>Workloads are scaled by autoscalers and by users, also in the middle of other changes.</summary>
[SystemTest]
public class ScalingTests
{
    const string Web = "Deployment/web", Scaler = "HorizontalPodAutoscaler/web";

    /// <summary>Each pod requests 10m, and is to use 8m.</summary>
    static Cluster Autoscaled(Cluster cluster, int min = 1) => cluster.Apply(Scaler, $$"""
        {"scaleTargetRef":{"kind":"Deployment","name":"web"},"minReplicas":{{min}},"maxReplicas":6,
         "behavior":{"scaleDown":{"stabilizationWindowSeconds":60} } }
        """);

    static int Replicas(Cluster cluster) => int.Parse(cluster.Object(Web)[Fields.Replicas]!.Value.Span);

    static string Status(Cluster cluster) => Encoding.UTF8.GetString((cluster.Object(Scaler)["status"] ?? default).Span);

    [Fact]
    public void Replicas_follow_the_load_whichever_node_dies()
    {
        var cluster = Autoscaled(Cluster.Of(3).For(5.Seconds()).Apply(Web, Spec("\"replicas\":1")));
        for (var node = 0; node < 3; node++)
        {
            cluster.World.Load.Total = 8 * (2 + node);
            cluster.LoseMachine(node).Until(() => Replicas(cluster) == 2 + node).Restart(node).For(10.Seconds());
        }
        cluster.World.Load.Total = 0;
        Assert.Equal(4, Replicas(cluster.For(30.Seconds())));
        cluster.Until(() => Replicas(cluster) == 1).For(1.Seconds());
        Assert.Contains(cluster.View().Events, seen =>
            seen is { Reason: "SuccessfulRescale", Message: "New size: 1; reason: All metrics below target" });
    }

    [Fact]
    public void The_bounds_hold_without_metrics_and_an_idle_autoscaler_writes_nothing()
    {
        var cluster = Autoscaled(Cluster.Of(2).For(5.Seconds()).Apply(Web, Spec("\"replicas\":1", "\"args\":[]")), min: 3).For(5.Seconds());
        Assert.Equal(3, Replicas(cluster));
        Assert.Contains("missing request for cpu in container main", Status(cluster.For(35.Seconds())));
        var version = cluster.World.Nodes[0].Machine!.Tables.Version;
        Assert.Equal(version, cluster.For(35.Seconds()).World.Nodes[0].Machine!.Tables.Version);
    }

    [Fact]
    public void A_rollout_adds_no_replicas()
    {
        var cluster = Autoscaled(Cluster.Of(2).For(5.Seconds()).Apply(Web, Spec("\"replicas\":2")), min: 2);
        cluster.World.Load.Total = 14;
        cluster.For(35.Seconds()).Apply(Web, Spec(
            """ "minReadySeconds":40,"strategy":{"rollingUpdate":{"maxSurge":2,"maxUnavailable":0}} """, pod: "\"hostname\":\"new\","));
        cluster.Watch(60.Seconds(), _ => Assert.Equal(2, Replicas(cluster))).ExpectRolledOut();
    }

    [Fact]
    public void A_stuck_rollout_is_scaled_in_proportion()
    {
        var cluster = Cluster.Of(3).For(5.Seconds())
            .Apply(Web, Spec(""" "replicas":4,"strategy":{"rollingUpdate":{"maxSurge":1,"maxUnavailable":0}} """)).For(10.Seconds())
            .Apply(Web, Spec("\"replicas\":4", pod: """ "nodeSelector":{"no":"node"}, """)).For(5.Seconds());
        var pods = cluster.Apply(Web, """{"replicas":8}""").For(10.Seconds()).View().Pods;
        Assert.Equal((7, 2), (pods.Count(pod => pod.Ready), pods.Count(pod => !pod.Ready)));
    }

    [Fact]
    public void A_budget_does_not_count_the_surge_as_replicas()
    {
        var cluster = Cluster.Of(2).For(5.Seconds()).Apply(Web, Spec("\"replicas\":2")).For(5.Seconds())
            .Apply("PodDisruptionBudget/b", """{"selector":{},"maxUnavailable":1}""")
            .Apply(Web, Spec("\"replicas\":2", pod: """ "nodeSelector":{"no":"node"}, """)).For(5.Seconds());
        Assert.Equal(3, cluster.View().Pods.Length);
        Assert.Equal(new BudgetStatus(CurrentHealthy: 2, DesiredHealthy: 1, ExpectedPods: 2), cluster.View().Budgets.Single().Status);
    }

    [Fact]
    public void A_pause_does_not_count_towards_the_progress_deadline()
    {
        var cluster = Cluster.Of(2).For(5.Seconds()).Apply(Web, Spec("\"progressDeadlineSeconds\":10")).For(5.Seconds())
            .Apply(Web, Spec("\"paused\":true", pod: "\"hostname\":\"new\",")).For(20.Seconds()).Apply(Web, """{"paused":null}""");
        Assert.DoesNotContain(cluster.ExpectRolledOut().View().Events, seen => seen.Reason == "ProgressDeadlineExceeded");
    }

    [Fact]
    public void A_stuck_stateful_set_keeps_the_old_template_of_a_pod_that_restarts()
    {
        var cluster = Cluster.Of(2).For(5.Seconds()).Apply("StatefulSet/db", Spec("\"replicas\":2")).For(5.Seconds())
            .Apply("StatefulSet/db", Spec("\"replicas\":2", pod: """ "nodeSelector":{"no":"node"}, """)).For(5.Seconds());
        for (var node = 0; node < 2; node++) cluster.SlowToStop(node, 1.Seconds());
        cluster.World.Nodes[0].Ask(new DeleteObject(NameOf("Pod/db-0"), null), _ => { });
        Assert.Equal(["db-0"], cluster.For(10.Seconds()).RunningNow);
    }

    [Fact]
    public void A_pod_that_is_added_below_the_partition_gets_the_old_template()
    {
        var cluster = Cluster.Of(2).For(5.Seconds()).Apply("StatefulSet/db", Spec("\"replicas\":1")).For(2.Seconds())
            .Apply("StatefulSet/db", Spec(""" "updateStrategy":{"rollingUpdate":{"partition":2}} """, pod: "\"hostname\":\"new\","))
            .For(2.Seconds()).Apply("StatefulSet/db", """{"replicas":3}""").For(5.Seconds());
        Assert.Equal(["", "", "new"], cluster.Launches().OrderBy(pod => pod.Name).Select(pod => pod.Template.Hostname));
    }

    [Fact]
    public void A_stateful_pod_starts_when_the_one_below_has_been_ready_for_long_enough()
    {
        var cluster = Cluster.Of(2).For(5.Seconds()).Apply("StatefulSet/db", Spec("\"replicas\":2,\"minReadySeconds\":10"));
        Assert.Equal(["db-0"], cluster.For(9.Seconds()).RunningNow);
        Assert.Equal(2, cluster.For(6.Seconds()).RunningNow.Count());
    }

    [Fact]
    public void A_taint_that_forbids_scheduling_leaves_a_daemon_running_until_it_is_deleted()
    {
        var cluster = Cluster.Of(2).For(5.Seconds()).Apply("DaemonSet/agent", Spec("\"minReadySeconds\":0")).For(5.Seconds());
        var taints = """[{"key":"a","effect":"NoSchedule"}]"""u8.ToArray();
        cluster.World.Nodes[0].Ask(new CreateObject(new ObjectName("Node", "", "n01"), "v1", [new("spec.taints", taints)]), _ => { });
        Assert.Equal(2, cluster.For(3.Seconds()).Stop(1).Restart(1).RunsWithin(10.Seconds()));
        Assert.Equal(2, cluster.RunningNow.Count());
        cluster.World.Nodes[0].Ask(new DeleteObject(NameOf($"Pod/{cluster.Launches().Last().Name}"), null), _ => { });
        Assert.Equal("n00", Assert.Single(cluster.For(5.Seconds()).View().Pods).NodeName);
    }

    [Theory]
    [InlineData("OrderedReady", "4 3 2 1"), InlineData("Parallel", "4 1")]
    public void A_stateful_set_loses_one_pod_at_a_time(string policy, string desired)
    {
        var cluster = Cluster.Of(3).For(5.Seconds()).Apply("StatefulSet/db", Spec($"\"replicas\":4,\"podManagementPolicy\":\"{policy}\""));
        for (var node = 0; node < 3; node++) cluster.SlowToStop(node, 2.Seconds());
        List<int> seen = [cluster.For(10.Seconds()).RunningNow.Count()];
        cluster.Apply("StatefulSet/db", """{"replicas":1}""").Watch(15.Seconds(), running =>
        {
            seen.Add(cluster.View().Pods.Count(pod => !pod.Deleting));
            if (policy != "Parallel")
                Assert.InRange(cluster.World.Nodes.Sum(node => node.Runtime.Pods.Values.Count(pod => pod.Stopping)), 0, 1);
        });
        Assert.Equal(desired, string.Join(' ', seen.Distinct()));
        Assert.Equal(["db-0"], cluster.RunningNow);
    }
}
