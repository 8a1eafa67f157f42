using Gossip.Core.Ports;
using Gossip.Core.Templates;

namespace Gossip.Images.Registries;

/// <summary>Pulls from registries by the OCI distribution specification. It costs nothing until its first request. Thread-safe.</summary>
sealed class RegistryClient(ImageOptions options, TimeProvider time) : IDisposable
{
    public const string DockerHub = "docker.io";
    const string DockerHubServer = "registry-1.docker.io";

    readonly RegistryHttp http = new(options, time);
    readonly RegistryPauses pauses = new(time);

    /// <summary>One name for all spellings: <c>redis</c> is <c>docker.io/library/redis</c>.</summary>
    public static ImageName Canonical(ImageName image) => CanonicalRegistry(image.Registry) is var registry && registry == DockerHub
        && !image.Repository.Contains('/')
            ? image with { Registry = registry, Repository = $"library/{image.Repository}" }
            : image with { Registry = registry };

    /// <summary>The image's repository on its registry's mirrors, and then on the registry itself.</summary>
    /// <exception cref="RegistryException">The registry's name is no address.</exception>
    public RemoteRepository Open(ImageName image, RegistryCredential? credential)
    {
        var (registry, repository, _, _) = Canonical(image);
        var host = registry == DockerHub ? DockerHubServer : registry;
        if (!Uri.TryCreate($"https://{host}", UriKind.Absolute, out var server))
            throw new RegistryException($"'{host}' is not the address of a registry. Check the image's name");
        var plain = new Uri($"http://{host}");
        var mirrors =
            from mirror in options.Mirrors.Select(ImageOptions.ParseMirror)
            where CanonicalRegistry(mirror.Registry) == registry
            let prefix = mirror.Url.AbsolutePath.Split('/', StringSplitOptions.RemoveEmptyEntries)
            let path = string.Join('/', [.. prefix is ["v2", ..] ? prefix[1..] : prefix, repository])
            select new RegistrySession(http, time, new Uri(mirror.Url, "/"), path, credential: null) { MirrorOf = registry };
        var own = new RegistrySession(http, time, server, repository, credential)
        {
            Plain = plain.IsLoopback || http.IsNamedPlain(plain) ? plain : null,
        };
        return new RemoteRepository($"{registry}/{repository}", http, new SourceOrder([.. mirrors, own], pauses, time));
    }

    public void Dispose() => http.Dispose();

    static string CanonicalRegistry(string registry) =>
        registry.ToLowerInvariant() is not ("" or "index.docker.io" or DockerHubServer) and var other ? other : DockerHub;
}
