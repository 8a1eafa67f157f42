using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;
using static Gossip.Simulation.Tests.RunOnceCluster;

namespace Gossip.Simulation.Tests;

/// <summary>Pods that must not repeat, in cuts and restarts. The checker C3 fails a test at the first repeat.</summary>
public class RunOnceTests
{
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
}
