using System.Net;
using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Gossip.Cli.Demo;

namespace Gossip.EndToEnd;

/// <summary>
/// A chain like Let's Encrypt's default, which ends with a new root that an old root signed. The node's machine trusts both roots.
/// It takes a process of its own, because a process reads the machine's roots only once.
/// </summary>
[SystemTest]
public sealed class IngressChainTests : IAsyncLifetime
{
    static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;
    static readonly Party OldRoot = new("CN=old"), NewRoot = new("CN=new"), Issuer = new("CN=issuer"), Site = new("CN=shop.example");

    readonly TemporaryFolder folder = new();
    readonly int port = FreePorts.Take(1)[0];
    LocalCluster cluster = null!;

    public async ValueTask InitializeAsync()
    {
        var machineRoots = Path.Combine(folder.Path, "roots.crt");
        await File.WriteAllTextAsync(machineRoots, Pem(OldRoot.SignedBy(OldRoot), NewRoot.SignedBy(NewRoot)));
        cluster = await LocalCluster.StartAsync(1, _ => ["--ingress-tls", $"127.0.0.1:{port}"], machineRoots);
    }

    public async ValueTask DisposeAsync()
    {
        await cluster.DisposeAsync();
        folder.Dispose();
    }

    [Theory]
    [InlineData("in order")]
    [InlineData("out of order")]
    [InlineData("with both roots")]
    [InlineData("with a root that changed its key")]
    public async Task A_client_that_has_only_the_old_root_connects(string bundle)
    {
        var oldRoot = bundle == "with a root that changed its key" ? new Party(NewRoot.Name) : OldRoot;
        X509Certificate2 issuer = Issuer.SignedBy(NewRoot), crossSigned = NewRoot.SignedBy(oldRoot);
        await ServeAsync(bundle switch
        {
            "out of order" => [crossSigned, issuer],
            "with both roots" => [issuer, NewRoot.SignedBy(NewRoot), crossSigned, oldRoot.SignedBy(oldRoot)],
            _ => [issuer, crossSigned],
        });

        // The Ingress has no pod behind it.
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await VisitAsync(trusted: NewRoot));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await VisitAsync(trusted: oldRoot));
        await Assert.ThrowsAsync<HttpRequestException>(() => VisitAsync(trusted: new Party("CN=unrelated")));
    }

    [Fact]
    public async Task The_issuers_of_the_site_do_not_vouch_for_its_clients()
    {
        Party clients = new("CN=clients"), ann = new("CN=ann");
        await ServeAsync([Issuer.SignedBy(NewRoot), NewRoot.SignedBy(OldRoot)], clients);

        Assert.Equal(HttpStatusCode.ServiceUnavailable, await VisitAsync(OldRoot, ann.SignedBy(clients).CopyWithPrivateKey(ann.Key)));
        Assert.Equal(HttpStatusCode.BadRequest, await VisitAsync(OldRoot, ann.SignedBy(Issuer).CopyWithPrivateKey(ann.Key)));
        Assert.Equal(HttpStatusCode.BadRequest, await VisitAsync(OldRoot, ann.SignedBy(NewRoot).CopyWithPrivateKey(ann.Key)));
    }

    async Task ServeAsync(X509Certificate2[] chain, Party? clients = null)
    {
        var certificates = Pem([Site.SignedBy(Issuer), .. chain]);
        var data = new JsonObject { ["tls.crt"] = certificates, ["tls.key"] = Site.Key.ExportPkcs8PrivateKeyPem() };
        var annotations = new JsonObject();
        if (clients is not null)
        {
            data["ca.crt"] = Pem(clients.SignedBy(clients));
            annotations["nginx.ingress.kubernetes.io/auth-tls-secret"] = "default/shop";
            annotations["nginx.ingress.kubernetes.io/auth-tls-verify-client"] = "on";
        }
        await CreateAsync("api/v1/namespaces/default/secrets", $$"""{"metadata": {"name": "shop"}, "stringData": {{data}} }""");
        await CreateAsync("apis/networking.k8s.io/v1/namespaces/default/ingresses", $$"""
            {"metadata": {"name": "shop", "annotations": {{annotations}} }, "spec": {
              "tls": [{"hosts": ["shop.example"], "secretName": "shop"}],
              "rules": [{"host": "shop.example", "http": {"paths": [
                {"path": "/", "pathType": "Prefix", "backend": {"service": {"name": "web", "port": {"number": 80} } } }] } }] } }
            """);
        await LocalCluster.UntilAsync("the Ingress has the site", async () => await VisitAsync(NewRoot) != HttpStatusCode.NotFound);
    }

    async Task CreateAsync(string path, string json)
    {
        using var response = await cluster[0].Api.PostAsJsonAsync(path, JsonNode.Parse(json));
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    async Task<HttpStatusCode> VisitAsync(Party trusted, X509Certificate2? own = null)
    {
        using var handler = new SocketsHttpHandler();
        handler.SslOptions.AllowTlsResume = false;
        handler.SslOptions.LocalCertificateSelectionCallback = (_, _, _, _, _) => own!;
        handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            CustomTrustStore = { trusted.SignedBy(trusted) },
        };
        using var browser = new HttpClient(handler) { DefaultRequestHeaders = { Host = "shop.example" } };
        using var response = await browser.GetAsync($"https://127.0.0.1:{port}/");
        return response.StatusCode;
    }

    static string Pem(params X509Certificate2[] certificates) => new X509Certificate2Collection(certificates).ExportCertificatePems();

    /// <summary>A name with a key.</summary>
    sealed class Party(string name)
    {
        public string Name => name;

        public ECDsa Key { get; } = ECDsa.Create(ECCurve.NamedCurves.nistP256);

        X509SubjectKeyIdentifierExtension KeyId => new(new PublicKey(Key), critical: false);

        public X509Certificate2 SignedBy(Party signer)
        {
            var request = new CertificateRequest(Name, Key, HashAlgorithmName.SHA256);
            if (this != Site) request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
            request.CertificateExtensions.Add(KeyId);
            request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(signer.KeyId));
            var signature = X509SignatureGenerator.CreateForECDsa(signer.Key);
            var serial = RandomNumberGenerator.GetBytes(8);
            return request.Create(new X500DistinguishedName(signer.Name), signature, Now.AddDays(-1), Now.AddDays(1), serial);
        }
    }
}
