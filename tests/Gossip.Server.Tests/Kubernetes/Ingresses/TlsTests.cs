using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using static Gossip.Kubernetes.Tests.Ingresses.IngressRig;

namespace Gossip.Kubernetes.Tests.Ingresses;

/// <summary>Client certificates, and TLS that the pod terminates.</summary>
[SystemTest]
public sealed class TlsTests : IAsyncLifetime
{
    static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;

    IngressRig rig = null!;

    public async ValueTask InitializeAsync() => rig = await IngressRig.StartAsync();

    public ValueTask DisposeAsync() => rig.DisposeAsync();

    static X509Certificate2 Issue(string subject, X509Certificate2? authority = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        if (authority is not null) return request.Create(authority, Now.AddHours(-1), Now.AddHours(1), [1]).CopyWithPrivateKey(key);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        return request.CreateSelfSigned(Now.AddHours(-2), Now.AddHours(2));
    }

    /// <summary>A certificate of the Ingress itself for every host, and the authority of its clients.</summary>
    async Task AddSecretAsync(X509Certificate2 authority)
    {
        using var own = Issue("CN=ingress");
        await rig.CreateAsync("/api/v1/namespaces/default/secrets", new JsonObject
        {
            ["metadata"] = new JsonObject { ["name"] = "tls" },
            ["stringData"] = new JsonObject
            {
                ["tls.crt"] = own.ExportCertificatePem(),
                ["tls.key"] = own.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem(),
                ["ca.crt"] = authority.ExportCertificatePem(),
            },
        }.ToJsonString());
        await rig.CreateAsync(IngressRig.Ingresses, """{"metadata":{"name":"tls"},"spec":{"tls":[{"secretName":"tls"}]}}""");
    }

    /// <returns>The subject of the server's certificate, then the response.</returns>
    async Task<string> GetAsync(string serverName, X509Certificate2? own = null)
    {
        using var connection = new TcpClient();
        await connection.ConnectAsync(IPAddress.Loopback, (await rig.UrlsAsync())[1].Port);
        await using var tls = new SslStream(connection.GetStream(), false, (_, shown, _, _) => shown is not null, (_, _, _, _, _) => own!);
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = serverName, AllowTlsResume = false });
        await WriteAsync(tls, "GET / HTTP/1.1\nHost: shop.test\nConnection: close\nssl-client-subject-dn: CN=forged\n\n");
        return $"{tls.RemoteCertificate!.Subject} {await ReadAsync(tls, "the end of the stream")}";
    }

    [Fact]
    public async Task Only_a_client_of_the_authority_with_a_matching_name_passes()
    {
        using X509Certificate2 authority = Issue("CN=shop"), other = Issue("CN=shop");
        using X509Certificate2 ann = Issue("CN=ann, O=staff", authority), bob = Issue("CN=bob", authority), eve = Issue("CN=ann", other);
        await AddSecretAsync(authority);
        await rig.ServeAsync("web");
        await rig.RouteAsync("/", "web", "auth-tls-secret=default/tls", "auth-tls-verify-client=on", "auth-tls-match-cn=CN=ann");

        var admitted = await GetAsync("shop.test", ann);
        Assert.Contains("\nssl-client-subject-dn: CN=ann,O=staff\n", admitted, StringComparison.Ordinal);
        Assert.DoesNotContain("forged", admitted, StringComparison.Ordinal);
        Assert.Contains("HTTP/1.1 403", await GetAsync("shop.test", bob), StringComparison.Ordinal);
        Assert.Contains("does not trust", await GetAsync("shop.test", eve), StringComparison.Ordinal);
        foreach (var response in (string[])[await GetAsync("shop.test"), await GetAsync("else.test"), await rig.SendAsync("/")])
            Assert.Contains("needs a client certificate", response, StringComparison.Ordinal);
    }

    [Theory, InlineData("127.0.0.1", true), InlineData("10.0.0.0/8", false)]
    public async Task With_passthrough_an_allowed_client_speaks_TLS_to_the_pod_itself(string range, bool isAllowed)
    {
        using var certificate = Issue("CN=pod");
        await AddSecretAsync(certificate);
        await rig.ServeRawAsync("web", async stream =>
        {
            await using var tls = new SslStream(stream);
            await tls.AuthenticateAsServerAsync(certificate);
            await RespondAsync(tls, "200 OK", body: await ReadAsync(tls));
        });
        await rig.RouteAsync("/", "web", "ssl-passthrough=true", $"allowlist-source-range={range}");

        if (!isAllowed)
        {
            await Assert.ThrowsAnyAsync<IOException>(() => GetAsync("shop.test"));
            return;
        }
        Assert.StartsWith("CN=pod HTTP/1.1 200", await GetAsync("shop.test"), StringComparison.Ordinal);
        Assert.StartsWith("CN=ingress HTTP/1.1 421", await GetAsync("else.test"), StringComparison.Ordinal);
        Assert.Equal("308", await rig.StatusAsync("/"));
    }
}
