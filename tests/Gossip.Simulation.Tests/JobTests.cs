using System.Text;
using Gossip.Core.Requests;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Jobs are counted once, and schedules tick once, whatever becomes of the nodes.</summary>
public class JobTests
{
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
    [Theory, InlineData("2026-03-29T00:25Z"), InlineData("2026-10-25T00:25Z")]
    public void A_night_on_which_clocks_change_has_one_tick_though_nodes_are_a_minute_apart(string begin)
    {
        var cluster = Scheduled(begin, ("spec.timeZone", "\"Europe/Berlin\"")).StepWallClock(1, 60.Seconds());
        Assert.Equal(1, cluster.For(TimeSpan.FromMinutes(70)).ExpectJobsDone().Sometimes("a schedule makes a job"));
    }

    [Theory, InlineData("600", 1), InlineData("30", 0)]
    public void A_tick_at_which_all_machines_were_off_is_made_up_for_within_its_deadline(string deadline, int jobs)
    {
        var cluster = Scheduled("2026-06-01T02:29Z", ("spec.startingDeadlineSeconds", deadline))
            .LoseMachine(0).LoseMachine(1).For(180.Seconds()).Restart(0).Restart(1).For(90.Seconds());
        Assert.Equal(jobs, cluster.ExpectJobsDone().Sometimes("a schedule makes a job"));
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
