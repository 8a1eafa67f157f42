using System.Collections.Concurrent;
using Gossip.Fixtures;
using Gossip.Node;
using Gossip.Node.Instances;
using Gossip.Node.Jobs;

namespace Gossip.Cli.Tests;

/// <summary>The queues, state, schedules and instances of an earlier host app, from its data directory and from its backup files.</summary>
public sealed class HostDataTests
{
    const int Backlog = 200;

    readonly ConcurrentQueue<string> ran = [];
    readonly ConcurrentDictionary<string, IDurableState> states = [];
    readonly ConcurrentDictionary<string, string> seenByInstances = [];

    [Theory, InlineData("0.3.0", 2026), InlineData("0.4.0", 2027), InlineData("0.5.0", 2027), InlineData("0.6.0", 2027)]
    public async Task The_data_directory_has_everything(string release, int year)
    {
        using var data = new DataFixture($"release-{release}/library.tar.gz");
        Assert.True(File.Exists(data["queues.db"]));
        await using var node = await ServedNode.StartAsync(data, Declare);
        var jobs = new GossipJobs(node.Node);

        await AssertContentsAsync(jobs);
        Assert.Equal("42", (await jobs.FindAsync("divide", "done"))?.ResultJson);
        Assert.True((await jobs.GetQueueAsync("mail")).IsPaused);
        Assert.Contains((await jobs.FindScheduleAsync("leap-day"))!.RecentRuns, run => run.ScheduledAt.Year == year);
        if (release != "0.3.0") await AssertInstancesAsync(node, release, isAsleep: true);
    }

    [Theory, InlineData("0.4.0"), InlineData("0.5.0")]
    public async Task State_that_nothing_uses_is_migrated_and_opens_whole_afterwards(string release)
    {
        using var data = new DataFixture($"release-{release}/library.tar.gz");
        await using (var idle = await ServedNode.StartAsync(data))
        {
            // A backup waits for the end of the migration.
            var summary = await new Node.Backup.GossipBackup(idle.Node).WriteAsync(Stream.Null);
            Assert.Equal(release == "0.4.0" ? 5 : 6, summary.States);
        }

        Assert.StartsWith("gossip data folder 4", await File.ReadAllTextAsync(data["node"]));
        await using var node = await ServedNode.StartAsync(data, Declare);
        await AssertContentsAsync(new GossipJobs(node.Node));
        await AssertInstancesAsync(node, release, isAsleep: true);
    }

    [Theory]
    [InlineData("0.3.0", "backup-2.json"), InlineData("0.3.0", "backup.jsonl")]
    [InlineData("0.4.0", "backup-2.json"), InlineData("0.4.0", "backup.jsonl")]
    [InlineData("0.5.0", "backup-2.json"), InlineData("0.5.0", "backup.jsonl")]
    [InlineData("0.6.0", "backup-2.json"), InlineData("0.6.0", "backup.jsonl")]
    public async Task A_backup_file_restores_everything(string release, string file)
    {
        using var keys = new DataFixture("files");
        SecretFile.Replace(keys["key"], DataFixture.Key);
        await using var node = await ServedNode.StartAsync(configure: Declare);
        await ServedNode.UntilAsync(() => Task.FromResult(states.Count == 3));

        var run = await node.RunAsync("restore", "--from", DataFixture.Original($"release-{release}/{file}"), "--key-file", keys["key"]);

        Assert.True(run.ExitCode == 0, run.Error);
        await AssertContentsAsync(new GossipJobs(node.Node));
        if (release != "0.3.0") await AssertInstancesAsync(node, release, isAsleep: false);
        if (file == "backup.jsonl") return;
        var secret = await node.GetAsync("api/v1/namespaces/default/secrets/password");
        Assert.Equal("Y29ycmVjdCBob3JzZQ==", (string?)secret["data"]!["password"]);
    }

    void Declare(GossipOptions options)
    {
        options.AddQueue<string>("backlog", (item, _, stop) => Task.Run(() => ran.Enqueue(item), stop), queue => queue.Concurrency = 1);
        options.AddSingleton("leader", (context, stop) => HoldAsync("leader", context.State, stop));
        options.AddShards("tenants", 2, (shard, stop) => HoldAsync($"{shard.Index}", shard.State, stop), set => set.Exclusive = true);
        options.AddInstances<string>("camera", (url, context, stop) => ReportAsync(context.Key, url, stop));
        options.AddInstances<int>(
            "match",
            async (_, context, stop) => await ReportAsync(context.Key, $"{await context.State.GetAsync<int>("goals", stop)}", stop),
            match =>
            {
                match.Exclusive = true;
                match.IdleTimeout = TimeSpan.FromSeconds(5);
            });

        Task ReportAsync(string key, string seen, CancellationToken stop)
        {
            seenByInstances[key] = seen;
            return Task.Delay(Timeout.Infinite, stop);
        }

        Task HoldAsync(string name, IDurableState state, CancellationToken stop)
        {
            states[name] = state;
            return Task.Delay(Timeout.Infinite, stop);
        }
    }

    async Task AssertInstancesAsync(ServedNode node, string release, bool isAsleep)
    {
        var instances = new GossipInstances(node.Node);
        var stored = await instances.ListAsync("match").ToArrayAsync();
        Assert.Equal(release == "0.4.0" ? ["final"] : ["final", "semi-final"], stored.Select(instance => instance.Key).Order());
        if (isAsleep) Assert.All(stored, instance => Assert.Equal(InstanceState.Asleep, instance.State));

        // A stopped instance has kept its state too. The deleted one had 9 goals, and begins again with none.
        Dictionary<string, string> goals = new() { ["final"] = "3", ["stopped"] = "1" };
        if (release != "0.4.0")
        {
            goals["semi-final"] = "2";
            goals["deleted"] = "0";
        }
        foreach (var key in goals.Keys) await instances.StartAsync("match", key, 0);
        await ServedNode.UntilAsync(() => Task.FromResult(seenByInstances.Count == goals.Count + 1));
        Assert.Equal("rtsp://door", seenByInstances["door/17"]);
        Assert.All(goals, match => Assert.Equal(match.Value, seenByInstances[match.Key]));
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
