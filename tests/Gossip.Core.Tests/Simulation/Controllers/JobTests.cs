using System.Text;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Jobs are counted once, and schedules tick once, whatever becomes of the nodes.</summary>
public class JobTests
{
    [SystemTest]
    [Theory, InlineData(1UL), InlineData(2UL), InlineData(3UL)]
    public void A_job_comes_to_its_completions_while_nodes_die(ulong seed) =>
        Cluster.Of(5).Seed(seed).Pods(5).For(5.Seconds()).Job(30, 6).For(3.Seconds()).Kill(1).For(5.Seconds()).LoseMachine(2)
            .For(5.Seconds()).Restart(1).Restart(2).ExpectJobsDone();

    [Fact]
    public void A_pod_after_a_job_starts_only_when_the_job_has_succeeded()
    {
        var cluster = Cluster.Of(3).Seed(1).For(5.Seconds()).Annotated("late", "\"gossip.dev/after-jobs\":\"first\"").For(10.Seconds());
        Assert.Empty(cluster.Running("late"));
        cluster.World.Nodes[0].Ask(Jobs.Job("first", 4, 1), reply => Assert.IsType<ObjectStored>(reply));
        for (var step = 0; step < 600 && cluster.For(TimeSpan.FromMilliseconds(200)).Running("late").Count == 0; step++) { }
        Assert.Single(cluster.Running("late"));
        Assert.Equal(4, cluster.World.Completed.Count);
    }

    [SystemTest]
    [Theory, InlineData(1UL), InlineData(2UL)]
    public void Each_minute_has_one_job_though_a_node_dies_at_each(ulong seed)
    {
        var cluster = Cluster.Of(4).Seed(seed).For(5.Seconds()).EveryMinute();
        for (var minute = 0; minute < 8; minute++)
            cluster.For(50.Seconds()).Kill(minute % 4).For(10.Seconds()).Restart(minute % 4);
        cluster.For(70.Seconds()).ExpectJobsDone();
        Assert.InRange(cluster.Sometimes("a schedule makes a job"), 8, 10);
    }

    /// <summary>In Berlin half past two never comes on 29 March 2026, and comes twice on 25 October.</summary>
    [SystemTest]
    [Theory, InlineData("2026-03-29T00:25Z", 0), InlineData("2026-10-25T00:25Z", 2)]
    public void A_night_on_which_clocks_change_has_the_ticks_of_its_clock_though_nodes_are_a_minute_apart(string begin, int ticks)
    {
        TestSystem.RequireUnix("time zone names without ICU");
        var cluster = Scheduled(begin, ("spec.timeZone", "\"Europe/Berlin\"")).StepWallClock(1, 60.Seconds());
        Assert.Equal(ticks, cluster.For(TimeSpan.FromMinutes(70)).ExpectJobsDone().Sometimes("a schedule makes a job"));
    }

    [SystemTest]
    [Theory, InlineData("600", 1), InlineData("30", 0)]
    public void A_tick_at_which_all_machines_were_off_is_made_up_for_within_its_deadline(string deadline, int jobs)
    {
        var cluster = Scheduled("2026-06-01T02:29Z", ("spec.startingDeadlineSeconds", deadline))
            .LoseMachine(0).LoseMachine(1).For(180.Seconds()).Restart(0).Restart(1).For(90.Seconds());
        Assert.Equal(jobs, cluster.ExpectJobsDone().Sometimes("a schedule makes a job"));
    }

    [Fact]
    public void The_deadline_counts_from_the_resumption()
    {
        var cluster = Cluster.Of(2).For(5.Seconds())
            .Apply("Job/j", Workloads.Job("once", """ "suspend":true,"activeDeadlineSeconds":20 """));
        Assert.Null(cluster.For(30.Seconds()).Object("Job/j").Job!.StartedAt);
        cluster.Apply("Job/j", """{"suspend":null}""").ExpectJobsDone();
    }

    [Theory]
    [InlineData(0, false), InlineData(0, true), InlineData(1, false), InlineData(1, true)]
    public void A_pod_that_is_deleted_or_evicted_has_failed(int backoffLimit, bool evicts)
    {
        var cluster = Cluster.Of(3).For(5.Seconds()).Apply("Job/j", Workloads.Job("server", $"\"backoffLimit\":{backoffLimit}"));
        var pod = new ObjectName("Pod", "default", Assert.Single(cluster.For(5.Seconds()).RunningNow));
        cluster.World.Nodes[1].Ask(evicts ? new EvictPod(pod) : new DeleteObject(pod, null), _ => { });
        Assert.Equal(1 + backoffLimit, cluster.RunsWithin(30.Seconds()));
        var job = cluster.Object("Job/j").Job!;
        Assert.Equal((1, backoffLimit == 0 ? "BackoffLimitExceeded" : ""), (job.Failures + job.FinalFailures, job.Failure));
    }

    [Fact]
    public void Each_retry_waits_twice_as_long_and_a_suspension_forgets_no_failure()
    {
        var cluster = Cluster.Of(2).For(5.Seconds()).Apply("Job/j", Workloads.Job("fail", "\"backoffLimit\":3"));
        var times = new List<TimeSpan>();
        for (var failures = 1; failures <= 3; failures++)
            times.Add(cluster.Until(() => cluster.Object("Job/j").Job!.Failures == failures).Elapsed);
        Assert.True(times[1] - times[0] > 10.Seconds() && times[2] - times[1] > 20.Seconds(), string.Join(' ', times));
        Assert.Equal(3, cluster.Apply("Job/j", """{"suspend":true}""").For(5.Seconds()).Object("Job/j").Job!.Failures);
    }

    [SystemTest]
    [Fact]
    public void A_completed_pod_can_be_deleted_and_still_counts()
    {
        var cluster = Cluster.Of(2).For(5.Seconds()).Apply("Job/j", Workloads.Job("once", "\"completions\":2")).ExpectJobsDone();
        cluster.World.Nodes[0].Ask(new DeleteObject(new ObjectName("Pod", "default", cluster.View().Pods[0].Name), null), _ => { });
        Assert.Single(cluster.For(10.Seconds()).View().Pods);
        Assert.Equal("0-1", cluster.Object("Job/j").Job!.CompletedIndexes.Replace(',', '-'));
    }

    [Fact]
    public void The_pods_of_an_indexed_job_are_named_by_their_index()
    {
        var cluster = Cluster.Of(2).For(5.Seconds())
            .Apply("Job/j", Workloads.Job("server", """ "completionMode":"Indexed","completions":2,"parallelism":2 """)).For(5.Seconds());
        Assert.Equal(["j-0", "j-1"], cluster.Launches().Select(pod => pod.Template.Hostname).Order());
    }

    /// <summary>Two nodes at that time, with a Job each night at half past two.</summary>
    static Cluster Scheduled(string now, (string Path, string Json) more)
    {
        var ahead = DateTimeOffset.Parse(now) - DateTimeOffset.FromUnixTimeMilliseconds(SimClock.Epoch);
        var cluster = Cluster.Of(2).StepWallClock(0, ahead).StepWallClock(1, ahead).For(5.Seconds());
        var cron = Jobs.EveryMinute("nightly");
        var fields = cron.Fields.RemoveAll(field => field.Path == "spec.schedule")
            .Add(new("spec.schedule", "\"30 2 * * *\""u8.ToArray())).Add(new(more.Path, Encoding.UTF8.GetBytes(more.Json)));
        cluster.World.Nodes[0].Ask(cron with { Fields = fields }, reply => Assert.IsType<ObjectStored>(reply));
        return cluster.For(5.Seconds());
    }
}
