using System.Collections.Concurrent;
using Gossip.Fixtures;
using Gossip.Node;
using Gossip.Node.Jobs;

namespace Gossip.Cli.Tests;

/// <summary>The queues, state and schedules of a host app of release 0.3.0, from its data directory and from its backup files.</summary>
public sealed class HostDataTests
{
    const int Backlog = 200;

    readonly ConcurrentQueue<string> ran = [];
    readonly ConcurrentDictionary<string, IDurableState> states = [];

    [Fact]
    public async Task The_data_directory_has_everything()
    {
        using var data = new DataFixture("release-0.3.0/library.tar.gz");
        Assert.True(File.Exists(data["queues.db"]));
        await using var node = await ServedNode.StartAsync(data, Declare);
        var jobs = new GossipJobs(node.Node);

        await AssertContentsAsync(jobs);
        Assert.Equal("42", (await jobs.FindAsync("divide", "done"))?.ResultJson);
        Assert.True((await jobs.GetQueueAsync("mail")).IsPaused);
        Assert.Contains((await jobs.FindScheduleAsync("leap-day"))!.RecentRuns, run => run.ScheduledAt.Year == 2026);
    }

    [Theory, InlineData("backup-2.json"), InlineData("backup.jsonl")]
    public async Task A_backup_file_restores_everything(string file)
    {
        using var keys = new DataFixture("files");
        SecretFile.Replace(keys["key"], DataFixture.Key);
        await using var node = await ServedNode.StartAsync(configure: Declare);
        await ServedNode.UntilAsync(() => Task.FromResult(states.Count == 3));

        var run = await node.RunAsync("restore", "--from", DataFixture.Original($"release-0.3.0/{file}"), "--key-file", keys["key"]);

        Assert.True(run.ExitCode == 0, run.Error);
        await AssertContentsAsync(new GossipJobs(node.Node));
        if (file == "backup.jsonl") return;
        var secret = await node.GetAsync("api/v1/namespaces/default/secrets/password");
        Assert.Equal("Y29ycmVjdCBob3JzZQ==", (string?)secret["data"]!["password"]);
    }

    void Declare(GossipOptions options)
    {
        options.AddQueue<string>("backlog", (item, _, stop) => Task.Run(() => ran.Enqueue(item), stop), queue => queue.Concurrency = 1);
        options.AddSingleton("leader", (context, stop) => HoldAsync("leader", context.State, stop));
        options.AddShards("tenants", 2, (shard, stop) => HoldAsync($"{shard.Index}", shard.State, stop), set => set.Exclusive = true);

        Task HoldAsync(string name, IDurableState state, CancellationToken stop)
        {
            states[name] = state;
            return Task.Delay(Timeout.Infinite, stop);
        }
    }

    async Task AssertContentsAsync(GossipJobs jobs)
    {
        await ServedNode.UntilAsync(() => Task.FromResult(ran.Count >= Backlog && states.Count == 3));
        Assert.Equal(Enumerable.Range(0, Backlog).Select(item => $"item {item}"), ran);

        Assert.Equal(7, await states["leader"].GetAsync<int>("cursor"));
        Assert.Equal([KeyValuePair.Create("files/a", "first")], await states["leader"].ListAsync<string>("fil").ToArrayAsync());
        foreach (var shard in (string[])["0", "1"]) Assert.Equal($"tenant-{shard}", await states[shard].GetAsync<string>("name"));

        var first = (await jobs.FindAsync("mail", "first"))!;
        Assert.Equal((JobState.Ready, "\"a\"", "customer-7", 3), (first.State, first.ItemJson, first.Key, first.Priority));
        var second = (await jobs.FindAsync("mail", "second"))!;
        Assert.Equal(JobState.Blocked, second.State);
        Assert.Contains("first", Assert.Single(second.WaitsFor));
        Assert.Equal(JobState.Delayed, (await jobs.FindAsync("mail", "delayed"))?.State);
        var dead = (await jobs.FindAsync("divide", "dead"))!;
        Assert.Equal((JobState.Failed, "0"), (dead.State, dead.ItemJson));
        Assert.Contains("DivideByZero", dead.Error);

        Assert.Equal(
            ["leap-day 0 3 29 2 * Europe/Berlin reports \"leap\" False", "paused 0 4 1 1 * UTC reports \"new year\" True"],
            [await DescribeAsync("leap-day"), await DescribeAsync("paused")]);
        Assert.Null(await jobs.FindScheduleAsync("gone"));

        async Task<string> DescribeAsync(string name) => await jobs.FindScheduleAsync(name) is { } found
            ? $"{found.Name} {found.Cron} {found.TimeZone} {found.Queue} {found.ItemJson} {found.IsPaused}"
            : "missing";
    }
}
