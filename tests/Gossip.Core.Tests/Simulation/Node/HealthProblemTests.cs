using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Schedules;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

public class HealthProblemTests
{
    readonly World world = new(
        3, 1, NodeTimings.Lan, at => Manifests.Node(at, 4), () => "", WorldFaults.None with { KeepsVoters = true, Seeds = 1 });

    public HealthProblemTests()
    {
        foreach (var node in world.Nodes) node.Start();
        world.RunFor(30.Seconds());
    }

    SimNode Last => world.Nodes[2];

    [Fact]
    public void A_full_disk_is_reported_until_it_has_room()
    {
        Last.FillDisk(true);
        Assert.False(Assert.Single(Problems(Last), problem => problem.Type == "DiskFull").FailsReadiness);
        Last.FillDisk(false);
        world.RunFor(5.Seconds());
        Assert.Empty(Problems(Last));
    }

    [Fact]
    public void A_node_that_restarts_without_its_peers_is_not_ready_until_one_is_back()
    {
        foreach (var node in world.Nodes) node.LosePower();
        Last.Start();
        world.RunFor(10.Seconds());
        Assert.True(Assert.Single(Problems(Last), problem => problem.Type == "NotRejoined").FailsReadiness);
        world.Nodes[0].Start();
        world.RunFor(20.Seconds());
        Assert.DoesNotContain(Problems(Last), problem => problem.FailsReadiness);
    }

    [Fact]
    public void A_node_that_is_cut_off_says_so_and_stays_ready()
    {
        world.Cut(..2);
        world.RunFor(30.Seconds());
        Assert.Equal(["Minority", "NoMajority", "NodeIsolated"], Types(Last));
        Assert.DoesNotContain(Problems(Last), problem => problem.FailsReadiness);
        Assert.Empty(Types(world.Nodes[0]));
    }

    [Fact]
    public void A_node_whose_peers_were_stopped_is_not_isolated()
    {
        foreach (var node in world.Nodes[..2]) node.StopCleanly();
        world.RunFor(10.Seconds());
        Assert.DoesNotContain("NodeIsolated", Types(Last));
    }

    [Fact]
    public void A_tick_that_cannot_be_claimed_is_overdue_until_it_starts()
    {
        Declare(endsRuns: true);
        world.Cut(..2);
        world.RunFor(20.Seconds());
        Assert.DoesNotContain(ScheduleHealth.Overdue, Types(Last));
        world.RunFor(70.Seconds());
        Assert.Contains("schedule report", Assert.Single(Problems(Last), problem => problem.Type == ScheduleHealth.Overdue).Message);
        world.Network.Heal();
        world.RunFor(40.Seconds());
        Assert.Empty(Types(Last));
    }

    [Fact]
    public void A_long_run_without_overlap_is_no_problem()
    {
        Declare(endsRuns: false);
        world.RunFor(90.Seconds());
        Assert.Empty(Types(Last));
    }

    [Fact]
    public void Progress_in_the_future_is_reported_until_it_is_corrected()
    {
        Declare(endsRuns: true);
        foreach (var node in world.Nodes) node.Clock.Step(TimeSpan.FromHours(1));
        world.RunFor(30.Seconds());
        foreach (var node in world.Nodes) node.Clock.Step(TimeSpan.FromHours(-1));
        world.RunFor(7.Seconds());
        Assert.Contains(ScheduleHealth.Ahead, Types(Last));
        world.RunFor(30.Seconds());
        Assert.Empty(Types(Last));
    }

    [Fact]
    public void The_simulator_finds_a_broken_promise_that_no_node_reports()
    {
        world.Check([new HealthChecker(world)]);
        world.Health.Add(new Promise("nothing works", () => true, "NothingWorks"));
        world.RunFor(40.Seconds());
        Assert.Empty(world.Violations);
        world.RunFor(10.Seconds());
        Assert.Equal("HEALTH1", world.Violations[0].Rule);
    }

    [Fact]
    public void The_simulator_finds_a_report_that_is_not_true()
    {
        world.Check([new HealthChecker(world)]);
        world.Health.Add(new Promise("nothing works", () => false, "DiskFull"));
        Last.FillDisk(true);
        world.Health.ExpectNoFalseReport();
        Assert.Equal("HEALTH2", Assert.Single(world.Violations).Rule);
    }

    void Declare(bool endsRuns)
    {
        var runs = 0;
        Last.Signalled = (node, signal) =>
        {
            if (signal is not RunTick tick) return;
            runs++;
            if (endsRuns) world.After(TimeSpan.FromMilliseconds(1), () => node.Ask(new EndTick(tick.Id, null, false), _ => { }));
        };
        Last.Ask(new DeclareSchedule(ScheduleSpec.Every("report", 5000)), _ => { });
        world.RunFor(12.Seconds());
        Assert.NotEqual(0, runs);
    }

    static List<HealthProblem> Problems(SimNode node) => node.Machine!.CheckHealth(node.Now);

    static string[] Types(SimNode node) => [.. Problems(node).Select(problem => problem.Type).Order(StringComparer.Ordinal)];
}
