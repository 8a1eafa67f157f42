using Gossip.Node;

namespace Gossip.Testing.Tests.Jobs;

public sealed class CutOffJobTests : JobTest
{
    [Fact]
    public async Task A_job_says_that_it_waits_for_a_silent_host_until_the_app_removes_that()
    {
        var silent = await CutOffRunnerAsync();
        var other = Cluster.Hosts.First(host => host != silent);
        var node = other.Get<GossipNode>();

        var next = await Cluster.RunAsync(other.Get<IGossipJobs>().FindAsync("work", "001", Cancel));
        Assert.Contains(nameof(GossipNode.RemoveHostAsync), next!.WaitReason);
        Assert.Equal(["000"], Started);
        await Assert.ThrowsAsync<InvalidOperationException>(() => Cluster.RunAsync(node.RemoveHostAsync(other.Name, Cancel)));

        Assert.False(await Cluster.RunAsync(node.RemoveHostAsync("mistyped", Cancel)));
        Assert.True(await Cluster.RunAsync(node.RemoveHostAsync(silent.Name, Cancel)));
        await AdvanceAsync(5);
        Assert.Equal(["000", "000", "001"], Started);
    }

    [Fact]
    public async Task Without_RequireMajority_the_key_moves_on()
    {
        await CutOffRunnerAsync(queue => queue.RequireMajority = false);
        Assert.Equal(["000", "000", "001"], Started);
    }

    [Fact]
    public async Task A_handler_that_ignores_its_timeout_keeps_its_key()
    {
        await StartAsync(
            (item, context, _) => Work(context, item == "000" ? 60 : 0, CancellationToken.None),
            queue =>
            {
                queue.Timeout = TimeSpan.FromSeconds(1);
                queue.MaxAttempts = 1;
            });
        await EnqueueManyAsync(2, item => new EnqueueOptions { Id = item, Key = "a" });
        await AdvanceAsync(55);
        Assert.Equal(["000"], Started);

        await AdvanceAsync(15);
        Assert.Equal(["000", "001"], Started);
    }

    /// <summary>Of two jobs with one key, the first runs for an hour on the host that is returned.</summary>
    async Task<TestHost> CutOffRunnerAsync(Action<QueueOptions>? configure = null)
    {
        await StartAsync((_, context, stop) => Work(context, Runs.Count == 1 ? 3600 : 0, stop), configure);
        await EnqueueManyAsync(2, item => new EnqueueOptions { Id = item, Key = "a" });
        await AdvanceAsync(1);
        var runner = Cluster[Runs.Single().Node];
        await Cluster.PartitionAsync(runner);
        await AdvanceAsync(30);
        return runner;
    }
}
