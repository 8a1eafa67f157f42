using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Testing.Tests;

public sealed class KeyTextTests
{
    [Theory]
    [InlineData("door\u001b[2K\nnext", @"door\u001b[2K\nnext")]
    [InlineData(@"Tür 7\a", @"Tür 7\a")]
    public async Task A_key_is_one_line_of_text_in_logs_and_errors(string key, string shown)
    {
        using var log = new WorkLog();
        await using var cluster = await TestCluster.StartAsync(1, (_, services) => services.AddGossip(gossip =>
        {
            gossip.ExpectedHosts = 1;
            gossip.AddInstances<int>("camera", (_, run, _) => throw new IOException($"key unchanged: {run.Key == key}"));
            gossip.AddQueue<int>("mail", (_, _, _) => throw new PermanentFailureException("no address"));
        }), log.Options);
        var host = cluster.Hosts[0];

        await cluster.RunAsync(host.Get<IGossipInstances>().StartAsync("camera", key, 0));
        await cluster.AdvanceUntilAsync(() => log.Has($"[WorkId, {shown}]", $"instance camera/{shown} failed", "key unchanged: True"));

        var job = await cluster.RunAsync(host.Get<IGossipQueues>().EnqueueAsync("mail", 0, new EnqueueOptions { Id = key }));
        var failed = await Assert.ThrowsAsync<QueueException>(() => cluster.RunAsync(job.WaitAsync()));
        Assert.Contains($"item {shown} is", failed.Message, StringComparison.Ordinal);
        Assert.True(log.Has($"item {shown} failed"));

        var locks = host.Get<IGossipLocks>();
        await cluster.RunAsync(locks.AcquireAsync(key));
        var held = await Assert.ThrowsAsync<TimeoutException>(() => cluster.RunAsync(locks.AcquireAsync(key, TimeSpan.FromSeconds(1))));
        Assert.Contains($"'{shown}'", held.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(log.Lines, line => line.Any(char.IsControl));
    }
}
