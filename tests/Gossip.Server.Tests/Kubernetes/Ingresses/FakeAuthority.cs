using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Tests.Ingresses;

/// <summary>An ACME authority that checks nothing. AcmeTests has the real protocol, against Pebble.</summary>
sealed class FakeAuthority(WebApplication app, string name) : IAsyncDisposable
{
    string certificate = "";

    public Uri Directory => new($"{app.Urls.Single()}/dir");

    public int Orders { get; private set; }

    /// <summary>If set, new orders get 429 with this header; with none if it is empty.</summary>
    public string? RetryAfter { get; set; }

    public bool SignsAnotherKey { get; set; }

    public static async Task<FakeAuthority> StartAsync(string name)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        var authority = new FakeAuthority(app, name);
        app.Run(authority.AnswerAsync);
        await app.StartAsync();
        return authority;
    }

    public ValueTask DisposeAsync() => app.DisposeAsync();

    async Task AnswerAsync(HttpContext context)
    {
        var (root, response) = (app.Urls.Single(), context.Response);
        response.Headers.Location = "/order";
        var path = context.Request.Path.Value;
        if (path == "/new") (Orders, certificate) = (Orders + 1, "");
        if (path == "/finalize") certificate = Issue((await JsonNode.ParseAsync(context.Request.Body))!);
        if (path == "/new" && RetryAfter is not null)
        {
            (response.StatusCode, response.Headers.RetryAfter) = (429, RetryAfter);
            await response.WriteAsync("""{"type":"urn:ietf:params:acme:error:rateLimited","detail":"too many\norders"}""");
            return;
        }
        await response.WriteAsync(path switch
        {
            "/dir" => $$"""{"newNonce":"{{root}}/nonce","newAccount":"{{root}}/account","newOrder":"{{root}}/new"}""",
            "/certificate" => certificate,
            _ => $$"""
                {"status":"{{(certificate == "" ? "ready" : "valid")}}","finalize":"{{root}}/finalize","certificate":"{{root}}/certificate"}
                """,
        });
    }

    string Issue(JsonNode signed)
    {
        var csr = Base64Url.DecodeFromChars(JsonNode.Parse(Base64Url.DecodeFromChars(signed["payload"].AsText()))!["csr"].AsText());
        var request = CertificateRequest.LoadSigningRequest(
            csr, HashAlgorithmName.SHA256, CertificateRequestLoadOptions.UnsafeLoadCertificateExtensions);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        if (SignsAnotherKey)
            request = new("", key, HashAlgorithmName.SHA256) { CertificateExtensions = { request.CertificateExtensions[0] } };
        using var issued = request.Create(
            new X500DistinguishedName($"CN={name}"), X509SignatureGenerator.CreateForECDsa(key), DateTimeOffset.UtcNow.AddHours(-1),
            DateTimeOffset.UtcNow.AddDays(90), [1]);
        return issued.ExportCertificatePem();
    }
}
