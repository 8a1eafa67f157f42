using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Testing.Tests;

/// <summary>
/// The clock waits for the thread that starts and ends an app. To the cluster, a short sleep looks the same as a wait for a contended
/// lock, which a busy machine causes by chance.
/// </summary>
public class MainThreadTests
{
    static readonly TimeSpan ShortWait = TimeSpan.FromMilliseconds(50);

    [Fact]
    public async Task The_clock_stands_still_while_a_starting_app_blocks_briefly()
    {
        await using var cluster = await TestCluster.StartAsync(1, (_, services) => services
            .AddGossip(_ => { })
            .AddHostedService<SlowStart>());

        // In the first start, the cluster may be too busy compiling its own code to move the clock.
        await cluster.Hosts[0].RestartAsync();

        var service = cluster.Hosts[0].Services.GetServices<IHostedService>().OfType<SlowStart>().Single();
        Assert.Equal(service.BlockedAt, service.ResumedAt);
    }

    [Fact]
    public async Task The_clock_stands_still_while_Main_blocks_briefly_after_Run()
    {
        DateTimeOffset? returned = null;
        await using var cluster = await TestCluster.StartAsync(1, _ =>
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.Services.AddGossip(_ => { });
            var app = builder.Build();
            var time = app.Services.GetRequiredService<TimeProvider>();
            app.Run();
            returned = time.GetUtcNow();
            Thread.Sleep(ShortWait);
            throw new OperationCanceledException("Main ends here, so there is no host left to return.");
        });

        await Assert.ThrowsAsync<OperationCanceledException>(cluster.Hosts[0].StopAsync);

        Assert.Equal(returned, cluster.Now);
    }

    sealed class SlowStart(TimeProvider time) : IHostedService
    {
        public DateTimeOffset BlockedAt { get; private set; }
        public DateTimeOffset? ResumedAt { get; private set; }

        public Task StartAsync(CancellationToken cancellationToken)
        {
            BlockedAt = time.GetUtcNow();
            Thread.Sleep(ShortWait);
            ResumedAt = time.GetUtcNow();
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
