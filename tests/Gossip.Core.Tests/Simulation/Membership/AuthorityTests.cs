using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.State;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>What a node decides while it is cut off does not harm the others after the heal.</summary>
public class AuthorityTests
{
    [SystemTest]
    [Theory]
    [InlineData(3, 1, 400, false), InlineData(3, 2, 60, true), InlineData(3, 1, 60, true)]
    [InlineData(2, 1, 40, false), InlineData(2, 1, 400, false)]
    public void A_run_that_fails_on_a_cut_off_node_does_not_fail_the_job(int nodes, int backoffLimit, int seconds, bool hasFirstRun)
    {
        var cluster = Start(nodes).Apply("Job/j", Workloads.Job("server", $"\"backoffLimit\":{backoffLimit}")).For(5.Seconds());
        var away = (Runners(cluster).Single().Index + (hasFirstRun ? 0 : 1)) % nodes;
        var cutOff = cluster.World.Nodes[away];
        cluster.Partition(away..(away + 1)).For(30.Seconds());
        var healthy = Runners(cluster).Single(node => node != cutOff);
        var run = healthy.Runtime.Pods.Keys.Single();
        var crashes = 0;
        cluster.Watch(seconds.Seconds(), _ => crashes += cutOff.Runtime.CrashAll());

        cluster.Heal().For(60.Seconds());

        Assert.True(crashes > 0);
        var job = cluster.Object("Job/j").Job!;
        Assert.Equal(("", 0), (job.Failure, job.Failures + job.FinalFailures));
        Assert.Equal(run, Assert.Single(cluster.Launches()).Pod);
        Assert.Same(healthy, Assert.Single(Runners(cluster)));
    }

    [Theory, InlineData(1), InlineData(2)]
    public void A_run_that_failed_on_a_cut_off_node_gives_way_to_one_that_is_still_starting(int backoffLimit)
    {
        // Otherwise a pod that does not start is tried on other nodes, and may end on any.
        var spec = Workloads.Annotated(Workloads.Job("server", $"\"backoffLimit\":{backoffLimit}"), "gossip.dev/rebalance", "false");
        var cluster = Start(3).Apply("Job/j", spec).For(5.Seconds());
        var cutOff = Runners(cluster).Single();
        var failed = cutOff.Runtime.Pods.Keys.Single();
        cluster.FailStarts(..).Partition(cutOff.Index..(cutOff.Index + 1)).For(30.Seconds());
        cutOff.Runtime.CrashAll();

        cluster.For(10.Seconds()).Heal().For(30.Seconds()).FailStarts(.., fails: false).For(120.Seconds());

        var job = cluster.Object("Job/j").Job!;
        Assert.Equal(("", 0), (job.Failure, job.Failures + job.FinalFailures));
        Assert.NotSame(cutOff, Assert.Single(Runners(cluster)));
        Assert.DoesNotContain(failed, cutOff.Runtime.Pods.Keys);
    }

    [Fact]
    public void Within_the_grace_a_cut_off_node_does_not_enforce_a_deadline_that_the_others_have_extended()
    {
        var cluster = Start(3).Apply("Job/j", Workloads.Job("server", "\"activeDeadlineSeconds\":60")).For(5.Seconds());
        cluster.Partition(2..3).For(10.Seconds()).Apply("Job/j", """{"activeDeadlineSeconds":6000}""").For(160.Seconds());
        Assert.Equal("", cluster.Heal().For(60.Seconds()).Object("Job/j").Job!.Failure);
    }

    [Fact]
    public void A_cut_off_node_does_not_delete_a_job_that_the_others_keep_longer()
    {
        var cluster = Start(3).Apply("Job/j", Workloads.Job("once", "\"ttlSecondsAfterFinished\":60")).For(15.Seconds());
        cluster.Partition(2..3).For(10.Seconds()).Apply("Job/j", """{"ttlSecondsAfterFinished":6000}""").For(100.Seconds());
        Assert.NotNull(cluster.Heal().For(60.Seconds()).Object("Job/j"));
    }

    [Fact]
    public void A_rollout_that_is_stuck_on_a_cut_off_node_does_not_miss_its_deadline()
    {
        var cluster = Start(3).Apply("Deployment/d", Workloads.Spec("\"replicas\":3,\"progressDeadlineSeconds\":60")).For(10.Seconds());
        var cutOff = cluster.World.Nodes[2];
        cutOff.Runtime.Faults = cutOff.Runtime.Faults with { StartFails = 1 };
        cluster.Apply("Deployment/d", Workloads.Spec("\"minReadySeconds\":5", "\"command\":[\"next\"]")).For(2.Seconds());

        cluster.Partition(2..3).For(400.Seconds());

        var seen = cutOff.Machine!.Slots.Objects.Find(Workloads.NameOf("Deployment/d"))!.Rollout!;
        Assert.Equal((false, 0UL), (seen.IsWhole, seen.Failed));
    }

    [Fact]
    public void The_survivor_of_two_decides_on_new_jobs_at_once_and_on_older_ones_after_the_grace()
    {
        var cluster = Start(2).Apply("Job/old", Workloads.Job("server", "\"activeDeadlineSeconds\":40")).For(5.Seconds());
        cluster.LoseMachine(1).For(30.Seconds()).Apply("Job/new", Workloads.Job("fail", "\"backoffLimit\":0")).For(30.Seconds());
        Assert.Equal("BackoffLimitExceeded", cluster.Object("Job/new").Job!.Failure);
        Assert.Equal("", cluster.Object("Job/old").Job!.Failure);
        Assert.Equal("DeadlineExceeded", cluster.For(cluster.World.Timings.PartitionGrace).Object("Job/old").Job!.Failure);
    }

    [Theory, InlineData(0), InlineData(1), InlineData(2)]
    public void The_job_that_the_majority_created_for_a_tick_keeps_its_name(int away)
    {
        var cluster = Start(3).EveryMinute().For(5.Seconds()).Partition(away..(away + 1)).For(200.Seconds());
        var objects = cluster.ObjectsOn((away + 1) % 3);
        var created = objects.All.Where(job => job.Name.Kind == "Job").Select(job => (job.Name, job.Uid)).ToArray();
        cluster.Heal().For(10.Seconds());
        Assert.NotEmpty(created);
        Assert.All(created, job => Assert.Equal(job.Uid, objects.Find(job.Name)?.Uid));
    }

    [Fact]
    public void An_unjoined_node_is_not_ready_and_its_object_loses_to_the_clusters()
    {
        var name = Workloads.NameOf("Secret/db");
        var cluster = Start(3).LoseMachineAndDisk(2).Partition(2..3).Restart(2).For(20.Seconds());
        var (member, unjoined) = (cluster.World.Nodes[0], cluster.World.Nodes[2]);
        var real = Create(cluster, member, name);
        var fresh = Create(cluster.For(5.Seconds()), unjoined, name);
        Assert.Contains("has not joined", fresh.Warning, StringComparison.Ordinal);
        Assert.Contains(unjoined.Machine!.CheckHealth(unjoined.Now), problem => problem is { Type: "NotJoined", FailsReadiness: true });

        cluster.Heal().For(60.Seconds());

        Assert.All(cluster.World.Nodes, node => Assert.Equal(real.Object.Uid, node.Machine!.Slots.Objects.Find(name)!.Uid));
        Assert.DoesNotContain(unjoined.Machine.CheckHealth(unjoined.Now), problem => problem.FailsReadiness);
    }

    [Theory, InlineData(0, false), InlineData(2, true)]
    public void A_backup_on_an_unjoined_node_logs_a_warning(int node, bool warns)
    {
        var cluster = Start(3).LoseMachineAndDisk(2).Partition(2..3).Restart(2).For(20.Seconds());
        using var log = new StringWriter();
        cluster.World.Log = log;

        cluster.Send<StateGroups>(node, new ListStateGroups());

        Assert.Equal(warns, log.ToString().Contains("BackupBeforeJoin", StringComparison.Ordinal));
    }

    [Fact]
    public void A_node_goes_through_the_states_of_a_long_partition_and_of_a_pause()
    {
        var cluster = Start(3);
        AuthorityState State() => cluster.World.Nodes[2].Machine!.Members.Authority.State;
        Assert.Equal(AuthorityState.Connected, State());
        cluster.Partition(2..3).For(30.Seconds());
        Assert.Equal(AuthorityState.Minority, State());
        cluster.For(cluster.World.Timings.PartitionGrace);
        Assert.Equal(AuthorityState.Surviving, State());
        cluster.Heal().Until(() => State() != AuthorityState.Surviving);
        Assert.Equal(AuthorityState.Returning, State());
        cluster.Until(() => State() == AuthorityState.Connected).Pause(2).For(30.Seconds()).Resume(2).For(1.Seconds());
        Assert.Equal(AuthorityState.Returning, State());
    }

    [Fact]
    public void A_host_that_restarts_alone_retires_no_workload()
    {
        var cluster = Start(3).Apply("Deployment/d", Workloads.Spec("\"replicas\":1")).For(5.Seconds());
        cluster.Kill(2).Partition(2..3).Restart(2).For(40.Seconds());
        Reply? reply = null;
        cluster.World.Nodes[2].Ask(new DeleteObject(Workloads.NameOf("Deployment/d"), null) { IsRetirement = true }, got => reply = got);
        cluster.Until(() => reply is not null);
        Assert.IsType<Refused>(reply);
    }

    static Cluster Start(int nodes) => Cluster.Of(nodes).Seed(1).Pods(0).For(20.Seconds());

    static IEnumerable<SimNode> Runners(Cluster cluster) =>
        cluster.World.Nodes.Where(node => node.Runtime.Pods.Values.Any(pod => pod.IsAnythingUp));

    static ObjectStored Create(Cluster cluster, SimNode node, ObjectName name)
    {
        Reply? reply = null;
        node.Ask(new CreateObject(name, "v1", []), response => reply = response);
        cluster.Until(() => reply is not null);
        return Assert.IsType<ObjectStored>(reply);
    }
}
