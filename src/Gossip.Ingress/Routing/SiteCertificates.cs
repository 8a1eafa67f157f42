using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Security;

namespace Gossip.Ingress.Routing;

/// <summary>The certificates of hosts, from the Secrets that Ingresses name; read when a client first asks for one. Thread-safe.</summary>
sealed class SiteCertificates
{
    readonly ConcurrentDictionary<(ObjectName Secret, ulong Version), SslStreamCertificateContext?> read = new();

    /// <returns>Null when there is none, or what is there cannot be read: then the client is refused.</returns>
    public SslStreamCertificateContext? Find(string host, SiteTable sites, ClusterView view)
    {
        if (sites.SecretOf(host) is not { } name) return null;
        var secret = new ClusterIndex(view).Find(name);
        if (secret is null) return null;
        if (read.TryGetValue((name, secret.Version), out var known)) return known;
        foreach (var older in read.Keys.Where(key => key.Secret == name)) read.TryRemove(older, out _);
        return read[(name, secret.Version)] = Read(secret);
    }

    static SslStreamCertificateContext? Read(ObjectView secret)
    {
        var data = ManifestMapper.ToJson(secret)["data"];
        try
        {
            var chain = new X509Certificate2Collection();
            var certificates = Decode(data.Below("tls.crt").AsText());
            chain.ImportFromPem(certificates);
            using var leaf = X509Certificate2.CreateFromPem(certificates, Decode(data.Below("tls.key").AsText()));
            chain.RemoveAt(0);
            // Through PKCS 12, since some platforms cannot use a key that is only in memory.
            var usable = X509CertificateLoader.LoadPkcs12(leaf.Export(X509ContentType.Pkcs12), password: null);
            return TlsIdentity.CreateForServer(usable, chain);
        }
        catch (Exception unreadable) when (unreadable is FormatException or CryptographicException or ArgumentException)
        {
            return null;
        }
    }

    static string Decode(string base64) => Encoding.UTF8.GetString(Convert.FromBase64String(base64));
}
