using Gossip.Core.Kinds;
using Gossip.Core.Queues;
using Gossip.Core.Schedules;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Tests.Identity;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

public sealed class ClusterClockTests
{
    static readonly TimeSpan TwoHours = TimeSpan.FromHours(2);

    readonly List<long> ticks = [];
    int itemRuns;

    [Theory]
    [InlineData(2, 1)]
    [InlineData(3, 1)]
    [InlineData(3, -1)]
    public void One_wrong_clock_neither_stops_a_schedule_nor_starts_anything_early(int hosts, int sign)
    {
        var site = Start(hosts);
        var call = QueueCall.Of(QueueOperation.Enqueue, "later") with { Delay = 3_600_000 };
        Assert.IsType<QueueReply>(site.Ask(0, new CallQueue("mail", call)));
        var before = Now(site);
        ticks.Clear();
        for (var i = 0; i < hosts; i++)
        {
            site[i].Clock.Step(sign * TwoHours);
            Assert.Contains("ClockOff", site.Run(10).Problems(i));
            site[i].Clock.Step(-sign * TwoHours);
            Assert.DoesNotContain("ClockOff", site.Run(10).Problems(i));
        }
        Assert.InRange(ticks.Count, (10 * hosts) - 1, (10 * hosts) + 1);
        Assert.All(ticks, at => Assert.InRange(at, before - 2000, Now(site)));
        Assert.Equal(0, itemRuns);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_host_that_starts_with_a_wrong_clock_takes_the_time_of_its_peers(int hosts)
    {
        var site = Start(hosts).Unplug(1..2);
        site[1].Clock.Step(TwoHours);
        site.Start(1..2, seconds: 0.5);
        Assert.InRange(ClusterTime(site[1]) - Now(site), -500, 500);
        site.Run(20);
        Assert.All(site.World.Nodes, node => Assert.InRange(ClusterTime(node) - Now(site), -500, 500));
    }

    [SystemTest]
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Times_that_all_clocks_put_in_the_future_block_nothing(int hosts)
    {
        var site = Start(hosts);
        site.Ask(0, Jobs.EveryMinute("cron"));
        StepAll(site, TwoHours).Run(70);
        Assert.True(ticks[^1] > Now(site) + 3_600_000);
        StepAll(site, -TwoHours).Run(20);
        ticks.Clear();
        site.Run(130);

        Assert.InRange(ticks.Count, 60, 70);
        Assert.Equal(ticks.Distinct(), ticks);
        var jobs = site[0].Machine!.Slots.Objects.All.Where(one => one.Name.Kind == JobKind.Kind);
        Assert.InRange(jobs.Count(job => Now(site) - job.CreatedAt.UnixMilliseconds is >= 0 and < 150_000), 2, 3);
    }

    Site Start(int hosts)
    {
        var site = new Site(hosts).Start(.., seconds: 30);
        foreach (var node in site.World.Nodes)
        {
            node.Signalled = (host, signal) =>
            {
                if (signal is RunItem) itemRuns++;
                if (signal is RunTick tick)
                {
                    ticks.Add(tick.Run.Tick.At);
                    site.World.After(TimeSpan.Zero, () => host.Ask(new EndTick(tick.Id, null, false), _ => { }));
                }
            };
            node.Ask(new DeclareSchedule(ScheduleSpec.Every("report", 2000)), _ => { });
            node.Ask(new ServeQueue("mail", 1, QueuePolicy.Default), _ => { });
        }
        return site.Run(20);
    }

    static Site StepAll(Site site, TimeSpan by)
    {
        foreach (var node in site.World.Nodes) node.Clock.Step(by);
        return site;
    }

    static long Now(Site site) => SimClock.TrueTime(site.World.Elapsed);

    static long ClusterTime(SimNode node) => node.Machine!.Members.Clock.Offset.Apply(node.Now).Wall.UnixMilliseconds;
}
