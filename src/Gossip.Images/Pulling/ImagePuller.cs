using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Images.Cache;
using Gossip.Images.Formats;
using Gossip.Images.Layers;
using Gossip.Images.Pushed;
using Gossip.Images.Registries;

namespace Gossip.Images.Pulling;

/// <summary>Takes a container from an image name to layers that are unpacked here, or to an archive for its engine.</summary>
sealed class ImagePuller(DownloadContext node, ImageResolver resolver, LayerStore layers, ImageCache cache, ImageOptions options)
{
    static ReadOnlySpan<byte> ZstdMagic => [0x28, 0xb5, 0x2f, 0xfd];

    public Task<UnpackedImage> UnpackAsync(ImageRequest request, CancellationToken cancel) => ExplainAsync(request, async () =>
    {
        var progress = new PullProgress(request, node.Cluster.Time);
        var image = await resolver.ResolveAsync(request, progress.Begin, cancel).ConfigureAwait(false);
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
    });

    public Task<ImageExport> ExportAsync(ImageRequest request, CancellationToken cancel) => ExplainAsync(request, async () =>
    {
        var progress = new PullProgress(request, node.Cluster.Time);
        var image = await resolver.ResolveAsync(request, progress.Begin, cancel).ConfigureAwait(false);
        var name = $"{image.Reference.Registry}/{image.Reference.Repository}:{image.Digest.Algorithm}-{image.Digest.Hex[..64]}";
        return new ImageExport(name, (load, stop) => ExplainAsync(request, async () =>
        {
            progress.Begin();
            using var download = new ImageDownload(node, request, image, progress);
            var (manifest, config) = await download.BeginAsync(stop).ConfigureAwait(false);
            await download.FetchLayersAsync(manifest, (_, _) => Task.CompletedTask, stop).ConfigureAwait(false);
            cache.Add(download.ToCached(manifest)); // other nodes copy from here
            using var hold = node.Blobs.Hold(config.DiffIds);
            List<Digest> files = [];
            foreach (var (layer, diffId) in manifest.Layers.Zip(config.DiffIds))
                files.Add(await WithoutZstdAsync(layer.Digest, diffId, stop).ConfigureAwait(false));
            await EngineArchive.LoadAsync(node.Blobs, name, manifest.Config!.Digest, files, load, stop).ConfigureAwait(false);
            progress.End();
            return true;
        }));
    });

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

    static async Task<T> ExplainAsync<T>(ImageRequest request, Func<Task<T>> work)
    {
        try
        {
            return await work().ConfigureAwait(false);
        }
        catch (Exception failed) when (
            failed is RegistryException or PushException or InvalidDataException or IOException or UnauthorizedAccessException)
        {
            throw new ImageUnavailable(ImageUnavailable.PullFailed, $"cannot pull \"{request.Container.Image}\": {failed.Message}", failed);
        }
    }
}
