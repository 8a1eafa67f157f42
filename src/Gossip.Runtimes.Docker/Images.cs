using Docker.DotNet.Models;
using Gossip.Core.Pods.Configuration;
using Gossip.Core.Ports;
using Gossip.Core.Templates;
using ContainerSpec = Gossip.Core.Templates.ContainerSpec;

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

/// <summary>Sees to it that a container's image is there, as its pull policy says.</summary>
static class Images
{
    /// <param name="progress">Takes a reason (<c>Pulling</c>, <c>Pulled</c>) and words.</param>
    /// <exception cref="NotStarted">It is not there and cannot be.</exception>
    public static async Task<ImageInspectResponse> EnsureAsync(
        Engine engine, ImageCollector collector, ContainerSpec container, IEnumerable<RegistryCredential> credentials,
        Action<string, string> progress, CancellationToken cancel)
    {
        var image = container.Image;
        if (!ImageName.TryRead(image, out var name) || !IsHost(name.Registry))
            throw new NotStarted(NotStarted.NoName, $"'{image}' is not a valid image name");
        if (container.PullPolicy != PullPolicy.Always)
        {
            if (await engine.FindImageAsync(image, cancel).ConfigureAwait(false) is { } present)
            {
                progress("Pulled", $"Container image \"{image}\" already present on machine");
                return present;
            }
            if (container.PullPolicy == PullPolicy.Never)
                throw new NotStarted(
                    NotStarted.NeverPulled, $"image \"{image}\" is not present on this node's engine, and its pull policy is Never");
        }
        progress("Pulling", $"Pulling image \"{image}\"");
        var pulled = await collector.RecordAsync(image, async () =>
        {
            await PullAsync(engine, name, credentials, cancel).ConfigureAwait(false);
            return await engine.FindImageAsync(image, cancel).ConfigureAwait(false)
                ?? throw new NotStarted(
                    NotStarted.PullFailed, $"the engine reported a successful pull of \"{image}\" but does not have the image");
        }, cancel).ConfigureAwait(false);
        progress("Pulled", $"Successfully pulled image \"{image}\"");
        return pulled;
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
    static async Task PullAsync(Engine engine, ImageName image, IEnumerable<RegistryCredential> credentials, CancellationToken cancel)
    {
        var server = RegistryKeyring.RegistryOf(image);
        var logins = RegistryKeyring.For(image, credentials)
            .Select(credential => new AuthConfig { Username = credential.User, Password = credential.Password, ServerAddress = server });
        List<string> errors = [];
        foreach (var auth in logins.DefaultIfEmpty(new AuthConfig()))
        {
            if (await TryPullAsync(engine, image, auth, cancel).ConfigureAwait(false) is not { } error) return;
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
