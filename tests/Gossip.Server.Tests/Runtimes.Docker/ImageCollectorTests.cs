using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Web;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Runtimes.Docker.Tests;

public sealed class ImageCollectorTests : IAsyncLifetime
{
    const long Gi = 1L << 30;

    readonly FakeEngine fake = new();
    readonly ConcurrentDictionary<string, string> tags = new() { [BuiltInImage.Pause] = "sha256:pause" }; // to the image's id
    string foreignContainers = "", imageEvents = "";

    string RecordPath => Path.Combine(fake.Folder, PulledImages.FileName);

    public async ValueTask InitializeAsync()
    {
        fake.Override = Respond;
        await fake.StartAsync();
    }

    public ValueTask DisposeAsync() => fake.DisposeAsync();

    [Theory]
    [InlineData(16, "a:1 b:1 c:1")]
    [InlineData(15, "c:1")] // each frees 3 %
    public async Task From_85_percent_on_the_least_recently_used_go_until_80(int freePercent, string left)
    {
        foreach (var image in (string[])["b:1", "a:1", "c:1"]) await PullAsync(image);
        var record = JsonNode.Parse(await File.ReadAllTextAsync(RecordPath))!.AsArray();
        foreach (var image in record) image!["UsedAt"] = (DateTimeOffset)image["UsedAt"]! - TimeSpan.FromMinutes(3);
        await File.WriteAllTextAsync(RecordPath, record.ToJsonString());
        await fake.StartAsync();

        Assert.Equal(left, await CollectAsync(freePercent));
    }

    [Fact]
    public async Task A_recently_used_image_goes_only_when_pods_would_be_evicted()
    {
        await PullAsync("a:1");

        Assert.Equal("a:1", await CollectAsync(freePercent: 5));
        Assert.Equal("", await CollectAsync());
    }

    [Fact]
    public async Task Images_that_the_user_loaded_or_named_stay()
    {
        (tags["loaded:1"], tags["refreshed:latest"], tags["other-name:1"]) = ("sha256:loaded", "sha256:refreshed", "sha256:same");
        foreach (var image in (string[])["loaded:1", "refreshed:latest", "same:1", "tagged:1", "ours:1"]) await PullAsync(image);
        tags["mine:1"] = "sha256:tagged";

        Assert.Equal("loaded:1 mine:1 other-name:1 refreshed:latest same:1 tagged:1", await CollectAsync());
    }

    [Fact]
    public async Task An_image_that_the_user_loads_after_our_pull_stays()
    {
        await PullAsync("a:1");
        await PullAsync("b:1");
        var now = (DateTimeOffset.UtcNow - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
        imageEvents = $$"""
            {"Type":"image","Action":"pull","Actor":{"ID":"b:1"},"timeNano":1}
            {"Type":"image","Action":"load","Actor":{"ID":"sha256:a"},"timeNano":{{now}}}

            """;
        await fake.StartAsync();
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while ((await File.ReadAllTextAsync(RecordPath)).Contains("sha256:a", StringComparison.Ordinal)) await Task.Delay(5, timeout.Token);

        Assert.Equal("a:1", await CollectAsync());
    }

    [Fact]
    public async Task Images_of_any_container_and_of_pods_that_are_starting_stay()
    {
        foreach (var image in (string[])["theirs:1", "waiting:1", "unused:1"]) await PullAsync(image);
        foreignContainers = """[{"Id":"x","ImageID":"sha256:theirs","State":"exited"}]""";
        await fake.PrepareAsync("docker.io/library/waiting:1");

        Assert.Equal("theirs:1 waiting:1", await CollectAsync());
    }

    [Theory]
    [InlineData(true, "a:1")]
    [InlineData(false, "a:1 b:1")]
    public async Task The_images_of_sleepers_stay_also_before_the_node_knows_them(bool areKnown, string left)
    {
        await PullAsync("a:1");
        await PullAsync("b:1");
        fake.Images = new Sleepers(areKnown ? [new SleepingImage("docker.io/library/a:1", Digest: null)] : null);
        await fake.StartAsync();

        Assert.Equal(left, await CollectAsync());
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public async Task Only_a_wake_runs_a_private_digest_without_its_credential(bool isWake, int pulls)
    {
        var image = $"registry.test/a@sha256:{new string('1', 64)}";
        var first = await fake.RunAsync(image, "", new RegistryCredential("registry.test", "ann", "secret"));
        await fake.Reports.Await<ContainerStarted>(started => started.Pod == first);
        await fake.Runtime.StopAsync(first, TimeSpan.Zero, default);

        var next = await fake.PrepareAsync(image);
        await fake.Runtime.StartContainerAsync(next, ContainerStart.Bare("main", 0) with { IsWake = isWake }, default);
        await fake.Reports.Await<ContainerStarted>(started => started.Pod == next);
        Assert.Equal(pulls, fake.Requests.Count(request => request.Path.EndsWith("/images/create", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("[{\"Id\":")]
    [InlineData("[{\"Id\":\"sha256:a\"}]")]
    public async Task With_a_damaged_record_nothing_is_removed(string damaged)
    {
        await PullAsync("a:1");
        await File.WriteAllTextAsync(RecordPath, damaged);
        await fake.StartAsync();

        Assert.Equal("a:1", await CollectAsync());
        Assert.Contains(fake.Notes, note => note.Event == "PulledImagesUnreadable");
    }

    async Task PullAsync(string image)
    {
        var pod = await fake.RunAsync(image);
        await fake.Reports.Await<ContainerStarted>(started => started.Pod == pod);
        await fake.Runtime.StopAsync(pod, TimeSpan.Zero, default);
    }

    /// <returns>The tags that are left.</returns>
    async Task<string> CollectAsync(int freePercent = 0)
    {
        fake.Disk = new DiskRoom(new Bytes(freePercent * Gi), new Bytes(100 * Gi));
        await fake.Runtime.CollectImagesAsync();
        Assert.Contains(BuiltInImage.Pause, tags.Keys);
        return string.Join(' ', tags.Keys.Where(tag => tag != BuiltInImage.Pause).Order(StringComparer.Ordinal));
    }

    Task<StubResponse>? Respond(string route, StubRequest request)
    {
        var query = HttpUtility.ParseQueryString(request.Target.Split('?')[^1]);
        switch (route.Split('/', 3))
        {
            case ["GET ", "events"] when imageEvents.Length > 0 && request.Target.Contains("image", StringComparison.Ordinal):
                return FakeEngine.Json(200, imageEvents);
            case ["GET ", "containers", "json"] when foreignContainers.Length > 0 && query["filters"] is null or "" or "{}":
                return FakeEngine.Json(200, foreignContainers);
            case ["GET ", "images", "json"]:
                return FakeEngine.Json(200, $"[{string.Join(',', tags.Values.Distinct().Select(Describe))}]");
            case ["GET ", "images", var name]:
                var id = tags.GetValueOrDefault(name[..^"/json".Length], name[..^"/json".Length]);
                return tags.Values.Contains(id) ? FakeEngine.Json(200, Describe(id)) : FakeEngine.Json(404, "");
            case ["POST ", "images", "create"]:
                var separator = query["tag"]!.StartsWith("sha256:", StringComparison.Ordinal) ? '@' : ':';
                tags[$"{query["fromImage"]}{separator}{query["tag"]}"] = $"sha256:{query["fromImage"]!.Split('/')[^1]}";
                return FakeEngine.Json(200, "{}");
            case ["DELETE ", "images", var name]:
                foreach (var tag in tags.Where(tag => tag.Key == name || tag.Value == name)) tags.TryRemove(tag);
                fake.Disk = fake.Disk with { Free = new Bytes(fake.Disk.Free.Value + (fake.Disk.IsLow ? 0 : 3 * Gi)) };
                return FakeEngine.Json(200, "[]");
            default:
                return null;
        }
    }

    string Describe(string id) =>
        JsonSerializer.Serialize(new { Id = id, RepoTags = tags.Where(tag => tag.Value == id).Select(tag => tag.Key) });

    sealed class Sleepers(ImmutableArray<SleepingImage>? images) : IImageSource
    {
        public ImmutableArray<SleepingImage>? OfSleepers() => images;
        public ImmutableArray<HeldImage> List() => [];
        public void Release(PodRun pod) { }
        public void ReleaseAllBut(IEnumerable<PodRun> pods) { }
        public Task<UnpackedImage> UnpackAsync(ImageRequest request, CancellationToken cancel) => throw new NotSupportedException();
        public Task<ImageExport?> FindPushedAsync(ImageRequest request, CancellationToken cancel) => throw new NotSupportedException();
        public Task<string?> FindPinAsync(ImageRequest request, CancellationToken cancel) => throw new NotSupportedException();

        public Task<string> PinAsync(ImageRequest request, IReadOnlyList<string> digests, CancellationToken cancel) =>
            throw new NotSupportedException();
    }
}
