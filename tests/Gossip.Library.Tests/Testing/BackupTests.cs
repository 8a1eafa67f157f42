using System.Collections.Concurrent;
using System.Text;

namespace Gossip.Testing.Tests;

public sealed class BackupTests
{
    readonly ConcurrentQueue<(string Item, DateTimeOffset At)> ran = [];
    readonly ConcurrentQueue<int> offsets = [];
    readonly ConcurrentQueue<DateTimeOffset> ticks = [];
    bool isOriginal = true;

    static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Items_schedules_and_state_come_back_in_a_new_cluster()
    {
        var (backup, start) = await BackUpAsync();
        isOriginal = false;
        await using var cluster = await StartAsync(new TestClusterOptions { StartTime = start.AddHours(3) });
        Assert.Equal(0, offsets.Last());
        ticks.Clear();

        for (var times = 0; times < 2; times++)
            Assert.Equal(new BackupSummary(302, 1, 1), await RestoreAsync(cluster, backup));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.Equal(42, offsets.Last());
        Assert.Equal(Enumerable.Range(0, 300).Select(item => $"{item}").Order(), ran.Select(run => run.Item).Order());
        Assert.Equal([start.AddHours(2), start.AddHours(3)], ticks);
        var dead = Assert.Single(await cluster.RunAsync(
            cluster.Hosts[0].Get<IGossipQueues>().GetDeadLettersAsync("mail", Cancel).ToListAsync(Cancel).AsTask()));
        Assert.Equal(("dead", "\"bad\"", 1), (dead.Id, dead.Json, dead.Attempts));
        Assert.Contains("no such address", dead.Error);
        await cluster.AdvanceToAsync(start.AddHours(7));
        Assert.InRange(ran.Single(run => run.Item == "later").At, start.AddHours(6), start.AddHours(6).AddSeconds(2));
    }

    [Fact]
    public async Task A_damaged_backup_changes_nothing_and_one_with_other_line_ends_is_read()
    {
        var text = Encoding.UTF8.GetString((await BackUpAsync()).Backup);
        var lines = text.Split('\n');
        isOriginal = false;
        await using var cluster = await StartAsync();
        string[] damaged =
        [
            "", "{}", text[..(text.Length / 2)], string.Join('\n', lines[..^2]), string.Join('\n', [.. lines[..9], .. lines[10..]]),
            text + text, text.Replace("\"format\":1", "\"format\":2"), text.Replace("singleton/importer", "singleton/a b"),
            new string('x', 3 << 20),
        ];

        foreach (var backup in damaged)
            await Assert.ThrowsAsync<InvalidDataException>(() => RestoreAsync(cluster, Encoding.UTF8.GetBytes(backup)));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        Assert.Equal((0, 0), (ran.Count, offsets.Last()));
        Assert.Equal(302, (await RestoreAsync(cluster, Encoding.UTF8.GetBytes('\uFEFF' + text.TrimEnd().Replace("\n", "\r\n")))).Items);
    }

    static Task<BackupSummary> RestoreAsync(TestCluster cluster, byte[] backup) =>
        cluster.RunAsync(cluster.Hosts[1].Get<IGossipBackup>().RestoreAsync(new MemoryStream(backup), Cancel));

    async Task<(byte[] Backup, DateTimeOffset Start)> BackUpAsync()
    {
        var start = new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);
        await using var cluster = await StartAsync(new TestClusterOptions { StartTime = start });
        var queues = cluster.Hosts[0].Get<IGossipQueues>();
        await cluster.RunAsync(
            queues.EnqueueAsync("mail", "later", new EnqueueOptions { Delay = start.AddHours(6) - cluster.Now }, Cancel));
        await cluster.RunAsync(queues.EnqueueAsync("mail", "bad", new EnqueueOptions { Id = "dead" }, Cancel));
        await cluster.AdvanceToAsync(start.AddMinutes(61));
        await cluster.RunAsync(Task.WhenAll(Enumerable.Range(0, 300).Select(item => queues.EnqueueAsync("mail", $"{item}", Cancel))));
        using var backup = new MemoryStream();
        Assert.Equal(
            new BackupSummary(302, 1, 1), await cluster.RunAsync(cluster.Hosts[2].Get<IGossipBackup>().WriteAsync(backup, Cancel)));
        return (backup.ToArray(), start);
    }

    Task<TestCluster> StartAsync(TestClusterOptions? options = null) => Clusters.StartAsync(gossip => gossip
        .AddSingleton("importer", async (context, stop) =>
        {
            if (isOriginal) await context.State.SetAsync("offset", 42, stop);
            offsets.Enqueue(await context.State.GetAsync<int>("offset", stop));
            await Clusters.Idle(stop);
        })
        .AddSchedule("report", "0 * * * *", (tick, _) =>
        {
            ticks.Enqueue(tick.ScheduledAt);
            return Task.CompletedTask;
        }, schedule => schedule.MissedTicks = MissedTicks.RunAll)
        .AddQueue<string>("mail", async (item, context, stop) =>
        {
            if (item == "bad") throw new InvalidOperationException("no such address");
            if (isOriginal) await Clusters.Idle(stop);
            ran.Enqueue((item, ((TimeProvider)context.Services.GetService(typeof(TimeProvider))!).GetUtcNow()));
        }, queue => (queue.MaxAttempts, queue.Shards) = (1, 4)), options: options);
}
