using Gossip.Cli.Demo;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Node.Tests.Hosting;

/// <summary>A server such as IIS starts the new process first, and stops the old one once the new one responds.</summary>
public sealed class OverlappedStartTests : IAsyncDisposable
{
    readonly LocalApps apps = new();

    public ValueTask DisposeAsync() => apps.DisposeAsync();

    [Theory, InlineData("DataFolder"), InlineData("Name"), InlineData("Port")]
    public async Task The_new_app_starts_and_its_calls_wait_for_the_directory(string setting)
    {
        var port = FreePorts.Take();
        void Configure(GossipOptions options)
        {
            if (setting == "DataFolder") options.DataFolder = apps.Storage;
            else if (setting == "Name") options.Name = "web";
            else options.Port = port;
            options.StartWithoutFolderAfter = TimeSpan.Zero;
        }
        var old = await apps.StartAsync(Configure);
        var address = LocalApps.NodeOf(old).Address;
        var delayed = new EnqueueOptions { Id = "kept", Delay = TimeSpan.FromHours(1) };
        await old.Services.GetRequiredService<IGossipQueues>().EnqueueAsync("mail", "text", delayed);

        var next = await apps.StartAsync(Configure);
        var found = next.Services.GetRequiredService<IGossipJobs>().FindAsync("mail", "kept");
        Assert.StartsWith("Degraded: calls to Gossip wait", await LocalApps.HealthAsync(next, "gossip-ready"));
        Assert.False(found.IsCompleted);
        await old.StopAsync();

        Assert.NotNull(await found.WaitAsync(TestTimeout.Hang));
        Assert.Equal(address, LocalApps.NodeOf(next).Address);
        await LocalApps.UntilHealthAsync(next, "Healthy");
    }

    [Fact]
    public async Task An_app_that_still_waits_can_be_stopped_and_leaves_the_old_one_alone()
    {
        void Configure(GossipOptions options)
        {
            options.DataFolder = apps.Storage;
            options.StartWithoutFolderAfter = TimeSpan.Zero;
        }
        var old = await apps.StartAsync(Configure);
        var next = await apps.StartAsync(Configure);

        await next.StopAsync().WaitAsync(TestTimeout.Hang);

        await LocalApps.UntilHealthAsync(old, "Healthy");
    }
}
