using Gossip.Core;
using Gossip.Core.Locks;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests.Library;

public sealed class StoppedHolderTests
{
    [Theory, InlineData(true), InlineData(false)]
    public void A_host_that_exits_frees_the_locks_whose_release_was_missed_and_no_others(bool leaves)
    {
        var cluster = HostCluster.Start(3, hasVoters: true);
        var holder = cluster.Nodes[0];
        var waiter = cluster.Nodes[1];
        List<long> acquired = [];
        waiter.Signalled += (_, change) => acquired.AddRange(change is LockChanged { Status: LockStatus.Held } held ? [held.Id] : []);
        for (var id = 0; id < 3; id++) cluster.Ask(holder, new AcquireLock(id, $"lock/{id}", Waits: true));
        cluster.Run(1);
        cluster.World.Cut(..1);
        cluster.Ask(holder, new ReleaseLock(0));
        cluster.Ask(holder, new ReleaseLock(2));
        cluster.World.Network.Heal();

        cluster.World.Handle(holder, leaves ? NodeInput.LeaveRequested() : NodeInput.AwayRequested());
        holder.Kill();
        for (var id = 0; id < 3; id++) cluster.Ask(waiter, new AcquireLock(id, $"lock/{id}", Waits: true));
        cluster.Run(5);

        Assert.Equal([0, 2], acquired.Order());
    }

    [Fact]
    public void Locks_pass_on_within_seconds_when_their_holders_stop_together_with_most_voters()
    {
        const int Locks = 60;
        var cluster = HostCluster.Start(6, hasVoters: true);
        var list = cluster.Nodes[0].Machine!.Voters.List!;
        SimNode[] stopping = [.. cluster.Nodes.Where(node => list.Has(node.Id)).Take(3)];
        var next = cluster.Nodes.Except(stopping).First();
        var acquired = 0;
        next.Signalled += (_, change) => acquired += change is LockChanged { Status: LockStatus.Held } ? 1 : 0;
        for (var id = 0; id < Locks; id++) cluster.Ask(stopping[id % 3], new AcquireLock(id, $"lock/{id}", Waits: true));
        foreach (var node in cluster.Nodes) cluster.World.Network.Distance[node.Index] = (stopping.Contains(node) ? 20 : 1).Milliseconds();
        cluster.Run(1);

        foreach (var node in stopping) cluster.World.Handle(node, NodeInput.StopRequested());
        for (var id = 0; id < Locks; id++)
        {
            stopping[id % 3].Ask(new ReleaseLock(id), _ => { });
            cluster.Run(0.02);
        }
        foreach (var node in stopping) SimShutdown.Begin(node, leaves: false);
        Assert.True(cluster.World.RunUntil(() => !stopping.Any(node => node.IsUp), 5.Seconds(), 10.Milliseconds()));
        for (var id = 0; id < Locks; id++) next.Ask(new AcquireLock(id, $"lock/{id}", Waits: true), _ => { });
        cluster.Run(2);

        Assert.Equal(Locks, acquired);
    }
}
