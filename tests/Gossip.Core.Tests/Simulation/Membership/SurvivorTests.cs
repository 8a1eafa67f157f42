using Gossip.Core.Tables;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>When most machines are gone for good, the rest go on after the partition grace, as they would with a majority.</summary>
public sealed class SurvivorTests
{
    const string OnFirst = """ "nodeName":"n00", """;

    [Theory, InlineData(3, 0), InlineData(3, 2), InlineData(5, 3), InlineData(5, 4)]
    public void A_job_is_retried_and_then_fails_and_expires(int nodes, int lost)
    {
        var job = Workloads.Spec("\"backoffLimit\":1,\"ttlSecondsAfterFinished\":60", pod: OnFirst + """ "restartPolicy":"Never", """);
        var cluster = Lose(Sides.Connected(nodes).Apply("Job/j", job).For(10.Seconds()), lost);
        var runtime = cluster.World.Nodes[0].Runtime;
        var first = Assert.Single(runtime.Pods.Keys);

        Assert.Equal(1, runtime.CrashAll());
        cluster.ForGrace().For(30.Seconds());
        Assert.NotEqual(first, Assert.Single(cluster.Launches()).Pod);

        runtime.CrashAll();
        Assert.Equal("BackoffLimitExceeded", cluster.For(20.Seconds()).Object("Job/j").Job!.Failure);
        Assert.DoesNotContain(cluster.For(70.Seconds()).View().Objects, shown => shown.Name.Kind == "Job");
    }

    [Fact]
    public void A_failed_pod_and_its_node_say_which_command_ends_the_wait()
    {
        var job = Workloads.Spec("\"backoffLimit\":1", pod: OnFirst + """ "restartPolicy":"Never", """);
        var cluster = Lose(Sides.Connected(3).Apply("Job/j", job).For(10.Seconds()), 2);
        var node = cluster.World.Nodes[0];
        node.Runtime.CrashAll();

        var status = Assert.Single(cluster.For(10.Seconds()).View().Pods).Standing!.Status;
        Assert.Equal(PodReasons.WaitingForMajority, status.Reason);
        Assert.Contains("kubectl delete node", status.Message, StringComparison.Ordinal);

        Assert.DoesNotContain(cluster.ForGrace().View().Pods, pod => pod.Standing?.Status.Reason == PodReasons.WaitingForMajority);
        var problem = Assert.Single(node.Machine!.CheckHealth(node.Now), problem => problem.Type == "Minority");
        Assert.Contains("'kubectl delete node n01 n02'", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_job_misses_its_deadline_after_the_grace()
    {
        var cluster = Lose(Sides.Connected(3).Apply("Job/j", Workloads.Job("server", "\"activeDeadlineSeconds\":60")).For(5.Seconds()), 2);
        Assert.Equal("", cluster.For(120.Seconds()).Object("Job/j").Job!.Failure);
        Assert.Equal("DeadlineExceeded", cluster.For(60.Seconds()).Object("Job/j").Job!.Failure);
    }

    [Theory, InlineData("Forbid", 0), InlineData("Forbid", 2), InlineData("Replace", 0), InlineData("Replace", 2)]
    public void A_cron_job_gets_past_the_job_that_was_active_at_the_loss(string policy, int lost)
    {
        var job = Workloads.Spec("\"backoffLimit\":0", pod: OnFirst + """ "restartPolicy":"Never", """);
        var cron = $$"""{"schedule":"* * * * *","concurrencyPolicy":"{{policy}}","jobTemplate":{"spec":{{job}} } }""";
        var cluster = Sides.Connected(3).Apply("CronJob/c", cron);
        var first = Assert.Single(cluster.Until(() => cluster.Launches().Any()).For(2.Seconds()).Launches()).Pod;
        Lose(cluster, lost);
        if (policy == "Forbid") cluster.World.Nodes[0].Runtime.CrashAll();

        cluster.ForGrace().For(60.Seconds());
        if (lost > 0)
        {
            // The other two may be a majority that runs the ticks.
            Assert.All(cluster.Launches(), launch => Assert.Equal(first.Pod.Workload, launch.Pod.Pod.Workload));
            cluster.DeleteNodes(0, 1, 2).For(60.Seconds());
        }

        Assert.Contains(cluster.Launches(), launch => launch.Pod.Pod.Workload != first.Pod.Workload);
    }

    [Theory, InlineData(0), InlineData(2)]
    public void An_autoscaler_goes_on_after_the_grace(int lost)
    {
        var cluster = Lose(Sides.Connected(3).Apply("Deployment/d", Workloads.Spec("\"replicas\":1")).For(10.Seconds()), lost);
        cluster.Apply("HorizontalPodAutoscaler/d", """
            {"scaleTargetRef":{"apiVersion":"apps/v1","kind":"Deployment","name":"d"},"minReplicas":3,"maxReplicas":4}
            """);
        Assert.Equal(lost == 0 ? 3 : 1, cluster.For(60.Seconds()).Launches().Count());
        Assert.Equal(3, cluster.ForGrace().Launches().Count());
    }

    [Fact]
    public void A_pod_that_stops_when_alone_still_waits_and_names_the_command()
    {
        var spec = Workloads.Annotated(Workloads.Spec("\"replicas\":1"), "gossip.dev/when-alone", "stop");
        var cluster = Lose(Sides.Connected(3).Apply("Deployment/d", spec).For(10.Seconds()), 2).ForGrace().For(60.Seconds());
        Assert.Empty(cluster.Launches());
        Assert.Contains(cluster.View().Pods, pod => pod.PendingBecause.Contains("delete node n01 n02", StringComparison.Ordinal));
    }

    static Cluster Lose(Cluster cluster, int count)
    {
        foreach (var node in cluster.World.Nodes[^count..]) node.LosePower();
        return cluster.For(30.Seconds());
    }
}
