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
    public async Task<EngineImage> EnsureAsync(ImageRequest request, CancellationToken cancel)
    {
        var isValid = ImageName.TryRead(request.Container.Image, out var name);
        if (source is null && name.Registry == ImageName.ClusterRegistry)
            throw new NotStarted(NotStarted.PullFailed,
                "this node has no image store, so it cannot run pushed images. Add the package Gossip.Images, and call UseImages()");
        if (source is null || !isValid) return await PullAsync(request, cancel).ConfigureAwait(false);
        try
        {
            if (await source.FindPushedAsync(request, cancel).ConfigureAwait(false) is { } pushed)
                return new(await LoadAsync(request, pushed, cancel).ConfigureAwait(false), pushed.Name);
        }
        catch (ImageUnavailable absent)
        {
            throw new NotStarted(absent.Reason, absent.Message);
        }
        return name.Digest.Length > 0
            ? await PullAsync(request, cancel).ConfigureAwait(false)
            : await PullPinnedAsync(source, request, name, cancel).ConfigureAwait(false);
    }

    async Task<EngineImage> PullPinnedAsync(IImageSource pins, ImageRequest request, ImageName name, CancellationToken cancel)
    {
        var pin = await pins.FindPinAsync(request, cancel).ConfigureAwait(false);
        if (pin is not null && await Images.FindAsync(engine, collector, WithDigest(name, pin), cancel).ConfigureAwait(false) is not null)
            return await PullAsync(ByDigest(request, name, pin), cancel).ConfigureAwait(false);
        var tagged = await PullAsync(request, cancel).ConfigureAwait(false);
        var digests = DigestsOf(tagged.Details, name);
        // An image that was built or loaded on the engine is its owner's choice.
        if (digests.Count == 0) return tagged;
        var isFromRegistry = await IsKnownAsPulledAsync(tagged, name, digests, cancel).ConfigureAwait(false)
            || (pin is not null && await IsInRegistryAsync(ByDigest(request, name, digests[0]), cancel).ConfigureAwait(false));
        if (!isFromRegistry) return tagged;
        pin ??= await pins.PinAsync(request, digests, cancel).ConfigureAwait(false);
        return digests.Contains(pin)
            ? tagged with { Name = WithDigest(name, pin) }
            : await PullAsync(ByDigest(request, name, pin), cancel).ConfigureAwait(false);
    }

    /// <summary>
    /// Only in Docker's classic store does a digest prove a pull or a push. Podman gives every image one, and so does containerd's store,
    /// where it is also the image's id.
    /// </summary>
    async Task<bool> IsKnownAsPulledAsync(EngineImage image, ImageName name, List<string> digests, CancellationToken cancel)
    {
        var id = image.Details.ID;
        if (image.IsJustPulled || digests.Exists(digest => collector.FindPulled(WithDigest(name, digest)) == id)) return true;
        return !digests.Contains(id) && !(await engine.VersionAsync(cancel).ConfigureAwait(false)).IsPodman;
    }

    /// <summary>Tells an old pull by the engine's owner, which must yield to a pin, from a build. The engine has all the layers.</summary>
    async Task<bool> IsInRegistryAsync(ImageRequest request, CancellationToken cancel)
    {
        var always = request.Container with { PullPolicy = PullPolicy.Always };
        try
        {
            await PullAsync(request with { Container = always, Progress = (_, _) => { }, IsWake = false }, cancel).ConfigureAwait(false);
            return true;
        }
        catch (NotStarted)
        {
            return false;
        }
    }

    Task<EngineImage> PullAsync(ImageRequest request, CancellationToken cancel) => Images.EnsureAsync(engine, collector, request, cancel);

    static ImageRequest ByDigest(ImageRequest request, ImageName name, string digest) =>
        request with { Container = request.Container with { Image = WithDigest(name, digest) } };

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
