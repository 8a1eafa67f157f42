using Gossip.Core.Queues;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Tests.Library;

/// <summary>An owner rejects a call's first send. The job changes before that response leaves, and the next send acts on it.</summary>
public sealed class ResentChangeTests
{
    const long Hour = 3_600_000;

    readonly JobCluster cluster = new(3);
    readonly SimNode caller;
    QueueStatus? response;

    public ResentChangeTests()
    {
        cluster.Serve(cluster.Nodes);
        cluster.Hosts.Enqueue(cluster.Nodes[0], "old", Hour);
        cluster.Run(1);
        caller = cluster.Nodes.Except(cluster.Hosts.Holders).Single();
        var replica = cluster.Hosts.Holders.Single(home => home != cluster.Owner);
        replica.Pause();
        cluster.Hosts.World.After(TimeSpan.FromSeconds(3.5), replica.Resume);
        Send(HostCluster.Item("holds up later responses", Hour));
    }

    [Theory]
    [InlineData(QueueOperation.Cancel, ItemState.Cancelled), InlineData(QueueOperation.EndDelay, ItemState.Succeeded)]
    public void A_change_that_acts_does_not_report_not_found(object operation, object state)
    {
        Send(QueueCall.Of((QueueOperation)operation, "new"), status => response = status);
        Send(HostCluster.Item("new", Hour));
        cluster.Run(40);

        Assert.Equal(state, StateOf("new"));
        Assert.Equal(QueueStatus.Done, response);
    }

    [Fact]
    public void A_restore_that_stores_its_job_does_not_report_a_duplicate()
    {
        Send(HostCluster.Item("old", Hour) with { Operation = QueueOperation.Restore }, status => response = status);
        Send(QueueCall.Of(QueueOperation.Cancel, "old"));
        cluster.Run(40);

        Assert.Equal(ItemState.Waiting, StateOf("old"));
        Assert.Equal(QueueStatus.Done, response);
    }

    [Fact]
    public void A_change_that_finds_nothing_says_so()
    {
        Send(QueueCall.Of(QueueOperation.Cancel, "unknown"), status => response = status);
        cluster.Run(40);

        Assert.Equal(QueueStatus.NotFound, response);
    }

    void Send(QueueCall call, Action<QueueStatus>? done = null)
    {
        caller.Ask(new CallQueue(HostCluster.Queue, call), reply => done?.Invoke(Assert.IsType<QueueReply>(reply).Result.Status));
        cluster.Run(0.1);
    }

    ItemState StateOf(string id) => Assert.Single(cluster.Call(caller, QueueOperation.Find, id).Items).State;
}
