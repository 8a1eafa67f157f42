using Docker.DotNet.Models;
using Gossip.Core.Pods.Configuration;
using Gossip.Core.Ports;
using Gossip.Core.Templates;

namespace Gossip.Runtimes.Docker;

/// <summary>A container that cannot be started now, for a reason outside of it. Never leaves the runtime but as a report.</summary>
sealed class NotStarted(string reason, string message) : Exception(message)
{
    public const string PullFailed = "ErrImagePull";
    public const string NeverPulled = "ErrImageNeverPull";
    public const string NoName = "InvalidImageName";
    public const string CannotCreate = "CreateContainerError";
    public const string WrongConfig = "CreateContainerConfigError";
    public string Reason => reason;
}

/// <param name="Name">By which the engine has it.</param>
sealed record EngineImage(ImageInspectResponse Details, string Name)
{
    /// <summary>A registry has served it for this very request.</summary>
    public bool IsJustPulled { get; init; }
}

/// <summary>Sees to it that a container's image is there, as its pull policy says.</summary>
static class Images
{
    /// <exception cref="NotStarted">It is not there and cannot be.</exception>
    public static async Task<EngineImage> EnsureAsync(
        Engine engine, ImageCollector collector, ImageRequest request, CancellationToken cancel)
    {
        var (launch, container, all, progress) = request;
        var image = container.Image;
        if (!ImageName.TryRead(image, out var name) || !IsHost(name.Registry))
            throw new NotStarted(NotStarted.NoName, $"'{image}' is not a valid image name");
        RegistryCredential[] credentials = [.. RegistryKeyring.For(name, all)];
        if (container.PullPolicy != PullPolicy.Always || request.IsWake)
        {
            // A tag may have come to mean someone else's private image.
            var hasRunIt = request.IsWake && name.Digest.Length > 0;
            if (await FindAsync(engine, collector, image, cancel).ConfigureAwait(false) is { } present
                && (hasRunIt || collector.IsOpenTo(present.Details, launch.Pod, launch.Namespace, credentials)))
            {
                progress("Pulled", $"Container image \"{image}\" already present on machine");
                return present;
            }
            if (container.PullPolicy == PullPolicy.Never)
                throw new NotStarted(NotStarted.NeverPulled, $"image \"{image}\" is not present on this node's engine, "
                    + "or this pod has no credential that pulled it, and its pull policy is Never");
        }
        progress("Pulling", $"Pulling image \"{image}\"");
        var pulled = await collector.RecordAsync(image, async () =>
        {
            var accepted = await PullAsync(engine, name, credentials, cancel).ConfigureAwait(false);
            var found = await engine.FindImageAsync(image, cancel).ConfigureAwait(false)
                ?? throw new NotStarted(
                    NotStarted.PullFailed, $"the engine reported a successful pull of \"{image}\" but does not have the image");
            return (found, [accepted]);
        }, cancel).ConfigureAwait(false);
        progress("Pulled", $"Successfully pulled image \"{image}\"");
        return new EngineImage(pulled, image) { IsJustPulled = true };
    }

    /// <summary>Also finds a digest whose tag has moved since our pull. Podman and containerd then know it only by its id.</summary>
    public static async Task<EngineImage?> FindAsync(Engine engine, ImageCollector collector, string image, CancellationToken cancel)
    {
        if (await engine.FindImageAsync(image, cancel).ConfigureAwait(false) is { } named) return new EngineImage(named, image);
        if (!ImageName.TryRead(image, out var name) || name.Digest.Length == 0 || collector.FindPulled(image) is not { } id) return null;
        return await engine.FindImageAsync(id, cancel).ConfigureAwait(false) is { } unnamed ? new EngineImage(unnamed, id) : null;
    }

    /// <summary>
    /// The grammar of references takes <c>UPPER</c> of <c>UPPER/case</c> for a host; Docker 20 and Podman 4 refuse it, each in its own way.
    /// </summary>
    static bool IsHost(string registry) => registry is "" or "localhost" || registry.AsSpan().ContainsAny('.', ':');

    /// <summary>What an engine is asked to pull: the repository, registry and all, and a digest or else a tag.</summary>
    public static (string From, string Version) PullOf(ImageName image) => (
        image.Registry.Length > 0 ? $"{image.Registry}/{image.Repository}" : image.Repository,
        image.Digest.Length > 0 ? image.Digest : image.Tag.Length > 0 ? image.Tag : "latest");

    /// <summary>Tries each matching credential until one works. Like the kubelet, it pulls anonymously only if none matches.</summary>
    /// <returns>The one that worked.</returns>
    static async Task<RegistryCredential?> PullAsync(
        Engine engine, ImageName image, RegistryCredential[] credentials, CancellationToken cancel)
    {
        var server = RegistryKeyring.RegistryOf(image);
        List<string> errors = [];
        foreach (var credential in credentials.DefaultIfEmpty())
        {
            var auth = credential is null
                ? new AuthConfig()
                : new AuthConfig { Username = credential.User, Password = credential.Password, ServerAddress = server };
            if (await TryPullAsync(engine, image, auth, cancel).ConfigureAwait(false) is not { } error) return credential;
            errors.Add(error);
        }
        // Podman 5 reports only the innermost cause, such as "connection refused".
        var causes = string.Join("; ", errors.Distinct(StringComparer.Ordinal));
        throw new NotStarted(NotStarted.PullFailed, $"cannot pull from {server}: {causes}");
    }

    /// <returns>The engine's error; null on success.</returns>
    static async Task<string?> TryPullAsync(Engine engine, ImageName image, AuthConfig auth, CancellationToken cancel)
    {
        var (from, version) = PullOf(image);
        var complaints = new Complaints();
        try
        {
            await engine.AskAsync(async token =>
            {
                await engine.Client.Images.CreateImageAsync(
                    new ImagesCreateParameters { FromImage = from, Tag = version }, auth, complaints, token).ConfigureAwait(false);
                return true;
            }, cancel).ConfigureAwait(false);
        }
        catch (EngineFault refused)
        {
            return refused.IsSilence ? throw new NotStarted(NotStarted.PullFailed, refused.Message) : refused.Message;
        }
        return complaints.Last;
    }
}

/// <summary>Once a pull or an import has begun, its failure is a line in the stream of an answer that says 200.</summary>
sealed class Complaints : IProgress<JSONMessage>
{
    public string? Last { get; private set; }
    public void Report(JSONMessage message) => Last = message.Error?.Message ?? Last;
}
