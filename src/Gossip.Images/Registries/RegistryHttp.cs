using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Gossip.Images.Registries;

/// <summary>Single requests to registries: TLS, proxies and timeouts. Every error of the network becomes a RegistryException.</summary>
sealed class RegistryHttp(ImageOptions options, TimeProvider time) : IDisposable
{
    const int MaxRedirects = 10;

    readonly Lazy<HttpMessageInvoker> client = new(() => CreateClient(options), LazyThreadSafetyMode.PublicationOnly);

    public static string OriginOf(Uri url) => $"{url.Scheme}://{url.Authority}";

    /// <summary>Whether the options name it as a registry without TLS, or as a mirror with an http URL.</summary>
    public bool IsNamedPlain(Uri url) =>
        options.PlainHttpRegistries.Any(named => named.Equals(url.Host, StringComparison.OrdinalIgnoreCase)
            || named.Equals($"{url.Host}:{url.Port}", StringComparison.OrdinalIgnoreCase))
        || options.Mirrors.Any(mirror => ImageOptions.ParseMirror(mirror).Url is { Scheme: "http" } plain
            && (plain.Host, plain.Port) == (url.Host, url.Port));

    /// <summary>Where a server sends the client, in a redirect or for a token. It never leads from HTTPS to HTTP.</summary>
    public Uri Follow(Uri from, string? location)
    {
        if (string.IsNullOrEmpty(location) || !Uri.TryCreate(from, location, out var to) || to.Scheme is not ("http" or "https"))
            throw new RegistryException($"{from.Authority} points to an address that is not an HTTP URL. Check the registry's settings");
        // Uri rewrites escapes, which would break the signature of a storage service's URL.
        if (location.StartsWith($"{OriginOf(to)}/", StringComparison.Ordinal) && !location.Contains('#')
            && !location.AsSpan().ContainsAnyExceptInRange('!', '~'))
            to = new Uri(location, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        if (to.Scheme == "https") return to;
        if (from.Scheme == "https")
            throw new RegistryException($"{from.Authority} points from HTTPS to http://{to.Authority}. Configure it with an https address");
        return to.Authority == from.Authority || (from.IsLoopback && to.IsLoopback) || IsNamedPlain(to) ? to : throw new RegistryException(
            $"sent on to plain HTTP. To allow that, start the node with --registry-http {to.Authority}");
    }

    /// <summary>Sends a request to the URL, and then to wherever it is redirected.</summary>
    public async Task<HttpResponseMessage> FollowAsync(Uri first, Func<Uri, Task<HttpResponseMessage>> send)
    {
        var url = first;
        for (var redirects = 0; redirects <= MaxRedirects; redirects++)
        {
            var response = await send(url).ConfigureAwait(false);
            if ((int)response.StatusCode is not (301 or 302 or 303 or 307 or 308)) return response;
            using (response) url = Follow(url, response.Headers.NonValidated.TryGetValues("Location", out var to) ? to.First() : null);
        }
        throw new RegistryException($"{first.Authority} redirects more than {MaxRedirects} times. Check the registry's settings");
    }

    /// <summary>Returns when the headers have come.</summary>
    public async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
    {
        request.Headers.TryAddWithoutValidation("User-Agent", "gossip");
        request.Headers.TryAddWithoutValidation("Accept-Encoding", "identity");
        using var timeout = new CancellationTokenSource(options.StallTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, timeout.Token);
        try
        {
            return await client.Value.SendAsync(request, either.Token).ConfigureAwait(false);
        }
        catch (Exception error) when (error is HttpRequestException or IOException or OperationCanceledException or ArgumentException)
        {
            cancel.ThrowIfCancellationRequested();
            throw Explain(error, request.RequestUri!);
        }
    }

    /// <summary>Passes a body on in parts, until it ends or <paramref name="take"/> returns false.</summary>
    public async Task ReadAsync(HttpResponseMessage response, Func<ReadOnlyMemory<byte>, ValueTask<bool>> take, CancellationToken cancel)
    {
        using var timeout = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, timeout.Token);
        using var body = await response.Content.ReadAsStreamAsync(cancel).ConfigureAwait(false);
        var buffer = new byte[Math.Clamp(response.Content.Headers.ContentLength ?? long.MaxValue, 1, 64 * 1024)];
        int count;
        do
        {
            try
            {
                timeout.CancelAfter(options.StallTimeout);
                count = await body.ReadAsync(buffer, either.Token).ConfigureAwait(false);
                timeout.CancelAfter(Timeout.InfiniteTimeSpan); // a slow disk is not the server's fault
            }
            catch (Exception error) when (error is HttpRequestException or IOException or OperationCanceledException)
            {
                cancel.ThrowIfCancellationRequested();
                var what = error is OperationCanceledException ? "stalled" : "broke";
                throw new RegistryException($"the connection to {response.RequestMessage!.RequestUri!.Authority} {what}. Check the network")
                {
                    IsTransient = true,
                };
            }
        }
        while (count > 0 && await take(buffer.AsMemory(0, count)).ConfigureAwait(false));
    }

    /// <summary>Null if the body is larger.</summary>
    public async Task<byte[]?> ReadAllAsync(HttpResponseMessage response, int maxBytes, CancellationToken cancel)
    {
        using var all = new MemoryStream();
        await ReadAsync(response, part =>
        {
            all.Write(part.Span);
            return new(all.Length <= maxBytes);
        }, cancel).ConfigureAwait(false);
        return all.Length <= maxBytes ? all.ToArray() : null;
    }

    public void Dispose()
    {
        if (client.IsValueCreated) client.Value.Dispose();
    }

    static HttpMessageInvoker CreateClient(ImageOptions options)
    {
        var authorities = options.ReadAuthorities();
        return new HttpMessageInvoker(new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseCookies = false,
            ConnectCallback = (context, cancel) => RegistryDialer.ConnectAsync(context.DnsEndPoint, cancel),
            Proxy = EnvironmentProxy.Read(),
            ActivityHeadersPropagator = null,
            PooledConnectionIdleTimeout = TimeSpan.FromSeconds(20),
            SslOptions = new SslClientAuthenticationOptions
            {
                CertificateChainPolicy = new() { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true },
                RemoteCertificateValidationCallback = (_, certificate, chain, errors) => Verify(certificate, chain, errors, authorities),
            },
        });
    }

    /// <summary>A certificate that the system's store does not trust may still come from one of the private authorities.</summary>
    static bool Verify(X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors, X509Certificate2Collection authorities)
    {
        if (errors == SslPolicyErrors.None) return true;
        if (errors != SslPolicyErrors.RemoteCertificateChainErrors)
            throw new UntrustedServer("the certificate is for another name. Use a name that it has");
        var fault = FindFault(authorities);
        if (fault is null) return true;
        throw new UntrustedServer(fault == TrustAnchors.UnknownAuthority
            ? $"{fault}. Start the node with --registry-ca FILE, or install ca-certificates"
            : $"invalid certificate: {fault}. Check it, and this machine's clock");

        string? FindFault(X509Certificate2Collection anchors)
        {
            if (anchors.Count == 0) return TrustAnchors.FindFault(chain!, anchors);
            using var rebuilt = new X509Chain { ChainPolicy = chain!.ChainPolicy.Clone() };
            rebuilt.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            rebuilt.ChainPolicy.CustomTrustStore.AddRange(anchors);
            return rebuilt.Build((X509Certificate2)certificate!) ? null : TrustAnchors.FindFault(rebuilt, anchors);
        }
    }

    /// <summary>Only the host is named: the rest of a URL may be a signature, and the framework's message a proxy's password.</summary>
    static RegistryException Explain(Exception error, Uri url) => (error, error.GetBaseException()) switch
    {
        (ArgumentException, _) => new(error.Message), // an authority's file is gone
        (_, UntrustedServer untrusted) => new($"{untrusted.Message} ({url.Authority})"),
        (OperationCanceledException, _) => Unreachable($"no response from {url.Authority}. Check the network and HTTPS_PROXY"),
        (HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError }, var cause) => Unreachable(
            $"TLS failed. For plain HTTP, start the node with --registry-http {url.Authority} ({cause.Message.TrimEnd('.')})"),
        (HttpRequestException { HttpRequestError: HttpRequestError.ProxyTunnelError } tunnel, _) => Unreachable(
            $"the proxy responds with {(int?)tunnel.StatusCode}. Check HTTPS_PROXY and NO_PROXY ({url.Authority})"),
        (HttpRequestException { HttpRequestError: HttpRequestError.NameResolutionError }, _) => Unreachable(
            $"cannot look up {url.IdnHost}, or its proxy. Check the image's name, DNS and HTTPS_PROXY"),
        (HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError }, var cause) => Unreachable(
            $"cannot reach {url.Authority}: {(cause as SocketException)?.Message ?? "no connection"}. Check the network and HTTPS_PROXY"),
        _ => new($"the connection to {url.Authority} broke, or it does not speak HTTP. Check the address") { IsTransient = true },
    };

    static RegistryException Unreachable(string message) => new(message) { IsUnreachable = true };

    sealed class UntrustedServer(string reason) : AuthenticationException(reason);
}
