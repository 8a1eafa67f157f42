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

    /// <returns>The image, and the name by which the engine has it.</returns>
    /// <exception cref="NotStarted">The image is not there, and cannot be had.</exception>
    public async Task<(ImageInspectResponse Image, string Name)> EnsureAsync(ImageRequest request, CancellationToken cancel)
    {
        var isValid = ImageName.TryRead(request.Container.Image, out var name);
        if (source is null && name.Registry == ImageName.ClusterRegistry)
            throw new NotStarted(NotStarted.PullFailed,
                "this node has no image store, so it cannot run pushed images. Add the package Gossip.Images, and call UseImages()");
        if (source is null || !isValid) return await PullAsync(request, cancel).ConfigureAwait(false);
        try
        {
            if (await source.FindPushedAsync(request, cancel).ConfigureAwait(false) is { } pushed)
                return (await LoadAsync(request, pushed, cancel).ConfigureAwait(false), pushed.Name);
        }
        catch (ImageUnavailable absent)
        {
            throw new NotStarted(absent.Reason, absent.Message);
        }
        return name.Digest.Length > 0
            ? await PullAsync(request, cancel).ConfigureAwait(false)
            : await PullPinnedAsync(source, request, name, cancel).ConfigureAwait(false);
    }

    async Task<(ImageInspectResponse, string)> PullPinnedAsync(
        IImageSource pins, ImageRequest request, ImageName name, CancellationToken cancel)
    {
        var pin = await pins.FindPinAsync(request, cancel).ConfigureAwait(false);
        if (pin is not null && await engine.FindImageAsync(WithDigest(name, pin), cancel).ConfigureAwait(false) is not null)
            return await PullByDigestAsync(pin).ConfigureAwait(false);
        var tagged = await PullAsync(request, cancel).ConfigureAwait(false);
        // An image that was built or loaded on the engine has no digest, and is its owner's choice.
        if (DigestsOf(tagged.Image, name) is not { Count: > 0 } digests) return tagged;
        pin ??= await pins.PinAsync(request, digests, cancel).ConfigureAwait(false);
        return digests.Contains(pin) ? (tagged.Image, WithDigest(name, pin)) : await PullByDigestAsync(pin).ConfigureAwait(false);

        Task<(ImageInspectResponse, string)> PullByDigestAsync(string digest) =>
            PullAsync(request with { Container = request.Container with { Image = WithDigest(name, digest) } }, cancel);
    }

    async Task<(ImageInspectResponse Image, string Name)> PullAsync(ImageRequest request, CancellationToken cancel) =>
        (await Images.EnsureAsync(engine, collector, request, cancel).ConfigureAwait(false), request.Container.Image);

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
                var loaded = await engine.FindImageAsync(pushed.Name, cancel).ConfigureAwait(false);
                return (loaded ?? throw Refused("it does not list the image"), []);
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

    static List<string> DigestsOf(ImageInspectResponse image, ImageName name) =>
    [
        .. from named in image.RepoDigests ?? []
           let digest = named[(named.IndexOf('@', StringComparison.Ordinal) + 1)..]
           where NodeImages.IdOf(named) == NodeImages.IdOf(WithDigest(name, digest))
           select digest,
    ];
}
