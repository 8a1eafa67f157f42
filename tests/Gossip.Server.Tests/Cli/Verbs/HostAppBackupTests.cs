using System.Text.Json.Nodes;
using System.Threading.Channels;
using Gossip.Fixtures;
using Gossip.Node.Backup;
using Gossip.Node.Queues;
using Gossip.Node.Schedules;

namespace Gossip.Cli.Tests.Verbs;

/// <summary><c>backup</c> and <c>restore</c> with queues, schedules and state.</summary>
[Collection<ChangesTheProcess>]
public sealed class HostAppBackupTests : IDisposable
{
    const string Counts = "6 queue items, 1 schedule and 1 state";

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-backup-");
    readonly Channel<IDurableState> started = Channel.CreateUnbounded<IDurableState>();

    public HostAppBackupTests() => SecretFile.Replace(PathOf("key"), DataFixture.Key);

    public void Dispose() => folder.Delete(recursive: true);

    [Theory]
    [SystemTest]
    [InlineData("encrypted")]
    [InlineData("plain")]
    [InlineData("library")]
    public async Task Items_schedules_and_state_come_back_in_a_new_cluster(string kind)
    {
        await using (var source = await StartFilledAsync())
        {
            if (kind == "library")
                await using (var file = File.Create(PathOf("backup"))) await new GossipBackup(source.Node).WriteAsync(file);
            else Assert.Contains(Counts, (await BackUpAsync(source, kind == "plain" ? ["--plain"] : [])).Output);
        }
        Assert.Equal(kind != "encrypted", File.ReadAllText(PathOf("backup")).Contains("no server"));
        if (kind == "plain") File.WriteAllText(PathOf("backup"), $"{JsonNode.Parse(File.ReadAllText(PathOf("backup")))}"); // indents it
        await using var target = await StartEmptyAsync();

        Assert.Contains($"{Counts} can be restored", (await RestoreAsync(target, "--dry-run")).Output);
        Assert.Empty((await target.GetAsync("gossip/v1/dashboard/host"))["queues"]!.AsArray());
        var run = await RestoreAsync(target, "--json");

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Equal("""{"queueItems":6,"schedules":1,"states":1}""", JsonNode.Parse(run.Output)!["hostApps"]!.ToJsonString());
        var page = await target.GetAsync("gossip/v1/dashboard/host");
        Assert.Equal(
            ["mail 0 1 1", "unserved 4 0 0"],
            page["queues"]!.AsArray().Select(queue => $"{queue!["name"]} {queue["waiting"]} {queue["delayed"]} {queue["failed"]}"));
        Assert.NotNull(page["schedules"]![0]!["last"]);
        Assert.Contains("\"key\":\"cursor\",\"value\":\"Nw==\"", await ExportAsync(target));
    }

    [Fact]
    public async Task A_live_state_is_rolled_back_only_on_request()
    {
        await using var node = await StartFilledAsync();
        var state = await started.Reader.ReadAsync();
        await BackUpAsync(node);
        await state.SetAsync("cursor", 8);

        var refused = await RestoreAsync(node);
        Assert.Contains("already has state for singleton/leader. Nothing was changed", refused.Error);
        Assert.Equal((2, ""), (refused.ExitCode, refused.Output));
        Assert.Matches(@"keeps its own state for 1 .*\s+Kept: singleton/leader", (await RestoreAsync(node, "--state", "keep")).Output);
        Assert.Equal(0, (await RestoreAsync(node, "--objects-only")).ExitCode);
        Assert.Equal(8, await state.GetAsync<int>("cursor"));

        Assert.Contains($"{Counts} restored", (await RestoreAsync(node, "--state", "replace")).Output);
        Assert.Contains("\"key\":\"cursor\",\"value\":\"Nw==\"", await ExportAsync(node));
    }

    [Fact]
    [SystemTest]
    public async Task A_live_state_in_a_partition_is_rolled_back_only_on_request()
    {
        await using var node = await ServedNode.StartAsync(configure: options => options.AddShards("orders", 1, async (context, stop) =>
        {
            started.Writer.TryWrite(context.State);
            await Task.Delay(Timeout.Infinite, stop);
        }, set => set.Exclusive = true));
        var state = await started.Reader.ReadAsync().AsTask().WaitAsync(TestTimeout.Hang);
        await state.SetAsync("cursor", 7);
        await BackUpAsync(node);
        await state.SetAsync("cursor", 8);

        Assert.Contains("already has state for shard/orders/0. Nothing was changed", (await RestoreAsync(node)).Error);
        Assert.Contains("keeps its own state for 1 ", (await RestoreAsync(node, "--state", "keep")).Output);
        Assert.Equal(8, await state.GetAsync<int>("cursor"));

        await state.DeleteAsync("cursor");
        Assert.Equal(0, (await RestoreAsync(node, "--state", "keep")).ExitCode);
        Assert.Contains("\"key\":\"cursor\",\"value\":\"Nw==\"", await ExportAsync(node));
    }

    [Fact]
    [SystemTest]
    public async Task A_dry_run_finds_another_count_of_shards()
    {
        await using var source = await StartWithShardsAsync(1);
        await (await started.Reader.ReadAsync().AsTask().WaitAsync(TestTimeout.Hang)).SetAsync("cursor", 7);
        await BackUpAsync(source);
        await using var target = await StartWithShardsAsync(2);
        await started.Reader.ReadAsync().AsTask().WaitAsync(TestTimeout.Hang);

        var result = await RestoreAsync(target, "--dry-run");

        Assert.Matches("the state of 1 shards, and the hosts declare 2.*Nothing was changed", result.Error);

        Task<ServedNode> StartWithShardsAsync(int count) => ServedNode.StartAsync(configure: options =>
            options.AddShards("orders", count, (context, stop) =>
            {
                started.Writer.TryWrite(context.State);
                return Task.Delay(Timeout.Infinite, stop);
            }, set => set.Exclusive = true));
    }

    [Fact]
    [SystemTest]
    public async Task A_cut_or_edited_backup_changes_nothing()
    {
        await using var source = await StartFilledAsync();
        await BackUpAsync(source);
        var other = JsonNode.Parse(File.ReadAllText(PathOf("backup")))!["hostApps"]!;
        File.Delete(PathOf("backup"));
        await BackUpAsync(source);
        var text = File.ReadAllText(PathOf("backup"));
        Assert.Equal(2, (int)JsonNode.Parse(text)!["formatVersion"]!); // which earlier releases refuse
        Assert.DoesNotContain("gossip-state", text);
        await using var target = await StartEmptyAsync();

        foreach (var edited in (string[])
        [
            text[..(text.Length / 2)], text[..^4], Edit(blocks => blocks.RemoveAt(blocks.Count - 1)), Edit(blocks => blocks.RemoveAt(1)),
            Edit(blocks => blocks.Clear()), Edit(blocks => blocks[1] = other[1]!.DeepClone()), Edit(blocks => blocks[1] = new JsonObject()),
            Edit(blocks => blocks.Add(blocks[0]!.DeepClone())), Edit(blocks => blocks[1] = $"{blocks[1]}".Remove(400, 4)),
        ])
        {
            File.WriteAllText(PathOf("backup"), edited);
            var run = await RestoreAsync(target);
            Assert.Matches("cannot read .* as a backup: .*Nothing was changed", run.Error);
            Assert.Equal((2, ""), (run.ExitCode, run.Output));
        }
        File.WriteAllText(PathOf("backup"), text);
        SecretFile.Replace(PathOf("key"), Keyring.Generate().Reveal());
        Assert.Contains("encrypted with another key", (await RestoreAsync(target)).Error);
        Assert.Empty(await target.StoredAsync());

        string Edit(Action<JsonArray> change)
        {
            var backup = JsonNode.Parse(text)!;
            change(backup["hostApps"]!.AsArray());
            return backup.ToJsonString();
        }
    }

    [Theory]
    [InlineData(403, "{}", 0, "only a cluster administrator")]
    [InlineData(200, "\0{\"items\":0,\"schedules\":0,\"states\":0,\"leftOut\":[\"some items\"]}", 0, "the backup lacks some items")]
    [InlineData(200, "LONG\0{\"error\":\"queue mail: no owner\"}", 1, "queue mail: no owner")]
    [InlineData(200, "LONG", 1, "ended early")]
    public async Task What_a_node_cannot_give_is_named_and_no_partial_file_stays(int code, string body, int exitCode, string error)
    {
        await using var fake = await FakeNode.StartAsync(asked => asked.Path == "/gossip/v1/backup"
            ? new Answer(body.Replace("LONG", new string('x', 300_000)), code)
            : new Answer("""{"groups": [], "resources": [], "pods": []}"""));

        var run = await VerbRun.RunAsync(fake.Url, "backup", "--to", PathOf("backup"), "--key-file", PathOf("key"));

        Assert.Contains(error, run.Error);
        Assert.Equal(exitCode, run.ExitCode);
        Assert.Equal(exitCode == 0 ? ["backup", "key"] : ["key"], folder.GetFiles().Select(file => file.Name).Order());
        if (exitCode == 0) Assert.Equal(1, (int)JsonNode.Parse(File.ReadAllText(PathOf("backup")))!["formatVersion"]!);
    }

    static async Task<string> ExportAsync(ServedNode node)
    {
        using var reader = new StreamReader(await node.Client.StreamAsync("gossip/v1/backup", default));
        return await reader.ReadToEndAsync();
    }

    static async Task<ServedNode> StartEmptyAsync()
    {
        var node = await ServedNode.StartAsync();
        await ServedNode.UntilAsync(async () => (await node.Node.LookAsync()).Objects.Any(stored => stored.Name.Kind == "Voters"));
        return node;
    }

    /// <summary>Its waiting items fill several blocks.</summary>
    async Task<ServedNode> StartFilledAsync()
    {
        var node = await ServedNode.StartAsync(configure: options =>
        {
            options.AddSingleton("leader", async (context, stop) =>
            {
                if (await context.State.GetAsync<int>("cursor", stop) == 0) await context.State.SetAsync("cursor", 7, stop);
                started.Writer.TryWrite(context.State);
                await Task.Delay(Timeout.Infinite, stop);
            });
            options.AddSchedule("report", TimeSpan.FromDays(366), (_, _) => Task.CompletedTask);
            options.AddQueue<string>(
                "mail", (_, _, _) => throw new IOException("no server"), queue => (queue.MaxAttempts, queue.Shards) = (1, 2));
        });
        var queues = new GossipQueues(node.Node);
        await queues.EnqueueAsync("mail", "now");
        await queues.EnqueueAsync("mail", "later", new EnqueueOptions { Delay = TimeSpan.FromDays(1) });
        for (var i = 0; i < 4; i++) await queues.EnqueueAsync("unserved", new string('x', 150_000));
        await started.Reader.WaitToReadAsync().AsTask().WaitAsync(TestTimeout.Hang);
        await new GossipSchedules(node.Node).TriggerAsync("report");
        await ServedNode.UntilAsync(async () => await node.GetAsync("gossip/v1/dashboard/host") is var page
            && page["schedules"]![0]!["last"] is not null && (int?)page["queues"]![0]!["failed"] == 1);
        return node;
    }

    string PathOf(string name) => Path.Combine(folder.FullName, name);

    async Task<VerbRun> BackUpAsync(ServedNode node, params string[] more)
    {
        var run = await node.RunAsync(["backup", "--to", PathOf("backup"), "--key-file", PathOf("key"), .. more]);
        Assert.True(run.ExitCode == 0, run.Error);
        return run;
    }

    Task<VerbRun> RestoreAsync(ServedNode node, params string[] more) =>
        node.RunAsync(["restore", "--from", PathOf("backup"), "--key-file", PathOf("key"), .. more]);
}
