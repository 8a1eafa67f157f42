using System.Collections.Concurrent;
using System.Security.Cryptography;
using Gossip.Core.Tables.Claims;
using Gossip.Fixtures;
using Gossip.Kubernetes.Manifests;
using Gossip.Node.Queues;
using Gossip.Node.Schedules;

namespace Gossip.Cli.Tests;

/// <summary>A data directory of release 0.2.0, with the kinds of data that it introduced.</summary>
public sealed class LibraryDataTests : IDisposable
{
    readonly DataFixture data = new("format-3/library");

    public void Dispose() => data.Dispose();

    [Fact]
    public async Task Queue_items_keep_their_state()
    {
        ConcurrentQueue<string> ran = [];
        await using var served = await ServedNode.StartAsync(data, options => options.AddQueue<string>(
            "mail", (item, _, stop) => Task.Run(() => ran.Enqueue(item), stop), queue => queue.Concurrency = 1));
        var queues = new GossipQueues(served.Node);

        await ServedNode.UntilAsync(() => Task.FromResult(ran.Count >= 3));
        var done = await queues.EnqueueAsync<int, int>("divide", 1, new EnqueueOptions { Id = "done" });
        var dead = Assert.Single(await queues.GetDeadLettersAsync("divide").ToListAsync());

        Assert.True(done.IsDuplicate);
        Assert.Equal(42, await done.ResultAsync());
        Assert.Equal(("dead", "0", 1), (dead.Id, dead.Json, dead.Attempts));
        Assert.True(await queues.CancelAsync("mail", "delayed"));
        Assert.Equal(["a", "b", "c"], ran);
    }

    [Fact]
    public async Task A_schedule_keeps_its_last_run()
    {
        await using var served = await ServedNode.StartAsync(data);

        var status = await new GossipSchedules(served.Node).GetStatusAsync("report");

        Assert.Equal("InvalidOperationException: no printer", status.LastRun?.Error);
    }

    [Fact]
    public async Task A_pushed_image_is_served_and_a_claim_keeps_its_files()
    {
        await using var served = await ServedNode.StartAsync(data, options => options.UseImages());
        using var http = new HttpClient { BaseAddress = served.Url };
        await ServedNode.UntilAsync(() => Task.FromResult(served.Node.IsSynced));

        var manifest = await served.GetAsync("v2/default/app/manifests/v1");
        foreach (var digest in new[] { manifest["config"], manifest["layers"]![0] }.Select(blob => blob.Below("digest").AsText()))
        {
            var blob = await http.GetByteArrayAsync($"v2/default/app/blobs/{digest}");
            Assert.Equal(digest, $"sha256:{Convert.ToHexStringLower(SHA256.HashData(blob))}");
        }

        var claim = await served.GetAsync("api/v1/namespaces/default/persistentvolumeclaims/files");
        Assert.Equal("Bound", claim.Below("status", "phase").AsText());
        var note = Assert.Single(Directory.GetFiles(data[LocalClaims.Folder], "note", SearchOption.AllDirectories));
        Assert.Equal("kept", await File.ReadAllTextAsync(note));
    }
}
