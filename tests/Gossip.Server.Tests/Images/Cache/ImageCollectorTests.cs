using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Images.Cache;
using Gossip.Images.Formats;
using Gossip.Images.Storage;
using Gossip.Tests.Images;

namespace Gossip.Images.Tests.Cache;

public sealed class ImageCollectorTests : IDisposable
{
    const int LayerBytes = 100_000;

    readonly FastTime time = new(ImageCollector.Period);
    readonly List<NodeNote> log = [];
    TestStore store = new();
    ImageCache cache;
    HashSet<Digest>? pushed = [];
    SleepingImage[] sleeping = [];

    public ImageCollectorTests() => cache = new ImageCache(store.Root, time);

    public void Dispose() => store.Dispose();

    [Fact]
    public async Task A_tag_moves_and_access_adds_up_also_across_a_restart()
    {
        var (old, current) = (await PullAsync("app", 1), await PullAsync("app", 2));
        cache.Add(old with { Tags = ["1"], Access = ["a"] });
        cache.Add(old with { Tags = [], Access = ["b", "a"] });
        await File.WriteAllTextAsync(Path.Combine(store.Root, "pulled", "torn.new"), "{\"regis");

        cache = new ImageCache(store.Root, time);

        Assert.Equal(current.Digest, cache.Find("registry.test", "app", "latest")!.Digest);
        var found = cache.Find("registry.test", "app", $"{old.Digest}")!;
        Assert.Equal(["1", "a", "b"], found.Tags.Concat(found.Access));
        Assert.Null(cache.Find("registry.test", "other", "latest"));
        Assert.Equal((true, false), (cache.Has("registry.test", old.Blobs[1]), cache.Has("other.test", old.Blobs[1])));
    }

    [Fact]
    public async Task The_least_recently_used_go_from_85_down_to_80_percent()
    {
        CachedImage[] images = [await PullAsync("a", 1), await PullAsync("b", 2), await PullAsync("c", 3), await PullAsync("d", 4)];
        cache.Use(Pod(1), images[0]);
        cache.Release(Pod(1));
        cache = new ImageCache(store.Root, time);

        await Collector(percent: 84).CollectAsync(0, default);
        Assert.Equal("a b c d", Cached());
        await Collector(percent: 86).CollectAsync(0, default); // each image is 4 % of this disk

        Assert.Equal("a d", Cached());
        Assert.Equal((2, 6), (store.LayerDirectories.Length, store.Blobs.List().Count()));
        Assert.Equal(["ImageRemoved", "ImageRemoved"], log.Select(note => note.Event));
    }

    [Fact]
    public async Task The_images_of_sleeping_pods_stay()
    {
        CachedImage[] images = [await PullAsync("a", 1), await PullAsync("b", 2), await PullAsync("c", 3)];
        sleeping = [new("registry.test/a:moved", $"{images[0].Digest}"), new("registry.test/b", Digest: null)];
        await Collector(percent: 99).CollectAsync(0, default);
        Assert.Equal("a b", Cached());
    }

    [Fact]
    public async Task A_pull_makes_space_first_unless_it_could_never_fit()
    {
        await PullAsync("a", 1);

        await Collector(percent: 80).CollectAsync(long.MaxValue, default);
        Assert.Equal("a", Cached());
        await Collector(percent: 80).CollectAsync(3 * LayerBytes, default);

        Assert.Equal("", Cached());
    }

    [Fact]
    public async Task What_is_used_held_shared_or_pushed_stays_on_a_full_disk()
    {
        var (used, held, data) = (await PullAsync("used", 1, 2), await PullAsync("held", 3), await PullAsync("pushed", 4));
        await PullAsync("sibling", 1, 5);
        cache.Use(Pod(1), used);
        cache = new ImageCache(store.Root, time);
        pushed = [.. data.Blobs];
        var collector = Collector(percent: 99);

        using (store.Blobs.Hold(held.Blobs))
        {
            await collector.CollectAsync(0, default);
            await collector.CollectAsync(0, default);
        }

        Assert.Equal(("held used", 3), (Cached(), store.LayerDirectories.Length));
        Assert.Equal([.. used.Blobs, .. held.Blobs, .. data.Blobs], store.Blobs.List().Select(blob => blob.Digest).ToHashSet());
        Assert.Single(log, note => note.Event == "FreeDiskSpaceFailed");
        cache.ReleaseAllBut([Pod(2)]);
        await collector.CollectAsync(0, default);
        Assert.Equal(("", 0, 3), (Cached(), store.LayerDirectories.Length, store.Blobs.List().Count()));
    }

    [Fact]
    public async Task No_blob_goes_while_the_pushed_images_are_unknown()
    {
        await PullAsync("a", 1);
        (pushed, time.Now) = (null, time.Now.AddDays(1));

        await Collector(percent: 99).CollectAsync(0, default);

        Assert.Equal(3, store.Blobs.List().Count());
    }

    [Fact]
    public async Task A_running_pod_keeps_its_layers_even_if_the_images_record_is_lost()
    {
        var image = await PullAsync("a", 1);
        cache.Use(Pod(1), image);
        await File.WriteAllTextAsync(Path.Combine(store.Root, "pulled", image.Key), "damaged");
        (cache, time.Now) = (new ImageCache(store.Root, time), time.Now.AddDays(1));

        await Collector(percent: 99).CollectAsync(0, default);

        Assert.Single(store.LayerDirectories);
    }

    [Fact]
    public async Task The_timer_starts_with_the_first_blob_and_removes_orphans_after_an_hour()
    {
        using var stop = new CancellationTokenSource();
        var running = Collector(percent: 10).RunAsync(stop.Token);
        Assert.Equal((0, false), (time.HeldTimers, Directory.Exists(store.Root)));
        await store.UnpackAsync(new TarBuilder().File("of a pull that failed later"));
        await PullAsync("kept", 1);
        var partial = store.Blobs.Create();
        store.Blobs.Suspend("source", partial);

        await PassAsync(TimeSpan.FromMinutes(30));
        Assert.Equal((6, 2), (store.Blobs.List().Count(), store.LayerDirectories.Length));
        await PassAsync(TimeSpan.FromMinutes(60));

        Assert.Equal((3, 1), (store.Blobs.List().Count(), store.LayerDirectories.Length));
        Assert.Null(store.Blobs.Resume("source"));
        await stop.CancelAsync();
        await running;

        async Task PassAsync(TimeSpan span)
        {
            await FastTime.UntilAsync(() => time.HeldTimers == 1);
            time.Now += span;
            time.FireHeldTimers();
            await FastTime.UntilAsync(() => time.HeldTimers == 1);
        }
    }

    [Fact, SystemTest]
    public async Task A_real_disk_goes_down_to_80_percent()
    {
        store.Dispose();
        cache = new ImageCache((store = new TestStore(megabytes: 4)).Root, time);
        for (var i = 10; Percent() < 90; i++) await PullAsync($"{i}", i);
        var newest = Cached()[^2..];

        await new ImageCollector(store.Blobs, store.Layers, cache, store.Options, () => pushed, log.Add, time).CollectAsync(0, default);

        Assert.InRange(Percent(), 74, 80);
        Assert.EndsWith(newest, Cached());
        Assert.DoesNotContain("10", Cached());

        double Percent() => DiskSpace.Of(store.Root) is var disk ? 100.0 * disk.Used / disk.Capacity : 0;
    }

    static PodRun Pod(uint epoch) => new(default, new Epoch(epoch));

    string Cached() => string.Join(' ', cache.All().Select(image => image.Repository).Order(StringComparer.Ordinal));

    ImageCollector Collector(int percent) => new(store.Blobs, store.Layers, cache, store.Options, () => pushed, log.Add, time)
    {
        MeasureDisk = () => new DiskSpace(50 * LayerBytes, (100 - percent) * LayerBytes / 2),
        OfSleepers = () => sleeping,
    };

    async Task<CachedImage> PullAsync(string repository, params int[] layers)
    {
        var built = BuiltImage.Of([.. layers.Select(seed => BuiltLayer.Random(LayerBytes, seed))]);
        var image = new CachedImage(
            "registry.test", repository, built.Digest, built.Digest, [built.Digest, .. built.Blobs.Keys], 0, ["latest"], []);
        await store.UnpackAsync(built);
        cache.Add(image);
        time.Now += TimeSpan.FromSeconds(1);
        return image;
    }
}
