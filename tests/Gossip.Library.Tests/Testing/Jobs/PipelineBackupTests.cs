using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Testing.Tests.Jobs;

public sealed class PipelineBackupTests : JobTest
{
    [Theory, InlineData(1, false), InlineData(3, false), InlineData(3, true)]
    public async Task A_backup_has_the_jobs_that_pass_between_queues_meanwhile(int shards, bool addsHost)
    {
        await StartAsync(async (item, context, stop) =>
        {
            await Work(context, 0.7 + (int.Parse(item) / 50.0), stop);
            await context.Services.GetRequiredService<IGossipQueues>().EnqueueAsync(context.Queue == "work" ? "other" : "work", item, stop);
        }, queue => queue.Shards = shards);
        // Each of these fills the writer's buffer, so time passes between the pages.
        foreach (var queue in (string[])["work", "other", "work", "other"])
            await EnqueueAsync(new string('x', 200_000), new EnqueueOptions { Delay = TimeSpan.FromDays(1) }, queue);
        await EnqueueManyAsync(30);
        await AdvanceAsync(3);

        using var file = new SlowStream(Cluster.Hosts[0].Get<TimeProvider>());
        var backup = Cluster.Hosts[0].Get<IGossipBackup>().WriteAsync(file, Cancel);
        await AdvanceAsync(0.5);
        if (addsHost) await Cluster.AddHostAsync();
        await Cluster.RunAsync(backup);
        await Cluster.DisposeAsync();

        await StartAsync();
        Runs.Clear();
        await Cluster.RunAsync(Cluster.Hosts[0].Get<IGossipBackup>().RestoreAsync(new MemoryStream(file.ToArray()), Cancel));
        await AdvanceAsync(1);
        Assert.Equal(30, Started.Distinct().Count());
    }

    sealed class SlowStream(TimeProvider time) : MemoryStream
    {
        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            await Task.Delay(TimeSpan.FromSeconds(1.5), time, cancellationToken);
            Write(buffer.Span);
        }
    }
}
