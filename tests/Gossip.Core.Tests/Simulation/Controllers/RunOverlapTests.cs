using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Jobs;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;
using static Gossip.Simulation.Tests.RunOnceCluster;

namespace Gossip.Simulation.Tests;

/// <summary>Pods that must not overlap, in cuts and restarts. The checker C3 fails a test at the first overlap.</summary>
public class RunOverlapTests
{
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
    public void A_side_that_cannot_start_a_StatefulSets_pod_does_not_stop_it_for_a_rollout()
    {
        var (cluster, node, _) = Running("StatefulSet/it", Set);
        var before = Assert.Single(cluster.Launches()).Pod;

        cluster.Partition(node..(node + 1)).For(15.Seconds());
        cluster.ApplyOn(node, "StatefulSet/it", Set.Replace("\"i\"", "\"j\"")).For(20.Seconds());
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
}
