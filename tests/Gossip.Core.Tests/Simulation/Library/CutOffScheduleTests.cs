using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Requests;
using Gossip.Core.Schedules;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests.Library;

public class CutOffScheduleTests
{
    [Fact]
    public void A_tick_on_a_host_that_is_cut_off_is_cancelled_before_it_runs_again()
    {
        var world = new World(3, 1, NodeTimings.Lan, index => Manifests.Node(index, 4), () => "", WorldFaults.None with { Seeds = 1 });
        var events = new List<(int Node, HostEvent Event)>();
        foreach (var node in world.Nodes)
        {
            node.Signalled = (from, hostEvent) => events.Add((from.Index, hostEvent));
            node.Start();
        }
        world.RunFor(3.Seconds());
        world.Nodes[0].Ask(new ChangeVoters(["n00", "n01", "n02"], []), _ => { });
        foreach (var node in world.Nodes) node.Ask(new DeclareSchedule(ScheduleSpec.Every("report", 30_000)), _ => { });
        world.RunFor(30.Seconds());
        var (host, first) = Assert.Single(events);

        world.Cut(host..(host + 1));
        world.RunFor(20.Seconds());

        Assert.Equal(3, events.Count);
        Assert.Equal((host, new CancelTick(((RunTick)first).Id)), events[1]);
        var again = Assert.IsType<RunTick>(events[2].Event).Run;
        Assert.Equal((((RunTick)first).Run.Tick, 2), (again.Tick, again.Attempt));
    }
}
