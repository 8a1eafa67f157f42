using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Testing.Tests.Instances;

/// <summary>An instance removes itself, and passes the token that the removal cancels.</summary>
public sealed class SelfStopTests
{
    readonly TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource<Task<bool>> removal = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Theory, InlineData(false), InlineData(true)]
    public async Task The_call_returns_its_result_although_the_other_hosts_are_slow(bool deletes)
    {
        await using var cluster = await StartAsync(deletes);
        var others = cluster.Hosts.Except(cluster.HostsRunning("match")).ToList();
        foreach (var host in others) await host.PauseAsync();

        done.SetResult();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(4));
        foreach (var host in others) await host.ResumeAsync();

        Assert.True(await cluster.RunAsync(removal.Task.Unwrap()));
        await cluster.AdvanceUntilAsync(() => cluster.HostsRunning("match").Count == 0);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_run_that_was_already_told_to_stop_does_not_remove_its_successor(bool deletes)
    {
        await using var cluster = await StartAsync(deletes);
        var instances = cluster.Hosts[0].Get<IGossipInstances>();

        await cluster.RunAsync(instances.StartAsync("match", "final", "second half"));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cluster.RunAsync(removal.Task.Unwrap()));
        Assert.NotNull(await cluster.RunAsync(instances.FindAsync("match", "final")));
    }

    async Task<TestCluster> StartAsync(bool deletes)
    {
        var cluster = await Clusters.StartAsync(gossip => gossip.AddInstances<string>("match", RunAsync, options =>
        {
            options.Exclusive = true;
            options.WaitForReady = true; // It has no requests to drain then, so its token is cancelled at once.
        }));
        await cluster.RunAsync(cluster.Hosts[0].Get<IGossipInstances>().StartAsync("match", "final", "first half"));
        await cluster.AdvanceUntilAsync(() => cluster.HostsRunning("match").Count == 1);
        return cluster;

        async Task RunAsync(string half, InstanceContext context, CancellationToken stop)
        {
            await done.Task.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var instances = context.Services.GetRequiredService<IGossipInstances>();
            var call = deletes ? instances.DeleteAsync("match", context.Key, stop) : instances.StopAsync("match", context.Key, stop);
            removal.TrySetResult(call);
            await call;
            await Clusters.Idle(stop);
        }
    }
}
