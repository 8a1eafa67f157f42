using Gossip.Core.Queues;

namespace Gossip.Simulation.Tests.Library;

/// <summary>Each state in which accepted work does not run, or new work is rejected, is reported while it lasts.</summary>
public sealed class QueueStandstillTests
{
    readonly JobCluster cluster = new(2);

    [Fact]
    public void A_queue_that_nobody_handles()
    {
        cluster.Hosts.Enqueue(cluster.Nodes[0], "job");
        Expect(DispatchHealth.NoHandler, after: 20, remedy: () => cluster.Serve(cluster.Nodes[1]));
    }

    [Fact]
    public void A_job_that_fits_on_no_host()
    {
        cluster.Nodes[0].Ask(cluster.Handlers[0] with { Cost = new RunCost(1, Cpu: 64_000, 0) }, _ => { });
        cluster.Hosts.Enqueue(cluster.Nodes[0], "job");
        cluster.Run(1);
        Assert.Equal(QueueObstacle.TooLarge, cluster.Call(cluster.Nodes[0], QueueOperation.Find, "job").Obstacle);
        Expect(DispatchHealth.NoHandler, after: 20, remedy: () => cluster.Serve(cluster.Nodes[1]));
    }

    [Fact]
    public void Handlers_that_hang()
    {
        cluster.Seconds = _ => 1000;
        cluster.Serve(cluster.Nodes[0]);
        cluster.Hosts.EnqueueMany(cluster.Nodes[0], 17);
        Expect(DispatchHealth.Stalled, after: 305, remedy: () => cluster.Serve(cluster.Nodes[1]));
    }

    [Fact]
    public void A_run_that_hangs_and_holds_its_key()
    {
        cluster.Seconds = _ => 308;
        cluster.Serve(cluster.Nodes);
        foreach (var id in (string[])["first", "second"])
            cluster.Hosts.Call(cluster.Nodes[0], HostCluster.Item(id, 0) with { Details = new JobDetails { OrderKey = "key" } });
        Expect(DispatchHealth.Stalled, after: 305, remedy: () => { });
    }

    [Fact]
    public void A_handler_that_always_throws()
    {
        cluster.Outcome = RunOutcome.Failed;
        cluster.Serve(cluster.Nodes);
        cluster.Hosts.EnqueueMany(cluster.Nodes[0], 5);
        Expect(DispatchHealth.Failing, after: 2, remedy: () => cluster.Outcome = RunOutcome.Succeeded);
    }

    [Fact]
    public void A_job_behind_a_dead_letter()
    {
        cluster.Outcome = RunOutcome.FailedForGood;
        cluster.Serve(cluster.Nodes);
        var parent = JobRef.Of(HostCluster.Queue, new QueueReply("parent", cluster.Hosts.Enqueue(cluster.Nodes[0], "parent")));
        cluster.Hosts.Call(cluster.Nodes[0], HostCluster.Item("child", 0) with { Details = new JobDetails { After = [parent] } });
        Expect(QueueHealth.Blocked, after: 2, remedy: () => cluster.Call(cluster.Nodes[0], QueueOperation.DeleteDead, "parent"));
    }

    [Theory, InlineData(0), InlineData(1)]
    public void A_backlog_that_would_fill_the_disk_of_either_home(int small)
    {
        const int Room = 16 << 20, ItemBytes = 100_000;
        cluster.Nodes[small].Store.Items.LogRoom = Room;
        var item = HostCluster.Item("", 0) with { Body = new byte[ItemBytes] };

        var accepted = Enumerable.Range(0, 50).Count(_ => cluster.Hosts.Call(cluster.Nodes[0], item).Status == QueueStatus.Done);

        Assert.InRange(accepted * ItemBytes, Room / 10, Room / 6);
        Expect(QueueHealth.Full, after: 1, remedy: () => cluster.Serve(cluster.Nodes));
        Assert.Equal(accepted, cluster.Ended.Count);
        Assert.Equal(QueueStatus.Done, cluster.Hosts.Call(cluster.Nodes[0], item).Status);
    }

    void Expect(string problem, double after, Action remedy)
    {
        cluster.Run(after);
        Assert.Equal([problem], cluster.Problems);
        remedy();
        cluster.Run(5);
        Assert.Empty(cluster.Problems);
    }
}
