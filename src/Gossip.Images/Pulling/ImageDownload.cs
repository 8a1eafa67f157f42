using System.Collections.Immutable;
using Gossip.Core.Images;
using Gossip.Core.Ports;
using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Images.Cache;
using Gossip.Images.Formats;
using Gossip.Images.Peers;
using Gossip.Images.Pushed;
using Gossip.Images.Registries;
using Gossip.Images.Storage;
using Gossip.Node.Streams;

namespace Gossip.Images.Pulling;

/// <summary>What a download uses of its node.</summary>
/// <param name="MakeRoom">Frees so many bytes of the disk, or throws an <see cref="IOException"/>.</param>
sealed record DownloadContext(
    ClusterLink Cluster, BlobStore Blobs, BlobOrigins Origins, BlobFetcher Fetcher, BlobCopier Copier, PushedBlobs Pushed,
    Func<long, CancellationToken, Task> MakeRoom);

/// <summary>Brings one image's blobs to this node, and keeps them from collection until it is disposed.</summary>
/// <param name="request">Null if no container waits for the image.</param>
sealed class ImageDownload(DownloadContext node, ImageRequest? request, ResolvedImage image, PullProgress progress) : IDisposable
{
    /// <summary>As many as containerd takes at once.</summary>
    const int MaxParallelLayers = 3;

    const int MaxIndexDepth = 4, MaxSiblings = 3;

    readonly List<IDisposable> holds = [];
    readonly List<Digest> parts = [];

    string Registry => image.Reference.Registry;

    /// <summary>Finds the manifest for this machine, and makes room for its layers.</summary>
    /// <exception cref="InvalidDataException">It is not an image that can run here.</exception>
    public async Task<(Manifest Manifest, ImageConfig Config)> BeginAsync(CancellationToken cancel)
    {
        var (manifest, config) = await ReadConfigAsync(cancel).ConfigureAwait(false);
        var missing = manifest.Layers.DistinctBy(layer => layer.Digest).Where(layer => !Has(layer)).Sum(layer => (double)layer.Size);
        if (missing == 0) return (manifest, config);
        progress.Expect((long)missing);
        await node.MakeRoom((long)missing, cancel).ConfigureAwait(false);
        return (manifest, config);
    }

    /// <inheritdoc cref="BeginAsync" path="/exception"/>
    public async Task<(Manifest Manifest, ImageConfig Config)> ReadConfigAsync(CancellationToken cancel)
    {
        var platform = Platform.OfThisMachine;
        var manifest = await FetchManifestAsync(image.Digest, cancel).ConfigureAwait(false);
        for (var depth = 1; manifest.IsIndex; depth++)
        {
            if (depth > MaxIndexDepth) throw new InvalidDataException($"its indexes are nested more than {MaxIndexDepth} deep");
            var entry = platform.Choose(manifest.Manifests) ?? throw new InvalidDataException($"it has no build for {platform}, only for "
                + string.Join(", ", manifest.Manifests.Select(other => other.Platform).OfType<Platform>().Distinct().Take(8)));
            manifest = await FetchManifestAsync(entry.Digest, cancel).ConfigureAwait(false);
        }
        if (manifest.Config is not { MediaType: MediaTypes.OciConfig or MediaTypes.DockerConfig, Size: <= Manifest.MaxBytes } descriptor)
            throw new InvalidDataException($"it is not a container image: its configuration is of type '{manifest.Config!.MediaType}', "
                + $"or larger than {Manifest.MaxBytes >> 20} MiB");
        Hold(manifest.Blobs.Select(blob => blob.Digest));
        var config = ImageConfig.Parse(
            await ReadAsync(descriptor.Digest, () => FetchBlobAsync(descriptor, null, cancel)).ConfigureAwait(false));
        if (!platform.CanRun(config.Platform))
            throw new InvalidDataException($"it is built for {config.Platform}, and this node is {platform}");
        if (config.DiffIds.Length != manifest.Layers.Length)
            throw new InvalidDataException($"it has {manifest.Layers.Length} layers, and its configuration names {config.DiffIds.Length}");
        return (manifest, config);
    }

    /// <summary>Fetches all layers, lowest first. The first error ends the rest, and is thrown.</summary>
    /// <param name="meanwhile">Takes a function that waits for one layer.</param>
    public async Task FetchLayersAsync(
        Manifest manifest, Func<Func<Descriptor, Task>, CancellationToken, Task> meanwhile, CancellationToken cancel)
    {
        using var failed = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        using var slots = new SemaphoreSlim(MaxParallelLayers);
        var fetches = manifest.Layers.DistinctBy(layer => layer.Digest)
            .ToDictionary(layer => layer.Digest, layer => RunAsync(() => FetchLayerAsync(layer, slots, failed.Token)));
        // Every layer is waited for, even one that is unpacked already: it may have come from another registry.
        await Task.WhenAll(fetches.Values.Append(RunAsync(() => meanwhile(layer => fetches[layer.Digest], failed.Token))))
            .ConfigureAwait(false);

        async Task RunAsync(Func<Task> work)
        {
            try
            {
                await work().ConfigureAwait(false);
            }
            catch
            {
                await failed.CancelAsync().ConfigureAwait(false);
                throw;
            }
        }
    }

    public CachedImage ToCached(Manifest manifest) => new(
        Registry, image.Reference.Repository, image.Digest, manifest.Digest, [.. parts.Distinct()],
        manifest.Layers.Sum(layer => layer.Size),
        image is { HasTag: true, Reference.Tag: { Length: > 0 } tag } ? [tag] : [], image.Access.Length > 0 ? [image.Access] : []);

    public void Dispose()
    {
        foreach (var hold in holds) hold.Dispose();
    }

    async Task FetchLayerAsync(Descriptor layer, SemaphoreSlim slots, CancellationToken cancel)
    {
        if (Has(layer)) return;
        await slots.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            await FetchBlobAsync(layer, bytes => progress.Report(layer.Digest, bytes), cancel).ConfigureAwait(false);
        }
        finally
        {
            slots.Release();
        }
    }

    bool Has(Descriptor blob) => node.Origins.Has(RequestFor(blob));

    /// <summary>
    /// A registry does not check that it has a layer with URLs, so a manifest can name any digest that way. Such a layer is neither taken
    /// from other repositories nor offered to them.
    /// </summary>
    BlobRequest RequestFor(Descriptor blob) =>
        new(blob.Urls.IsEmpty ? Registry : $"{Registry}/{image.Reference.Repository}", blob.Digest, blob.Size);

    void Hold(IEnumerable<Digest> digests)
    {
        ImmutableArray<Digest> held = [.. digests];
        holds.Add(node.Blobs.Hold(held));
        parts.AddRange(held);
    }

    async Task<Manifest> FetchManifestAsync(Digest digest, CancellationToken cancel)
    {
        Hold([digest]);
        var bytes = await ReadAsync(digest, () => FetchAsync(new BlobRequest(Registry, digest, Manifest.MaxBytes), async remote =>
        {
            var manifest = await remote.GetManifestAsync(digest, cancel).ConfigureAwait(false);
            await node.Blobs.WriteAsync(digest, manifest.Bytes, cancel).ConfigureAwait(false);
        }, null, cancel)).ConfigureAwait(false);
        return Manifest.Parse(bytes, digest.Algorithm);
    }

    /// <summary>Reading deletes a blob that was damaged on the disk, so the second fetch gets a good one.</summary>
    async Task<byte[]> ReadAsync(Digest digest, Func<Task> fetch)
    {
        await fetch().ConfigureAwait(false);
        if (node.Blobs.Read(digest) is { } bytes) return bytes;
        await fetch().ConfigureAwait(false);
        return node.Blobs.Read(digest) ?? throw new IOException($"{digest} cannot be read back from the disk");
    }

    Task FetchBlobAsync(Descriptor blob, Action<long>? report, CancellationToken cancel) => FetchAsync(RequestFor(blob), async remote =>
    {
        await remote.DownloadAsync(blob, node.Blobs, report ?? (_ => { }), cancel).ConfigureAwait(false);
        if (report is not null) progress.CountFromRegistry(blob.Size);
    }, report, cancel);

    async Task FetchAsync(BlobRequest blob, Func<RemoteRepository, Task> download, Action<long>? report, CancellationToken cancel)
    {
        if (node.Origins.Has(blob)) return;
        progress.Begin();
        await node.Fetcher.FetchAsync(blob, FromOriginAsync, report, cancel).ConfigureAwait(false);

        async Task FromOriginAsync()
        {
            if (image.Reference.IsPushed)
            {
                await node.Pushed.FromHoldersAsync(image.Reference.Repository, blob, report, cancel).ConfigureAwait(false);
                return;
            }
            var siblings = SiblingNodes(await node.Cluster.LookAsync(cancel).ConfigureAwait(false));
            if (await node.Copier.TryCopyAsync(siblings, blob, report, cancel).ConfigureAwait(false) is null) return;
            await image.Logins.CallAsync(async remote =>
            {
                await download(remote).ConfigureAwait(false);
                return true;
            }).ConfigureAwait(false);
        }
    }

    /// <summary>Nodes that run the same workload, the same template first. They may have a blob that its tracker has forgotten.</summary>
    IEnumerable<NodeView> SiblingNodes(ClusterView view)
    {
        if (request is null) return [];
        var self = request.Launch.Pod.Pod;
        var names = view.PodIndex.OfOwner(self.Workload).Where(pod => pod.Phase == PodPhase.Running)
            .OrderBy(pod => !pod.Id.IsLike(self)).Select(pod => pod.NodeName)
            .Concat(view.Sleepers.All.Where(sleeper => sleeper.Uid == self.Workload).SelectMany(sleeper => sleeper.Nodes))
            .Where(name => name != node.Cluster.Node).Distinct();
        return names.SelectMany(name => view.Nodes.Where(other => other.Member.Name == name))
            .Where(other => other.Member is { IsLive: true, IsReachable: true } && ImageNodes.HasStore(other)).Take(MaxSiblings);
    }
}
