using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Rollouts;
using Gossip.Simulation.Time;
using static Gossip.Simulation.Tests.Sides;
using static Gossip.Simulation.Tests.Workloads;

namespace Gossip.Simulation.Tests;

/// <summary>Decisions of autoscalers, CronJobs, Jobs and rollouts that wait without a majority (docs/reference/guarantees.md).</summary>
public class WorkloadGateTests
{
    const string Web = "Deployment/web", Scaler = "HorizontalPodAutoscaler/web", Cron = "CronJob/cron", Once = "Job/once";
    const string Replaces = "\"concurrencyPolicy\":\"Replace\"", KeepsOne = "\"successfulJobsHistoryLimit\":1";
    const string Gradual = """
        "replicas":3,"minReadySeconds":30,"progressDeadlineSeconds":60,"strategy":{"rollingUpdate":{"maxSurge":1,"maxUnavailable":0}}
        """;

    static readonly ObjectField AutoRollback = new(Fields.Annotations, """{"gossip.dev/auto-rollback":"true"}"""u8.ToArray());

    [Fact]
    public void A_cut_off_node_does_not_scale_down_what_the_others_need()
    {
        var cluster = Autoscaled(3).Partition(2..3).For(30.Seconds()).Apply(Scaler, """{"minReplicas":3}""");
        cluster.World.Load.Total = 0;
        Assert.Equal(3, Replicas(cluster.ForGrace().For(60.Seconds()), 2));

        cluster.Heal().Watch(30.Seconds(), _ => Assert.Equal(3, Replicas(cluster, 0)));
    }

    [Fact]
    public void An_outnumbered_survivor_scales_up_and_back_to_its_count_at_the_loss()
    {
        var cluster = Autoscaled(3).LoseMachine(1).LoseMachine(2).ForGrace().For(30.Seconds());
        cluster.World.Load.Total = 40;
        Assert.Equal(5, Replicas(cluster.For(90.Seconds()), 0));

        cluster.World.Load.Total = 0;
        Assert.Equal(3, Replicas(cluster.For(180.Seconds()), 0));
    }

    [Fact]
    public void The_survivor_of_two_autoscales_after_the_grace()
    {
        var cluster = Autoscaled(2).LoseMachine(1).For(30.Seconds());
        cluster.World.Load.Total = 40;
        Assert.Equal(3, Replicas(cluster.For(90.Seconds()), 0));
        Assert.Equal(5, Replicas(cluster.ForGrace(), 0));
    }

    [Fact]
    public void Within_the_grace_a_cut_off_node_does_not_replace_a_job_that_the_others_let_run()
    {
        var (cluster, job) = AfterFirstTick(3, "server", Replaces);
        cluster.Partition(2..3).Apply(Cron, """{"concurrencyPolicy":"Forbid"}""").For(160.Seconds());
        Assert.Equal([job], Jobs(cluster, 2));

        cluster.Heal().For(60.Seconds());

        Assert.Equal([job], Jobs(cluster, 0));
        Assert.Equal(job, Assert.Single(cluster.Launches()).Pod.Pod.Workload);
    }

    [Fact]
    public void A_cut_off_node_does_not_trim_a_history_that_the_others_keep_longer()
    {
        var (cluster, job) = AfterFirstTick(3, "once", KeepsOne);
        cluster.Partition(2..3).Apply(Cron, """{"successfulJobsHistoryLimit":100}""").ForGrace().For(60.Seconds());
        Assert.Equal(2, Jobs(cluster, 2).Length); // It trims the Jobs that it created itself.
        var history = Jobs(cluster, 0);

        cluster.Heal().For(30.Seconds());

        Assert.Contains(job, history);
        Assert.Subset(Jobs(cluster, 0).ToHashSet(), history.ToHashSet());
    }

    [Theory, InlineData("server", Replaces), InlineData("once", KeepsOne)]
    public void The_survivor_of_two_deletes_an_earlier_job_of_a_cron_job_after_the_grace(string command, string policy)
    {
        var (cluster, job) = AfterFirstTick(2, command, policy);
        var available = new ObjectField("metadata.annotations", """{"gossip.dev/require-majority":"false"}"""u8.ToArray());
        cluster.ApplyOn(0, Cron, "{}", available);
        Assert.Contains(job, Jobs(cluster.LoseMachine(1).For(120.Seconds()), 0));
        Assert.NotEqual(job, Assert.Single(Jobs(cluster.ForGrace(), 0)));
    }

    [Fact]
    public void The_majoritys_failure_of_a_job_counts_over_a_later_success_on_a_cut_off_node()
    {
        // An outnumbered node takes no pod of a Job, so it must have this one already.
        var job = Spec("\"activeDeadlineSeconds\":40", """ "command":["once"] """, """ "restartPolicy":"Never","nodeName":"n02", """);
        var cluster = Connected(3).FailStarts(..).Apply(Once, job).For(2.Seconds());
        cluster.Partition(2..3).For(60.Seconds()).FailStarts(2..3, fails: false);
        cluster.Until(() => Verdict(cluster, 2) is not null);
        Assert.Equal(("DeadlineExceeded", ""), (Verdict(cluster, 0), Verdict(cluster, 2)));

        cluster.Heal().For(60.Seconds());

        Assert.All(cluster.World.Nodes, node => Assert.Equal("DeadlineExceeded", Verdict(cluster, node.Index)));
    }

    [Fact]
    public void Between_two_halves_the_success_of_a_job_counts_over_a_later_failure()
    {
        var cluster = WithStuckJob(2).Partition(1..2).FailStarts(0..1, fails: false).ForGrace().For(30.Seconds());
        Assert.Equal(("", "DeadlineExceeded"), (Verdict(cluster, 0), Verdict(cluster, 1)));

        cluster.Heal().For(60.Seconds());

        Assert.All(cluster.World.Nodes, node => Assert.Equal("", Verdict(cluster, node.Index)));
    }

    [Fact]
    public void A_cut_off_node_does_not_continue_a_rollout_that_the_others_have_paused()
    {
        var cluster = Deployed(3).Apply(Web, Next()).For(2.Seconds());
        cluster.Partition(2..3).Apply(Web, """{"paused":true}""").For(150.Seconds());
        Assert.Equal((3, 1), Versions(cluster, 2..3));

        cluster.Heal().For(60.Seconds());

        Assert.Equal((3, 1), Versions(cluster, ..));
    }

    [Fact]
    public void An_outnumbered_node_continues_a_rollout_after_the_grace()
    {
        var cluster = Deployed(3).Apply(Web, Next()).For(2.Seconds()).LoseMachine(1).LoseMachine(2);
        Assert.Equal((0, 3), Versions(cluster.ForGrace().For(120.Seconds()), ..));
    }

    [Fact]
    public void A_cut_off_node_rolls_out_its_own_change_at_once()
    {
        var cluster = Deployed(3).Partition(2..3).For(30.Seconds()).ApplyOn(2, Web, Next()).For(120.Seconds());
        Assert.Equal((0, 3), Versions(cluster, 2..3));
    }

    [Fact]
    public void The_progress_deadline_counts_anew_after_the_heal()
    {
        var cluster = WithStuckRollout(2).Partition(1..2).For(120.Seconds()).Heal().For(50.Seconds());
        Assert.False(HasFailed(cluster, 0));
        Assert.True(HasFailed(cluster.For(60.Seconds()), 0));
    }

    [Fact]
    public void The_survivor_of_two_fails_a_rollout_after_the_grace_and_rolls_back_only_with_a_majority()
    {
        var cluster = WithStuckRollout(2, AutoRollback).LoseMachine(1).ForGrace();
        Assert.False(HasFailed(cluster, 0));
        Assert.True(HasFailed(cluster.For(120.Seconds()), 0));
        Assert.Equal("next", Desired(cluster, 0));
        Assert.Equal("", Desired(cluster.Restart(1).For(120.Seconds()), 0));
    }

    [Theory, InlineData(2, 0), InlineData(2, 1), InlineData(3, 2)]
    public void A_rollout_that_is_stuck_on_one_side_only_is_not_rolled_back(int nodes, int stuck)
    {
        var side = stuck..(stuck + 1);
        var cluster = Deployed(nodes, AutoRollback).FailStarts(side).Apply(Web, Next()).For(2.Seconds());
        cluster.Partition(side).ForGrace().For(150.Seconds());
        Assert.Equal("next", Desired(cluster, stuck));

        cluster.FailStarts(side, fails: false).Heal().For(120.Seconds());

        Assert.Equal("next", Desired(cluster, 0));
        Assert.Equal((0, 3), Versions(cluster, ..));
    }

    [Fact]
    public void A_cut_off_node_rolls_back_its_own_change()
    {
        var cluster = Deployed(3, AutoRollback).Partition(2..3).For(30.Seconds()).FailStarts(2..3).ApplyOn(2, Web, Next());
        Assert.Equal("next", Desired(cluster.For(30.Seconds()), 2));
        Assert.Equal("", Desired(cluster.For(60.Seconds()), 2));
    }

    [Fact]
    public void A_first_update_that_also_sets_minReadySeconds_is_rolled_back()
    {
        var cluster = Connected(3).ApplyOn(0, Web, Spec("\"replicas\":3"), AutoRollback).For(40.Seconds());
        cluster.Apply(Web, Next(""" "nodeSelector":{"no":"node"}, """)).For(30.Seconds());
        Assert.Equal("next", Desired(cluster, 0));
        Assert.Equal("", Desired(cluster.For(90.Seconds()), 0));
    }

    [Fact]
    public void A_rollback_that_is_stuck_past_the_deadline_waits_without_a_busy_loop()
    {
        var cluster = Deployed(3, AutoRollback).FailStarts(..).Apply(Web, Next()).LoseMachine(2);
        cluster.Until(() => Desired(cluster, 0).Length == 0).For(120.Seconds());
        Assert.Equal((2, 0), Versions(cluster, ..));

        cluster.FailStarts(.., fails: false).Until(() => Versions(cluster, ..) == (3, 0));
    }

    /// <summary>Each of three pods requests 10m, and uses the 8m that it should.</summary>
    static Cluster Autoscaled(int nodes)
    {
        var cluster = Deployed(nodes);
        cluster.World.Load.Total = 24;
        return cluster.Apply(Scaler, """
            {"scaleTargetRef":{"kind":"Deployment","name":"web"},"maxReplicas":6,"behavior":{"scaleDown":{"stabilizationWindowSeconds":30}}}
            """).For(5.Seconds());
    }

    static int Replicas(Cluster cluster, int node) => WorkloadSpec.ReadReplicas(cluster.ObjectOn(node, Web)!.Json(Fields.Replicas));

    static (Cluster Cluster, Uid Job) AfterFirstTick(int nodes, string command, string policy)
    {
        var job = Job(command, "\"completions\":1");
        var cluster = Connected(nodes).Apply(Cron, $$"""{"schedule":"* * * * *",{{policy}},"jobTemplate":{"spec":{{job}} } }""");
        cluster.Until(() => Jobs(cluster, 0).Length > 0).For(20.Seconds());
        return (cluster, Assert.Single(Jobs(cluster, 0)));
    }

    static Uid[] Jobs(Cluster cluster, int node) => [.. cluster.ObjectsOn(node).OfKind(JobKind.Kind, "default").Select(job => job.Uid)];

    static Cluster WithStuckJob(int nodes) =>
        Connected(nodes).FailStarts(..).Apply(Once, Job("once", "\"activeDeadlineSeconds\":40")).For(2.Seconds());

    /// <summary>Empty for a success; null while the Job runs.</summary>
    static string? Verdict(Cluster cluster, int node) => cluster.ObjectOn(node, Once)!.End?.Failure;

    static Cluster Deployed(int nodes, params ObjectField[] more) =>
        Connected(nodes).ApplyOn(0, Web, Spec(Gradual), more).For(40.Seconds());

    /// <summary>The hostname tells the new template from the first, which has none.</summary>
    static string Next(string pod = "") => Spec(Gradual, pod: $"\"hostname\":\"next\",{pod}");

    static Cluster WithStuckRollout(int nodes, params ObjectField[] more) =>
        Deployed(nodes, more).Apply(Web, Next(""" "nodeSelector":{"no":"node"}, """)).For(2.Seconds());

    static string Desired(Cluster cluster, int node) => cluster.ObjectOn(node, Web)!.Spec!.Template!.Hostname;

    static bool HasFailed(Cluster cluster, int node) => cluster.ObjectOn(node, Web)!.Rollout is { Failed: not 0 };

    static (int Old, int New) Versions(Cluster cluster, Range nodes)
    {
        var running = cluster.World.Nodes[nodes].SelectMany(node => node.Runtime.Pods.Values).Where(pod => pod.IsAnythingUp)
            .Select(pod => pod.Launch.Template.Hostname).ToArray();
        return (running.Count(hostname => hostname.Length == 0), running.Count(hostname => hostname == "next"));
    }
}
