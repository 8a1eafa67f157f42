using System.Collections.Immutable;
using Gossip.Core.Images;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Images.Cache;
using Gossip.Images.Formats;
using Gossip.Images.Layers;
using Gossip.Images.Peers;
using Gossip.Images.Pulling;
using Gossip.Images.Pushed;
using Gossip.Images.Registries;
using Gossip.Images.Storage;
using Gossip.Node.Streams;

namespace Gossip.Images;

/// <summary>One node's image store, put together. Runtimes, other nodes and the registry's endpoint all come in here.</summary>
sealed class ImageService : IImageService
{
    const string DirectoryName = "images";

    readonly ClusterLink cluster;
    readonly ImageCache cache;
    readonly CatalogStore records;
    readonly ImageCollector collector;
    readonly RegistryClient client;
    readonly ImagePins pins;
    readonly ImagePuller puller;
    readonly PeerServer server;
    readonly ImageUpkeep upkeep;
    readonly Action<NodeNote> note;

    public ImageService(ImageOptions options, RuntimeFacts facts, ClusterLink cluster)
    {
        (this.cluster, Directory) = (cluster, Path.Combine(facts.Folder, DirectoryName));
        note = facts.Note;
        (Blobs, cache) = (new BlobStore(Directory), new ImageCache(Directory, cluster.Time));
        var layers = new LayerStore(Directory, Blobs, options);
        records = new CatalogStore(cluster);
        collector = new ImageCollector(Blobs, layers, cache, options, () => records.Latest?.Kept, facts.Note, cluster.Time)
        {
            OfSleepers = () => OfSleepers() ?? [], // its first round comes a minute after the start
        };

        var origins = new BlobOrigins(Blobs, cache);
        var copier = new BlobCopier(cluster, Blobs, origins.Has, facts.Note);
        var tracker = new TrackerServer();
        var fetcher = new BlobFetcher(cluster, copier, origins, tracker, (view, blob) =>
            blob.Registry == ImageName.ClusterRegistry ? new ImageCatalog(view).HoldersOf(blob.Digest) : []);

        var content = new PushedBlobs(Blobs, records, fetcher, copier, MakeRoomAsync);
        var second = new SecondCopy(cluster, Blobs, records, content);
        Pushed = new PushedImages(Blobs, records, content, second, cluster.Time);
        server = new PeerServer(copier, tracker, second);

        (client, pins) = (new RegistryClient(options, cluster.Time), new ImagePins(cluster));
        puller = new ImagePuller(
            new DownloadContext(cluster, Blobs, origins, fetcher, copier, content, MakeRoomAsync),
            new ImageResolver(cluster, cache, client, Pushed, pins), pins, layers, cache, options, facts.Note);

        upkeep = new ImageUpkeep(cluster, records, new CopyRepair(cluster, Blobs, records, content, second, facts.Note), pins);
        copier.Discarded += upkeep.CheckCopies;
    }

    public string Directory { get; }
    public BlobStore Blobs { get; }
    public PushedImages Pushed { get; }

    /// <summary>Null unless the node runs, and has a store.</summary>
    public static ImageService? Of(GossipNode? node) => node?.Current?.Images as ImageService;

    public Task RunAsync(CancellationToken stop) => Task.WhenAll(collector.RunAsync(stop), upkeep.RunAsync(stop));

    public Task ServeAsync(Stream input, Stream output, CancellationToken cancel) =>
        server.ServeAsync(new PeerChannel(input, output), cancel);

    public Task<UnpackedImage> UnpackAsync(ImageRequest request, CancellationToken cancel) => puller.UnpackAsync(request, cancel);

    public Task<ImageDescription> DescribeAsync(ImageQuery query, CancellationToken cancel) => puller.DescribeAsync(query, cancel);

    public bool IsPushedName(string image, ClusterView view) =>
        ImageName.TryRead(image, out var name) && ImageReference.IsCluster(name, view);

    public Task DiscardSeedAsync(PodLaunch launch, string image, CancellationToken cancel) =>
        SeedImages.DiscardAsync(Pushed, launch.Namespace, image, note, cancel);

    public void Release(PodRun pod) => cache.Release(pod);

    public void ReleaseAllBut(IEnumerable<PodRun> pods) => cache.ReleaseAllBut(pods);

    public ImmutableArray<HeldImage> List() =>
    [
        .. from image in cache.All()
           from version in image.Tags.Select(tag => $":{tag}").Append($"@{image.Digest}")
           select new HeldImage($"{image.Registry}/{image.Repository}{version}", image.Bytes),
    ];

    public ImmutableArray<SleepingImage>? OfSleepers() => records.LatestView is { } view ? ImagePin.OfSleepers(view, cluster.Node) : null;

    public async Task<ImageExport?> FindPushedAsync(ImageRequest request, CancellationToken cancel) =>
        IsPushedName(request.Container.Image, await cluster.LookAsync(cancel).ConfigureAwait(false))
            ? await puller.ExportAsync(request, cancel).ConfigureAwait(false)
            : null;

    public async Task<string?> FindPinAsync(ImageRequest request, CancellationToken cancel) =>
        ImagePins.Find(await cluster.LookAsync(cancel).ConfigureAwait(false), request)?.Digest;

    public async Task<string> PinAsync(ImageRequest request, IReadOnlyList<string> digests, CancellationToken cancel)
    {
        var pin = new ImagePin(digests[0], Access: "") { Platform = digests.Count > 1 ? $"{Platform.OfThisMachine}" : "" };
        return (await pins.ProposeAsync(request, pin, cancel).ConfigureAwait(false)).Digest;
    }

    /// <summary>Removes unused images if so many more bytes would fill the disk.</summary>
    public Task CollectAsync(long bytesNeeded, CancellationToken cancel) => collector.CollectAsync(bytesNeeded, cancel);

    public void Dispose() => client.Dispose();

    /// <summary>Images must not push the node into disk pressure, where it would evict pods.</summary>
    async Task MakeRoomAsync(long bytes, CancellationToken cancel)
    {
        await collector.CollectAsync(bytes, cancel).ConfigureAwait(false);
        var disk = collector.MeasureDisk();
        var reserve = new DiskRoom(new Bytes(disk.Available), new Bytes(disk.Capacity)).Least.Value;
        if (disk.Capacity > 0 && bytes > disk.Available - reserve)
            throw new IOException($"node {cluster.Node} has no room for {bytes >> 20} MiB: its disk has {disk.Available >> 20} MiB free, "
                + $"of which {reserve >> 20} MiB are kept for pods. Free some space");
    }
}
