using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Jobs;
using Gossip.Core.View;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>What each class of pod does in a cut. The checker C3 fails a test at the first overlap or repeat.</summary>
public class RunOnceTests
{
    const string Script = """
        {"restartPolicy":"Never","runtimeClassName":"process","terminationGracePeriodSeconds":5,
        "containers":[{"name":"main","image":"i","command":["server"]}]}
        """;

    static readonly string Set = Workloads.Spec("\"replicas\":1"), Migration = Workloads.Job("server", "\"backoffLimit\":0");

    public static TheoryData<string, string> OnceKinds => new() { { "Pod/it", Script }, { "Job/it", Migration } };

    [Theory]
    [MemberData(nameof(OnceKinds))]
    public void A_pod_that_must_not_repeat_outlasts_a_short_cut(string name, string spec)
    {
        var (cluster, node, other) = Running(name, spec);
        var before = PodOn(cluster, other);

        cluster.Partition(node..(node + 1)).For(25.Seconds());
        Assert.Equal((before.Uid, PodPhase.Running), (PodOn(cluster, other).Uid, PodOn(cluster, other).Phase));

        cluster.Heal().For(60.Seconds());
        Assert.Equal([node], Hosts(cluster));
        Assert.Equal(PodPhase.Running, PodOn(cluster, other).Phase);
    }

    [Theory]
    [MemberData(nameof(OnceKinds))]
    public void It_fails_with_its_node_and_stops_when_the_node_returns(string name, string spec)
    {
        var (cluster, node, other) = Running(name, spec);
        var before = PodOn(cluster, other);

        cluster.Partition(node..(node + 1)).For(55.Seconds());
        var failed = PodOn(cluster, other);
        Assert.Equal((before.Name, before.Uid, before.NodeName), (failed.Name, failed.Uid, failed.NodeName));
        AssertFailed(cluster, other, PodReasons.NodeLost, $"node {before.NodeName} was lost");
        if (name == "Job/it") Assert.Contains("NodeLost", cluster.ObjectOn(other, name)!.End!.Message);

        cluster.Heal().For(60.Seconds());
        Assert.Empty(Hosts(cluster));
        AssertFailed(cluster, node, PodReasons.NodeLost, "was lost");
    }

    [Theory]
    [MemberData(nameof(OnceKinds))]
    public void It_does_not_start_again_after_a_reboot(string name, string spec)
    {
        var (cluster, node, other) = Running(name, spec);

        cluster.LoseMachine(node).For(1.Seconds()).Restart(node).For(30.Seconds());

        Assert.Empty(Hosts(cluster));
        AssertFailed(cluster, other, PodReasons.NodeLost, "did not survive a restart");
    }

    [Theory]
    [MemberData(nameof(OnceKinds))]
    public void It_outlasts_a_restart_of_the_process_but_not_a_lost_disk(string name, string spec)
    {
        var (cluster, node, other) = Running(name, spec);

        cluster.Kill(node).For(8.Seconds()).Restart(node).For(60.Seconds());
        Assert.Equal([node], Hosts(cluster));

        cluster.LoseMachineAndDisk(node).Restart(node).For(60.Seconds());
        Assert.Empty(Hosts(cluster));
        AssertFailed(cluster, other, PodReasons.NodeLost, "must not run again");
    }

    [Fact]
    public void An_evicted_pod_fails_instead_of_starting_elsewhere()
    {
        var (cluster, node, other) = Running("Pod/it", Script);

        cluster.Drain(node).ExpectEmpty(node).For(30.Seconds());

        Assert.Empty(Hosts(cluster));
        AssertFailed(cluster, other, PodReasons.Evicted, "Eviction API");
    }

    [Fact]
    public void A_Job_that_is_suspended_and_resumed_runs_again()
    {
        var (cluster, _, other) = Running("Job/it", Migration);

        cluster.ApplyOn(other, "Job/it", """{"suspend":true}""").Until(() => Hosts(cluster).Length == 0).For(5.Seconds());
        cluster.ApplyOn(other, "Job/it", """{"suspend":false}""").For(20.Seconds());

        Assert.Single(Hosts(cluster));
        Assert.Null(cluster.ObjectOn(other, "Job/it")!.End);
    }

    /// <summary>The cut comes between the award and the start, at each of these moments.</summary>
    [Theory]
    [InlineData("Pod/it", 0)]
    [InlineData("StatefulSet/it", 1)]
    public void A_cut_in_the_first_milliseconds_starts_no_second_run(string name, int offset)
    {
        for (var delay = offset; delay < 30; delay += 3)
        {
            var node = delay / 3 % 3;
            var cluster = Sides.Connected(3).ApplyOn(0, name, name == "Pod/it" ? Script : Set).For(TimeSpan.FromMilliseconds(delay));
            cluster.Partition(node..(node + 1)).For(25.Seconds());
            Assert.InRange(Hosts(cluster).Length, 0, 1);

            cluster.Heal().For(45.Seconds());
            Assert.Single(Hosts(cluster));
        }
    }

    /// <summary>The new object crosses the link, and each side takes the other for dead.</summary>
    [Theory]
    [InlineData(true, 2)]
    [InlineData(true, 0)]
    [InlineData(false, 2)]
    [InlineData(false, 0)]
    public void A_link_that_works_one_way_starts_no_second_run(bool isDeaf, int through)
    {
        var cluster = Voters();
        _ = isDeaf ? cluster.OneWay(0, 2).OneWay(1, 2) : cluster.OneWay(2, 0).OneWay(2, 1);

        for (var second = 0; second < 30; second += 3) cluster.ApplyOn(through, $"Pod/it-{second}", Script).For(3.Seconds());

        Assert.Equal(10, Hosts(cluster.Heal().For(60.Seconds())).Length + cluster.View().Pods.Count(pod => pod.Phase == PodPhase.Failed));
    }

    [Fact]
    public void A_StatefulSet_waits_for_a_silent_node_however_long_and_keeps_its_pod_when_the_node_returns()
    {
        var (cluster, node, other) = Running("StatefulSet/it", Set, NodeTimings.Lan with { DeadRecord = 4.Minutes() });
        var before = PodOn(cluster, other);

        cluster.Partition(node..(node + 1)).For(10.Minutes());
        Assert.Equal([node], Hosts(cluster));
        AssertWaits(cluster, other, $"kubectl delete node {before.NodeName}");

        cluster.Heal().For(90.Seconds());
        Assert.Equal([node], Hosts(cluster));
        Assert.Equal((before.Uid, PodPhase.Running), (PodOn(cluster, other).Uid, PodOn(cluster, other).Phase));
    }

    [Theory]
    [InlineData("node")]
    [InlineData("pod")]
    [InlineData("reboot")]
    public void The_wait_ends_when_the_old_run_is_known_to_have_ended(string how)
    {
        var (cluster, node, other) = Running("StatefulSet/it", Set);
        cluster.LoseMachine(node).For(40.Seconds());
        Assert.Empty(Hosts(cluster));

        if (how == "node") cluster.DeleteNodes(other, node);
        else if (how == "pod") cluster.Send<Deleted>(other, new DeleteObject(Workloads.NameOf("Pod/it-0"), TimeSpan.Zero));
        else cluster.Restart(node);

        Assert.Single(Hosts(cluster.For(10.Seconds())));
    }

    [Theory]
    [InlineData("StatefulSet/it")]
    [InlineData("Pod/it")]
    [InlineData("Job/it")]
    public void What_is_deleted_and_created_again_waits_for_the_run_behind_the_cut(string name)
    {
        var spec = name switch { "Pod/it" => Script, "Job/it" => Migration, _ => Set };
        var (cluster, node, other) = Running(name, spec);

        cluster.Partition(node..(node + 1)).Send<Deleted>(other, new DeleteObject(Workloads.NameOf(name), null));
        cluster.For(20.Seconds()).ApplyOn(other, name, spec).ForGrace().For(60.Seconds());
        AssertWaits(cluster, other, "kubectl delete node");

        cluster.Heal().For(60.Seconds());
        Assert.NotEqual(node, Assert.Single(Hosts(cluster)));
    }

    [Theory]
    [InlineData("Never")]
    [InlineData("Always")]
    public void A_Pod_that_is_applied_again_starts_when_the_old_one_has_ended(string policy)
    {
        var spec = Script.Replace("Never", policy);
        var (cluster, node, other) = Running("Pod/it", spec);

        cluster.SlowToStop(node, 4.Seconds()).ApplyOn(other, "Pod/it", spec.Replace("\"server\"", "\"next\""));
        cluster.Watch(15.Seconds(), pods => Assert.InRange(pods.Length, 0, 1));

        Assert.Equal("next", Assert.Single(cluster.Launches()).Template.Containers[0].Command[0]);
    }

    /// <summary>One of the three nodes makes the ticks, so each is cut off in turn.</summary>
    [Theory]
    [InlineData("Allow")]
    [InlineData("Forbid")]
    [InlineData("Replace")]
    public void A_CronJob_runs_each_tick_once_and_only_with_the_majority(string policy)
    {
        var cluster = Sides.Connected(3).ApplyOn(0, "CronJob/it", Cron(policy, "once"));
        Dictionary<string, PodRun> runs = [];
        for (var node = 0; node < 3; node++)
        {
            cluster.Until(() => Hosts(cluster).Length == 0).Partition(node..(node + 1));
            var before = runs.Count;
            cluster.Watch(60.Seconds(), Record);
            Assert.InRange(runs.Count - before, 4, 7);
            cluster.Heal().Watch(45.Seconds(), Record);
        }

        void Record(PodLaunch[] pods) => Assert.All(pods, pod =>
        {
            var job = string.Join('-', pod.Name.Split('-').SkipLast(2));
            Assert.Equal(runs.GetValueOrDefault(job, pod.Pod), runs[job] = pod.Pod);
        });
    }

    [Theory]
    [InlineData("Forbid", "true", 1)]
    [InlineData("Replace", "true", 1)]
    [InlineData("Forbid", "false", 2)]
    public void A_CronJob_waits_for_a_run_behind_the_cut_unless_it_chose_availability(string policy, string requiresMajority, int runs)
    {
        var annotations = Encoding.UTF8.GetBytes($$"""{"gossip.dev/require-majority":"{{requiresMajority}}"}""");
        var choice = new ObjectField("metadata.annotations", annotations);
        var cluster = Sides.Connected(3).ApplyOn(0, "CronJob/it", Cron(policy, "server"), choice);
        var node = Hosts(cluster.Until(() => Hosts(cluster).Length == 1).For(1.Seconds()))[0];

        cluster.Partition(node..(node + 1)).For(90.Seconds());

        Assert.Equal(runs, Hosts(cluster).Length);
        Assert.Contains(node, Hosts(cluster));
    }

    [Fact]
    public void An_outnumbered_node_leaves_a_shared_Job_to_the_majority_and_takes_it_after_the_grace()
    {
        var cluster = Sides.Connected(3).ApplyOn(0, "Job/shared", Workloads.Job("once", "\"completions\":200")).For(5.Seconds());

        cluster.LoseMachine(0).LoseMachine(1).For(30.Seconds());
        Assert.Equal(0, cluster.RunsWithin(60.Seconds()));
        Assert.Contains("kubectl delete node n00 n01", cluster.View().Pods.Last(pod => pod.Standing is null).PendingBecause);

        cluster.ApplyOn(2, "Job/own", Workloads.Job("once", "\"backoffLimit\":0")).For(20.Seconds());
        Assert.Equal("", cluster.ObjectOn(2, "Job/own")!.End!.Failure);
        Assert.InRange(cluster.ForGrace().RunsWithin(30.Seconds()), 5, 30);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Of_two_machines_either_runs_Jobs_and_only_the_voter_starts_what_must_not_run_twice(bool voterSurvives)
    {
        var survivor = voterSurvives ? 0 : 1;
        var cluster = Sides.Connected(2).ChangeVoters(0, add: "n00").For(20.Seconds());
        cluster.ApplyOn(0, "Job/retried", Workloads.Job("server", "\"suspend\":true"));
        cluster.ApplyOn(0, "Job/once", Workloads.Job("server", "\"suspend\":true,\"backoffLimit\":0"));
        cluster.ApplyOn(0, "Deployment/web", Workloads.Spec("\"replicas\":2")).For(5.Seconds());

        cluster.LoseMachine(1 - survivor).For(20.Seconds());
        cluster.ApplyOn(survivor, "Job/retried", """{"suspend":false}""").ApplyOn(survivor, "Job/once", """{"suspend":false}""");
        cluster.For(10.Seconds());
        Assert.Equal(voterSurvives ? ["once", "retried", "web", "web"] : ["retried", "web", "web"], Owners(cluster));

        cluster.ForGrace();
        Assert.Equal(voterSurvives, Owners(cluster).Contains("once"));

        Assert.Contains("once", Owners(cluster.DeleteNodes(survivor, 1 - survivor).For(10.Seconds())));
    }

    [Fact]
    public void A_StatefulSet_keeps_running_and_survives_a_reboot_when_the_voters_are_gone()
    {
        var (cluster, node, _) = Running("StatefulSet/it", Set);

        cluster.LoseMachine((node + 1) % 3).LoseMachine((node + 2) % 3).ForGrace();
        Assert.Equal([node], Hosts(cluster));

        cluster.LoseMachine(node).Restart(node).For(40.Seconds());
        Assert.Equal([node], Hosts(cluster));
    }

    [Fact]
    public void A_pod_whose_engine_is_gone_is_replaced_only_by_force_also_in_a_drain()
    {
        var (cluster, node, other) = Running("StatefulSet/it", Set);

        cluster.World.Nodes[node].Runtime.LoseEngine(EngineFate.PodsVanish);
        cluster.For(20.Seconds()).Drain(node).For(20.Seconds());
        AssertWaits(cluster, other, "kubectl delete pod it-0 --force");

        cluster.Send<Deleted>(other, new DeleteObject(Workloads.NameOf("Pod/it-0"), TimeSpan.Zero));
        Assert.NotEqual(node, Assert.Single(Hosts(cluster.For(10.Seconds()))));
    }

    [Fact]
    public void A_pod_that_outlives_its_engine_and_the_nodes_process_is_replaced_only_when_the_engine_is_back()
    {
        var (cluster, node, other) = Running("StatefulSet/it", Set);
        var runtime = cluster.World.Nodes[node].Runtime;

        runtime.LoseEngine(EngineFate.PodsLiveOn);
        cluster.Kill(node).For(15.Seconds()).Restart(node).For(20.Seconds());
        AssertWaits(cluster, other, "kubectl delete pod it-0 --force");

        runtime.ReturnEngine();
        Assert.Single(Hosts(cluster.For(20.Seconds())));
        Assert.Equal(PodPhase.Running, PodOn(cluster, other).Phase);
    }

    [Fact]
    public void A_pod_that_still_waits_for_its_claim_survives_a_restart_and_a_backup_does_not_stop_it()
    {
        var volume = """ "volumes":[{"name":"data","persistentVolumeClaim":{"claimName":"data"}}],"containers" """;
        var cluster = Sides.Connected(1).ApplyOn(0, "Pod/it", Script.Replace("\"containers\"", volume)).For(5.Seconds());
        cluster.Kill(0).Restart(0).For(10.Seconds()).ApplyOn(0, "PersistentVolumeClaim/data", "{}").For(10.Seconds());
        Assert.Single(Hosts(cluster));

        var hold = new HoldClaim(cluster.ObjectOn(0, "PersistentVolumeClaim/data")!.Uid, "is being backed up");
        Assert.Contains("pod it uses the volume", cluster.Send<Refused>(0, hold).Message);
        Assert.Single(Hosts(cluster.For(20.Seconds())));
    }

    [Fact]
    public void A_voter_that_was_stopped_and_returns_behind_a_cut_is_the_only_one_to_run_a_CronJob()
    {
        var cluster = Sides.Connected(2).ChangeVoters(0, add: "n00").For(20.Seconds()).ApplyOn(0, "CronJob/it", Cron("Forbid", "once"));

        cluster.For(3.Seconds()).Stop(0).For(5.Seconds()).Partition(0..1).Restart(0).For(10.Seconds());

        cluster.Watch(90.Seconds(), _ => Assert.DoesNotContain(1, Hosts(cluster)));
    }

    [Fact]
    public void Choosing_availability_ends_a_CronJobs_wait()
    {
        var cluster = Sides.Connected(3).ApplyOn(0, "CronJob/it", Cron("Forbid", "server"));
        var node = Hosts(cluster.Until(() => Hosts(cluster).Length == 1).For(1.Seconds()))[0];
        Assert.Empty(Hosts(cluster.LoseMachine(node).For(30.Seconds())));

        var choice = new ObjectField("metadata.annotations", """{"gossip.dev/require-majority":"false"}"""u8.ToArray());
        Assert.Single(Hosts(cluster.ApplyOn((node + 1) % 3, "CronJob/it", "{}", choice).For(5.Seconds())));
        var other = cluster.World.Nodes[(node + 1) % 3];
        Assert.DoesNotContain(other.Machine!.View(other.Now).Pods, pod => pod.Standing?.Status.Reason == PodReasons.WaitingForLostNode);
    }

    [Theory]
    [MemberData(nameof(OnceKinds))]
    public void It_outlasts_a_stopped_node_process_for_minutes(string name, string spec)
    {
        var (cluster, node, other) = Running(name, spec);

        cluster.Stop(node).For(240.Seconds()).Restart(node).For(20.Seconds());

        Assert.Equal([node], Hosts(cluster));
        Assert.Equal(PodPhase.Running, PodOn(cluster, other).Phase);
    }

    [Theory]
    [MemberData(nameof(OnceKinds))]
    public void It_outlasts_a_stop_of_all_nodes_if_its_own_starts_last(string name, string spec)
    {
        var (cluster, node, other) = Running(name, spec);
        var third = (node + 2) % 3;

        cluster.Stop(other).Stop(third).Stop(node).Restart(other).Restart(third).For(120.Seconds()).Restart(node).For(20.Seconds());

        Assert.Equal([node], Hosts(cluster));
        Assert.Equal(PodPhase.Running, PodOn(cluster, other).Phase);
    }

    [Theory]
    [MemberData(nameof(OnceKinds))]
    public void An_outage_in_which_no_side_leads_uses_up_no_grace(string name, string spec)
    {
        var (cluster, node, other) = Running(name, spec);

        cluster.Partition(..1).Partition(1..2).For(60.Seconds()).Heal().Partition(node..(node + 1));
        cluster.Until(() => cluster.World.Nodes[other].Machine!.Members.Authority.HasMajority).For(15.Seconds()).Heal().For(60.Seconds());

        Assert.Equal([node], Hosts(cluster));
        Assert.Equal(PodPhase.Running, PodOn(cluster, other).Phase);
    }

    [Fact]
    public void A_Job_that_is_applied_again_waits_for_any_pod_of_its_predecessor()
    {
        var cluster = Voters().ApplyOn(0, "Job/it", Workloads.Job("server", "\"backoffLimit\":0,\"completions\":3,\"parallelism\":3"));
        var slots = cluster.For(3.Seconds()).World.Nodes[0].Machine!.Slots.Slots;
        var first = Assert.Single(slots.Single(slot => slot.Id.Ordinal == 0).Admissions).Node;
        var node = Hosts(cluster).First(index => cluster.World.Nodes[index].Id != first);
        var other = (node + 1) % 3;

        cluster.Partition(node..(node + 1)).Send<Deleted>(other, new DeleteObject(Workloads.NameOf("Job/it"), null));
        cluster.For(20.Seconds()).ApplyOn(other, "Job/it", Migration).For(30.Seconds());

        Assert.Equal([node], Hosts(cluster).Distinct());
    }

    [Fact]
    public void Of_two_machines_the_voter_fails_a_Job_together_with_its_lost_pod()
    {
        var cluster = Sides.Connected(2).ChangeVoters(0, add: "n00").For(20.Seconds());
        var onSecond = """ "restartPolicy":"Never","nodeSelector":{"kubernetes.io/hostname":"n01"}, """;
        cluster.ApplyOn(0, "Job/it", Workloads.Spec("\"backoffLimit\":0", pod: onSecond)).For(3.Seconds());

        cluster.LoseMachine(1).For(60.Seconds());

        Assert.Equal("BackoffLimitExceeded", cluster.ObjectOn(0, "Job/it")!.End?.Failure);
    }

    [Fact]
    public void A_pod_that_waits_for_a_majority_has_not_begun_and_outlasts_a_reboot()
    {
        var cluster = Sides.Connected(2).ChangeVoters(0, add: "n00").For(20.Seconds());
        var onSecond = """ "restartPolicy":"Never","nodeSelector":{"kubernetes.io/hostname":"n01"}, """;
        cluster.ApplyOn(0, "Job/it", Workloads.Spec("\"backoffLimit\":0,\"completions\":60", "\"command\":[\"once\"]", onSecond));
        cluster.For(2.Seconds()).Stop(0).For(20.Seconds());
        Assert.Contains(
            cluster.World.Nodes[1].Machine!.Slots.Slots.SelectMany(slot => slot.Admissions),
            placement => placement.Status.Reason == PodReasons.WaitingForMajority);

        cluster.LoseMachine(1).Restart(1).For(10.Seconds()).Restart(0).For(200.Seconds());

        Assert.Equal("", cluster.ObjectOn(1, "Job/it")!.End!.Failure);
    }

    [Fact]
    public void A_side_that_cannot_start_a_StatefulSets_pod_does_not_stop_it_for_a_rollout()
    {
        var (cluster, node, _) = Running("StatefulSet/it", Set);
        var before = Assert.Single(cluster.Launches()).Pod;

        cluster.Partition(node..(node + 1)).For(15.Seconds()).ApplyOn(node, "StatefulSet/it", Set.Replace("\"i\"", "\"j\"")).For(20.Seconds());
        Assert.Equal(before, Assert.Single(cluster.Launches()).Pod);

        Assert.NotEqual(before, Assert.Single(cluster.Heal().For(40.Seconds()).Launches()).Pod);
    }

    [Fact]
    public void A_Job_that_replaces_only_failed_pods_waits_and_forcing_it_costs_no_retry()
    {
        var (cluster, node, other) = Running("Job/it", Workloads.Job("server", "\"backoffLimit\":1,\"podReplacementPolicy\":\"Failed\""));

        AssertWaits(cluster.LoseMachine(node).For(30.Seconds()), other, "--force");
        cluster.Send<Deleted>(other, new DeleteObject(Workloads.NameOf($"Pod/{PodOn(cluster, other).Name}"), TimeSpan.Zero));

        Assert.Single(Hosts(cluster.For(3.Seconds())));
        Assert.Equal(0, JobPods.FailuresOf(cluster.ObjectOn(other, "Job/it")!, cluster.World.Nodes[other].Machine!.Slots));
    }

    static string Cron(string policy, string command) => $$"""
        {"schedule":"@every 10s","concurrencyPolicy":"{{policy}}","jobTemplate":{"spec":{{Workloads.Job(command, "\"backoffLimit\":3")}} } }
        """;

    static Cluster Voters(NodeTimings? timings = null)
    {
        var cluster = Cluster.Of(3).With(timings ?? NodeTimings.Lan).For(10.Seconds());
        cluster.Send<ObjectStored>(0, Scenarios.Manifests.Voters(["n00", "n01", "n02"]));
        return cluster.For(15.Seconds());
    }

    /// <summary>Three voters with one pod; also its node, and another.</summary>
    static (Cluster, int Node, int Other) Running(string name, string spec, NodeTimings? timings = null)
    {
        var cluster = Voters(timings).ApplyOn(0, name, spec).For(3.Seconds());
        var node = Assert.Single(Hosts(cluster));
        return (cluster, node, (node + 1) % 3);
    }

    static int[] Hosts(Cluster cluster) =>
        [.. from node in cluster.World.Nodes from pod in node.Runtime.Pods.Values where pod.IsAnythingUp select node.Index];

    static string[] Owners(Cluster cluster) => [.. cluster.Launches().Select(pod => pod.Name.Split('-')[0]).Order(StringComparer.Ordinal)];

    static PodView PodOn(Cluster cluster, int node) =>
        Assert.Single(cluster.World.Nodes[node].Machine!.View(cluster.World.Nodes[node].Now).Pods);

    static void AssertFailed(Cluster cluster, int node, string reason, string message)
    {
        var pod = PodOn(cluster, node);
        Assert.Equal((PodPhase.Failed, reason), (pod.Phase, pod.Standing!.Status.Reason));
        Assert.Contains(message, pod.Standing.Status.Message);
        Assert.Equal(ContainerStage.Terminated, Assert.Single(pod.Standing.Status.Containers).Stage);
    }

    static void AssertWaits(Cluster cluster, int node, string remedy)
    {
        var pod = PodOn(cluster, node);
        Assert.Equal((PodPhase.Pending, PodReasons.WaitingForLostNode), (pod.Phase, pod.Standing!.Status.Reason));
        Assert.Contains(remedy, pod.Standing.Status.Message);
        Assert.Equal(PodReasons.WaitingForLostNode, Assert.Single(pod.Standing.Status.Containers).Reason);
    }
}
