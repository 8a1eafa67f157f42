using Gossip.Core.Groups;
using Gossip.Core.Leases;
using Gossip.Core.Requests;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Tests.Library;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>One of three hosts without disks stops, which leaves one voter, and starts again.</summary>
public sealed class ReturningHostTests
{
    readonly HostCluster cluster = HostCluster.Start(3, hasVoters: true);

    public static MatrixTheoryData<int, int, int> Hosts => new([0, 1, 2], [1, 2], [0, 300]);

    [Theory, MemberData(nameof(Hosts))]
    public void Any_other_host_may_crash_as_soon_as_it_has_started(int index, int offset, int lagMilliseconds)
    {
        var returning = cluster.Nodes[index];
        var killed = cluster.Nodes[(index + offset) % 3];
        var apps = Array.ConvertAll(cluster.Nodes, node => new LockedWork(node, GroupRules.None));
        cluster.Run(5);
        Leave(returning);
        cluster.World.Network.Distance[index] = lagMilliseconds.Milliseconds();

        cluster.Restart(returning, losesDisk: true);
        apps[index] = new LockedWork(returning, GroupRules.None);
        Assert.Equal(3, AwaitStart(returning, seconds: lagMilliseconds == 0 ? 1 : 30).Names.Length);
        killed.Kill();

        var living = Array.FindAll(apps, app => app != apps[killed.Index]);
        for (var step = 0; step < 300; step++)
        {
            cluster.Run(0.1);
            Assert.InRange(living.Count(app => app.Running.Contains(LockedWork.Singleton)), 0, 1);
        }
        Assert.Single(living, app => app.Running.Contains(LockedWork.Singleton));
    }

    [Fact]
    public void A_second_host_does_not_wait()
    {
        Leave(cluster.Nodes[1]);
        Leave(cluster.Nodes[2]);

        cluster.Restart(cluster.Nodes[1], losesDisk: true);

        AwaitStart(cluster.Nodes[1], seconds: 1);
    }

    [Fact]
    public void A_voter_that_has_lost_its_disk_in_a_crash_does_not_wait()
    {
        cluster.Restart(cluster.Nodes[1], losesDisk: true);

        AwaitStart(cluster.Nodes[1], seconds: 1);
    }

    [Fact]
    public void A_voter_that_exits_without_a_handover_is_replaced()
    {
        var four = HostCluster.Start(4, hasVoters: true);
        var voter = four.Nodes.Last(node => node.Machine!.Voters.List!.Has(node.Id));

        voter.Kill();
        four.Run(35);

        Assert.Equal(four.Up().Select(node => node.Id), four.Nodes[0].Machine!.Voters.List!.Ids);
    }

    void Leave(SimNode node)
    {
        SimShutdown.Begin(node, leaves: true);
        Assert.True(cluster.World.RunUntil(() => !node.IsUp, 30.Seconds(), 10.Milliseconds()));
        cluster.Run(2);
        Assert.Single(cluster.Up()[0].Machine!.Voters.List!.Names);
    }

    VotersAre AwaitStart(SimNode node, int seconds) => Assert.IsType<VotersAre>(cluster.Ask(node, new AwaitThirdVoter(), seconds));
}
