using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Images.Cache;
using Gossip.Images.Formats;
using Gossip.Images.Layers;
using Gossip.Images.Pushed;
using Gossip.Images.Registries;

namespace Gossip.Images.Pulling;

/// <summary>Takes a container from an image name to layers that are unpacked here, or to an archive for its engine.</summary>
sealed class ImagePuller(
    DownloadContext node, ImageResolver resolver, ImagePins pins, LayerStore layers, ImageCache cache, ImageOptions options,
    Action<NodeNote> note)
{
    static ReadOnlySpan<byte> ZstdMagic => [0x28, 0xb5, 0x2f, 0xfd];

    public async Task<UnpackedImage> UnpackAsync(ImageRequest request, CancellationToken cancel)
    {
        var progress = new PullProgress(request, node.Cluster.Time);
        var image = await ResolveAsync(request, progress, cancel).ConfigureAwait(false);
        try
        {
            using var download = new ImageDownload(node, request, image, progress);
            var (manifest, config) = await download.BeginAsync(cancel).ConfigureAwait(false);
            var names = ImmutableArray<string>.Empty;
            await download.FetchLayersAsync(manifest, async (stored, failed) =>
                names = await layers.UnpackAsync(manifest.Layers, config.DiffIds, stored, failed).ConfigureAwait(false), cancel)
                .ConfigureAwait(false);
            var cached = download.ToCached(manifest);
            cache.Add(cached);
            cache.Use(request.Launch.Pod, cached);
            progress.End();
            return new UnpackedImage($"{cached.Registry}/{cached.Repository}@{cached.Digest}", layers.Directory, names, config.Settings);
        }
        catch (Exception failed) when (IsPullError(failed))
        {
            throw await ExplainAsync(request, image, failed, cancel).ConfigureAwait(false);
        }
    }

    public async Task<ImageExport> ExportAsync(ImageRequest request, CancellationToken cancel)
    {
        var progress = new PullProgress(request, node.Cluster.Time);
        var image = await ResolveAsync(request, progress, cancel).ConfigureAwait(false);
        var name = $"{image.Reference.Registry}/{image.Reference.Repository}:{image.Digest.Algorithm}-{image.Digest.Hex[..64]}";
        return new ImageExport(name, async (load, stop) =>
        {
            try
            {
                progress.Begin();
                using var download = new ImageDownload(node, request, image, progress);
                await LoadAsync(download, name, load, stop).ConfigureAwait(false);
                progress.End();
            }
            catch (Exception failed) when (IsPullError(failed))
            {
                throw await ExplainAsync(request, image, failed, stop).ConfigureAwait(false);
            }
        });
    }

    public async Task<ImageDescription> DescribeAsync(ImageQuery query, CancellationToken cancel)
    {
        try
        {
            var image = await resolver.ResolveAsync(query, cancel).ConfigureAwait(false);
            using var download = new ImageDownload(node, null, image, new PullProgress(null, node.Cluster.Time));
            var settings = (await download.ReadConfigAsync(cancel).ConfigureAwait(false)).Config.Settings;
            var origin = image.Reference.IsPushed ? ImageOrigin.Pushed : ImageOrigin.Registry;
            return new ImageDescription(origin, image.Digest.ToString(), settings.Volumes, settings.Ports, settings.HealthCheck);
        }
        catch (Exception failed) when (IsPullError(failed))
        {
            throw new ImageUnavailable(ImageUnavailable.PullFailed, failed.Message, failed);
        }
    }

    async Task<ResolvedImage> ResolveAsync(ImageRequest request, PullProgress progress, CancellationToken cancel)
    {
        try
        {
            return await resolver.ResolveAsync(request, progress.Begin, cancel).ConfigureAwait(false);
        }
        catch (Exception failed) when (IsPullError(failed))
        {
            throw Unavailable(request, failed);
        }
    }

    async Task LoadAsync(ImageDownload download, string name, Func<Stream, Task> load, CancellationToken cancel)
    {
        var (manifest, config) = await download.BeginAsync(cancel).ConfigureAwait(false);
        await download.FetchLayersAsync(manifest, (_, _) => Task.CompletedTask, cancel).ConfigureAwait(false);
        cache.Add(download.ToCached(manifest)); // other nodes copy from here
        using var hold = node.Blobs.Hold(config.DiffIds);
        List<Digest> files = [];
        foreach (var (layer, diffId) in manifest.Layers.Zip(config.DiffIds))
            files.Add(await WithoutZstdAsync(layer.Digest, diffId, cancel).ConfigureAwait(false));
        await EngineArchive.LoadAsync(node.Blobs, name, manifest.Config!.Digest, files, load, cancel).ConfigureAwait(false);
    }

    /// <summary>Docker reads zstd only since version 23.</summary>
    async Task<Digest> WithoutZstdAsync(Digest layer, Digest diffId, CancellationToken cancel)
    {
        await using var file = node.Blobs.Open(layer) ?? throw new IOException($"layer {layer.Short} is gone");
        var magic = new byte[ZstdMagic.Length];
        if (RandomAccess.Read(file.SafeFileHandle, magic, 0) < magic.Length || !ZstdMagic.SequenceEqual(magic)) return layer;
        using var writer = node.Blobs.Create(diffId.Algorithm);
        await using var plain = Compression.Decompress(file);
        await writer.AppendAsync(plain, options.MaxUnpackedBytes, null, cancel).ConfigureAwait(false);
        await writer.CommitAsync(diffId, cancel).ConfigureAwait(false);
        return diffId;
    }

    async Task<ImageUnavailable> ExplainAsync(ImageRequest request, ResolvedImage image, Exception failed, CancellationToken cancel) =>
        failed is InvalidDataException or PushException or RegistryException { IsNotFound: true }
        && await pins.GiveUpAsync(request, image.Digest, cancel).ConfigureAwait(false) && image.Reference.Digest is null
            ? Unavailable(request, failed, $"the replicas are bound to {image.Digest.Short} until 'kubectl rollout restart': ")
            : Unavailable(request, failed);

    static bool IsPullError(Exception failed) =>
        failed is RegistryException or PushException or InvalidDataException or IOException or UnauthorizedAccessException;

    /// <summary>A pod's status keeps only the start of a message, so the log gets all of it.</summary>
    ImageUnavailable Unavailable(ImageRequest request, Exception failed, string prefix = "")
    {
        note(new NodeNote(NoteLevel.Warning, ImageUnavailable.PullFailed, request.Container.Image, prefix + failed.Message));
        return new ImageUnavailable(ImageUnavailable.PullFailed, prefix + failed.Message, failed);
    }
}
