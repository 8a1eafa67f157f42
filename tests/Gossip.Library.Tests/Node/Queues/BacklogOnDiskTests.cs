using System.Collections.Concurrent;
using Gossip.Node.Sealing;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Node.Tests.Queues;

[SystemTest]
public sealed class BacklogOnDiskTests : IDisposable
{
    const int Items = 1000, ItemBytes = 100_000;

    readonly DirectoryInfo data = Directory.CreateTempSubdirectory("gossip-backlog-");
    readonly Keyring keyring = Keyring.Generate();

    public void Dispose() => data.Delete(recursive: true);

    [Fact]
    public async Task A_backlog_of_100_MB_goes_to_SQLite_and_runs_in_order_after_a_restart()
    {
        await using (var producer = await StartAsync(_ => { }))
        {
            var queues = producer.GetRequiredService<IGossipQueues>();
            for (var item = 0; item < Items; item++) await queues.EnqueueAsync("mail", $"{item}".PadRight(ItemBytes));
        }
        Assert.InRange(new FileInfo(Path.Combine(data.FullName, "queues.db")).Length, Items * ItemBytes / 2, 2 * Items * ItemBytes);

        ConcurrentQueue<string> ran = [];
        var all = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var worker = await StartAsync(gossip => gossip.AddQueue<string>("mail", (item, _, _) =>
        {
            ran.Enqueue(item.TrimEnd());
            if (ran.Count == Items) all.SetResult();
            return Task.CompletedTask;
        }, queue => queue.Concurrency = 1));
        await all.Task.WaitAsync(TimeSpan.FromMinutes(3));

        Assert.Equal(Enumerable.Range(0, Items).Select(item => $"{item}"), ran);
    }

    async Task<ServiceProvider> StartAsync(Action<GossipOptions> configure)
    {
        var services = new ServiceCollection().AddGossip(options =>
        {
            (options.Name, options.Keyring, options.DataFolder) = ("backlog", keyring, data.FullName);
            (options.BindAddress, options.Port) = ("127.0.0.1", 0);
            configure(options);
        }).BuildServiceProvider();
        await services.GetRequiredService<GossipNode>().StartAsync(CancellationToken.None);
        return services;
    }
}
