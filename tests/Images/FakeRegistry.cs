using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Gossip.Images.Formats;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Gossip.Tests.Images;

sealed record SeenRequest(string Method, string Path, string Query, string Authorization, string Range);

/// <summary>A registry in this process that serves pulls, records requests, and fails as a test says.</summary>
sealed class FakeRegistry : IAsyncDisposable
{
    readonly ConcurrentDictionary<string, (string Type, ReadOnlyMemory<byte> Bytes)> content = [];
    WebApplication app = null!;

    public Uri Url { get; private set; } = null!;

    /// <summary>As in an image's name, such as <c>127.0.0.1:40123</c>.</summary>
    public string Host => Url.Authority;

    public ConcurrentQueue<SeenRequest> Requests { get; } = [];

    /// <summary>If set, requests need basic authentication with this <c>USER:PASSWORD</c>.</summary>
    public string? Login { get; set; }

    /// <summary>Sees each request first, and returns true if it has responded.</summary>
    public Func<HttpContext, Task<bool>>? Intercept { get; set; }

    /// <param name="address">Loopback by default.</param>
    /// <param name="certificate">For HTTPS: the server's, and then its intermediates.</param>
    public static async Task<FakeRegistry> StartAsync(IPAddress? address = null, X509Certificate2Collection? certificate = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel =>
            kestrel.Listen(address ?? IPAddress.Loopback, 0, listen =>
            {
                if (certificate is null) return;
                // Windows needs the key in its store, where an import puts it.
                var stored = X509CertificateLoader.LoadPkcs12(certificate[0].Export(X509ContentType.Pkcs12), password: null);
                listen.UseHttps(stored, https => https.ServerCertificateChain = certificate);
            }));
        var registry = new FakeRegistry { app = builder.Build() };
        registry.app.Run(registry.HandleAsync);
        await registry.app.StartAsync();
        registry.Url = new Uri(registry.app.Urls.First());
        return registry;
    }

    /// <summary>A server's certificate and an intermediate, from a new authority whose own certificate is written to the file.</summary>
    public static X509Certificate2Collection IssueCertificate(string host, string authorityFile, bool expired = false)
    {
        var (now, names) = (DateTimeOffset.UtcNow, new SubjectAlternativeNameBuilder());
        if (IPAddress.TryParse(host, out var address)) names.AddIpAddress(address);
        else names.AddDnsName(host);
        var isAuthority = X509BasicConstraintsExtension.CreateForCertificateAuthority();
        var root = Issue("root", isAuthority, null, now.AddDays(1));
        var intermediate = Issue("intermediate", isAuthority, root, now.AddDays(1));
        File.WriteAllText(authorityFile, root.ExportCertificatePem());
        return [Issue("server", names.Build(), intermediate, now.AddDays(expired ? -1 : 1)), intermediate];

        X509Certificate2 Issue(string name, X509Extension extension, X509Certificate2? issuer, DateTimeOffset end)
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var request = new CertificateRequest($"CN={name} {Guid.NewGuid()}", key, HashAlgorithmName.SHA256);
            request.CertificateExtensions.Add(extension);
            return issuer is null
                ? request.CreateSelfSigned(now.AddDays(-2), end)
                : request.Create(issuer, now.AddDays(-2), end, [1]).CopyWithPrivateKey(key);
        }
    }

    /// <summary>Adds an image, or moves its tag. Returns its full name.</summary>
    public string Add(string repository, string tag, BuiltImage image)
    {
        foreach (var child in image.Children) Add(repository, $"{child.Digest}", child);
        foreach (var (digest, bytes) in image.Blobs) content[$"/v2/{repository}/blobs/{digest}"] = ("application/octet-stream", bytes);
        foreach (var reference in (string[])[tag, $"{image.Digest}"])
            content[$"/v2/{repository}/manifests/{reference}"] = (image.Manifest.Descriptor.MediaType, image.Manifest.Bytes);
        return $"{Host}/{repository}:{tag}";
    }

    /// <summary>How many GETs there were for a blob or a manifest, not counting those that lacked the login.</summary>
    public int Downloads(Digest digest) => Requests.Count(request => request.Method == "GET"
        && request.Path.EndsWith($"/{digest}", StringComparison.Ordinal) && (Login is null || request.Authorization == Basic(Login)));

    public static string Basic(string login) => $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(login))}";

    public async ValueTask DisposeAsync()
    {
        await app.StopAsync(new CancellationToken(canceled: true));
        await app.DisposeAsync();
    }

    async Task HandleAsync(HttpContext context)
    {
        var (request, response) = (context.Request, context.Response);
        var seen = new SeenRequest(
            request.Method, request.Path.Value!, $"{request.QueryString}", $"{request.Headers.Authorization}", $"{request.Headers.Range}");
        Requests.Enqueue(seen);
        if (Intercept is { } intercept && await intercept(context)) return;
        if (Login is not null && seen.Authorization != Basic(Login))
            (response.StatusCode, response.Headers.WWWAuthenticate) = (401, "Basic realm=\"test\"");
        else if (!content.TryGetValue(seen.Path, out var found)) response.StatusCode = seen.Path == "/v2/" ? 200 : 404;
        else
        {
            var start = (int)(request.GetTypedHeaders().Range?.Ranges.First().From ?? 0);
            var length = found.Bytes.Length;
            if (start > 0) (response.StatusCode, response.Headers.ContentRange) = (206, $"bytes {start}-{length - 1}/{length}");
            if (seen.Path.Contains("/manifests/")) response.Headers["Docker-Content-Digest"] = $"{Digest.Of(found.Bytes.Span)}";
            (response.ContentType, response.ContentLength) = (found.Type, length - start);
            if (request.Method == "GET") await response.Body.WriteAsync(found.Bytes[start..]);
        }
    }
}
