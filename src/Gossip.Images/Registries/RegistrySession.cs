using System.Collections.Concurrent;
using System.Net.Http.Headers;
using Gossip.Core.Ports;
using Gossip.Images.Formats;

namespace Gossip.Images.Registries;

/// <summary>Requests for one repository on a registry or a mirror. A server that a redirect leads to is used anonymously.</summary>
/// <param name="server">Its scheme and authority.</param>
sealed class RegistrySession(RegistryHttp http, TimeProvider time, Uri server, string repository, RegistryCredential? credential)
{
    const string ManifestTypes = $"{MediaTypes.OciIndex}, {MediaTypes.OciManifest}, {MediaTypes.DockerIndex}, {MediaTypes.DockerManifest}";

    readonly RegistryErrors errors = new(http, time, credential);
    readonly ConcurrentDictionary<string, RegistryLogin> logins = [];
    volatile Uri? reached;

    public string Name => server.Authority;

    /// <summary>The same for all sessions of this user with this repository.</summary>
    public string Key => $"{server}{repository} {credential?.User}";

    /// <summary>For a mirror, the registry that it stands for.</summary>
    public string? MirrorOf { get; init; }

    /// <summary>Where to go if the server has no TLS. Null if plain HTTP is not allowed.</summary>
    public Uri? Plain { get; init; }

    /// <summary>Whether it has ever responded. Then a connection that fails is worth another attempt.</summary>
    public bool WasReached => reached is not null;

    public Task<HttpResponseMessage> ManifestAsync(HttpMethod method, string reference, CancellationToken cancel) => SendAsync(
        $"manifests/{reference}", reference.Contains(':') ? "manifest" : $"tag {reference}",
        url => new HttpRequestMessage(method, url) { Headers = { { "Accept", ManifestTypes } } }, cancel);

    /// <param name="offset">The first byte that is wanted. A server may ignore it.</param>
    public Task<HttpResponseMessage> BlobAsync(Digest digest, long offset, CancellationToken cancel) => SendAsync(
        $"blobs/{digest}", $"blob {digest.Short}",
        url => new HttpRequestMessage(HttpMethod.Get, url) { Headers = { Range = offset > 0 ? new RangeHeaderValue(offset, null) : null } },
        cancel);

    /// <summary>Returns a response with a status of success.</summary>
    async Task<HttpResponseMessage> SendAsync(string path, string what, Func<Uri, HttpRequestMessage> create, CancellationToken cancel)
    {
        HttpResponseMessage response;
        var origin = reached ?? server;
        try
        {
            response = await SendToAsync(origin, path, create, cancel).ConfigureAwait(false);
        }
        catch (RegistryException error) when (error.IsUnreachable && Plain is not null && origin != Plain && reached != server)
        {
            response = await SendToAsync(Plain, path, create, cancel).ConfigureAwait(false);
        }
        if (response.IsSuccessStatusCode) return response;
        using (response) throw await errors.OfRegistryAsync(response, what, cancel).ConfigureAwait(false);
    }

    Task<HttpResponseMessage> SendToAsync(Uri origin, string path, Func<Uri, HttpRequestMessage> create, CancellationToken cancel)
    {
        var query = MirrorOf is null ? "" : $"?ns={Uri.EscapeDataString(MirrorOf)}"; // as containerd: one mirror may serve many
        return http.FollowAsync(new Uri(origin, $"/v2/{repository}/{path}{query}"), url =>
        {
            var isOwn = RegistryHttp.OriginOf(url) == RegistryHttp.OriginOf(origin);
            var login = logins.GetOrAdd(RegistryHttp.OriginOf(url), _ => new(http, errors, time, repository, isOwn ? credential : null));
            return login.SendAsync(() => create(url), () => reached ??= origin, cancel);
        });
    }
}
