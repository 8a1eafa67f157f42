using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Testing.Tests.Instances;

public sealed class SharedCapacityTests
{
    [Fact]
    public async Task An_instance_avoids_running_jobs_or_else_outwaits_them_and_never_overcommits()
    {
        await using var cluster = await TestCluster.StartAsync(2, (host, services) => services.AddGossip(gossip =>
        {
            // The host with the jobs is larger, and would win if the auction did not see them.
            gossip.Resources = gossip.Resources with { Cpu = new(host.Index == 0 ? 3100 : 2100) };
            gossip.AddInstances<int>("camera", (_, _, stop) => Clusters.Idle(stop), instance => instance.Requests(cpu: "2"));
            if (host.Index > 0) return;
            gossip.AddQueue<int>(
                "job",
                (seconds, job, stop) => Task.Delay(TimeSpan.FromSeconds(seconds), job.Services.GetRequiredService<TimeProvider>(), stop),
                queue => queue.Requests(cpu: "1").Concurrency = 8);
        }));
        var busy = cluster.Hosts[0];
        for (var i = 0; i < 30; i++) await cluster.RunAsync(busy.Get<IGossipQueues>().EnqueueAsync("job", 10 + (i % 3)));
        await cluster.AdvanceUntilAsync(() => busy.Running.Count == 3);

        await cluster.RunAsync(busy.Get<IGossipInstances>().StartAsync("camera", "first", 0));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.Equal(["camera"], cluster.Hosts[1].Running);

        await cluster.RunAsync(busy.Get<IGossipInstances>().StartAsync("camera", "second", 0));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(4));
        Assert.Contains("running jobs", (await cluster.RunAsync(busy.Get<IGossipInstances>().FindAsync("camera", "second")))!.Reason);
        await cluster.AdvanceUntilAsync(() => busy.Running.Contains("camera"), TimeSpan.FromSeconds(10));
        Assert.Equal(["camera", "job"], busy.Running);
    }
}
