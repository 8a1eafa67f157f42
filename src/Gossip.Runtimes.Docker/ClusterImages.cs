using Docker.DotNet.Models;
using Gossip.Core.Ports;
using Gossip.Core.Templates;

namespace Gossip.Runtimes.Docker;

/// <summary>
/// Gives a container the image that the cluster means by its name: a pushed one is loaded into the engine, and a pulled one has the digest
/// that the other replicas run.
/// </summary>
/// <param name="source">Null on a node without an image store. Its engine then decides alone.</param>
sealed class ClusterImages(Engine engine, ImageCollector collector, IImageSource? source)
{
    /// <summary>Replicas that start together would each load the same image.</summary>
    readonly SemaphoreSlim loading = new(1);

    /// <exception cref="NotStarted">The image is not there, and cannot be had.</exception>
    public async Task<ImageInspectResponse> EnsureAsync(ImageRequest request, CancellationToken cancel)
    {
        var isValid = ImageName.TryRead(request.Container.Image, out var name);
        if (source is null && name.Registry == ImageName.ClusterRegistry)
            throw new NotStarted(NotStarted.PullFailed,
                "this node has no image store, so it cannot run pushed images. Add the package Gossip.Images, and call UseImages()");
        if (source is null || !isValid) return await PullAsync(request, cancel).ConfigureAwait(false);
        try
        {
            if (await source.FindPushedAsync(request, cancel).ConfigureAwait(false) is { } pushed)
                return await LoadAsync(request, pushed, cancel).ConfigureAwait(false);
        }
        catch (ImageUnavailable absent)
        {
            throw new NotStarted(absent.Reason, absent.Message);
        }
        return name.Digest.Length > 0
            ? await PullAsync(request, cancel).ConfigureAwait(false)
            : await PullPinnedAsync(source, request, name, cancel).ConfigureAwait(false);
    }

    async Task<ImageInspectResponse> PullPinnedAsync(IImageSource pins, ImageRequest request, ImageName name, CancellationToken cancel)
    {
        var pin = await pins.FindPinAsync(request, cancel).ConfigureAwait(false);
        var image = pin is not null && request.Container.PullPolicy != PullPolicy.Always
            ? await engine.FindImageAsync(WithDigest(name, pin), cancel).ConfigureAwait(false)
            : null;
        if (image is not null) return await PullAsync(Pinned(pin!), cancel).ConfigureAwait(false);
        image = await PullAsync(request, cancel).ConfigureAwait(false);
        // An image that was built or loaded on the engine has no digest, and is its owner's choice.
        if (DigestsOf(image, name) is not [var own, ..] digests) return image;
        pin ??= await pins.PinAsync(request, own, cancel).ConfigureAwait(false);
        return digests.Contains(pin) ? image : await PullAsync(Pinned(pin), cancel).ConfigureAwait(false);

        ImageRequest Pinned(string digest) => request with { Container = request.Container with { Image = WithDigest(name, digest) } };
    }

    Task<ImageInspectResponse> PullAsync(ImageRequest request, CancellationToken cancel) =>
        Images.EnsureAsync(engine, collector, request.Container, request.Credentials, request.Progress, cancel);

    async Task<ImageInspectResponse> LoadAsync(ImageRequest request, ImageExport pushed, CancellationToken cancel)
    {
        if (await FindAsync().ConfigureAwait(false) is { } present) return present;
        await loading.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            return await FindAsync().ConfigureAwait(false) ?? await collector.RecordAsync(pushed.Name, async () =>
            {
                var complaints = new Complaints();
                await pushed.Load(archive => engine.AskAsync(async token =>
                {
                    await engine.Client.Images.LoadImageAsync(new ImageLoadParameters { Quiet = true }, archive, complaints, token)
                        .ConfigureAwait(false);
                    return complaints.Last is not { } complaint ? true : throw Refused(complaint);
                }, cancel), cancel).ConfigureAwait(false);
                return await engine.FindImageAsync(pushed.Name, cancel).ConfigureAwait(false) ?? throw Refused("it does not list the image");
            }, cancel).ConfigureAwait(false);
        }
        finally
        {
            loading.Release();
        }

        async Task<ImageInspectResponse?> FindAsync()
        {
            var found = await engine.FindImageAsync(pushed.Name, cancel).ConfigureAwait(false);
            if (found is not null) request.Progress("Pulled", $"Container image \"{request.Container.Image}\" already present on machine");
            return found;
        }

        NotStarted Refused(string why) => new(NotStarted.PullFailed, $"the engine cannot load \"{request.Container.Image}\": {why}");
    }

    static string WithDigest(ImageName name, string digest) => $"{Images.PullOf(name).From}@{digest}";

    /// <summary>Podman lists both the index's and the manifest's. Either is fine as a pin, on machines of one architecture.</summary>
    static List<string> DigestsOf(ImageInspectResponse image, ImageName name) =>
    [
        .. from named in image.RepoDigests ?? []
           let digest = named[(named.IndexOf('@', StringComparison.Ordinal) + 1)..]
           where NodeImages.IdOf(named) == NodeImages.IdOf(WithDigest(name, digest))
           select digest,
    ];
}
