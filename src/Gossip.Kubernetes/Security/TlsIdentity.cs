using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Gossip.Kubernetes.Security;

/// <summary>Prepares a certificate and its private key for TLS. Windows runs TLS in another process, which needs a stored key.</summary>
static class TlsIdentity
{
    static readonly ConditionalWeakTable<X509Certificate2, object?> Imported = [];

    // Windows deletes a stored key when its certificate is disposed or finalized, and finalizers do not run at exit.
    static TlsIdentity() => AppDomain.CurrentDomain.ProcessExit += (_, _) =>
    {
        foreach (var (certificate, _) in Imported) certificate.Dispose();
    };

    public static SslStreamCertificateContext Create(X509Certificate2 certificate, X509Certificate2Collection? chain) =>
        SslStreamCertificateContext.Create(OperatingSystem.IsWindows() ? WithStoredKey(certificate) : certificate, chain, offline: true);

    /// <summary>A copy whose key is in the user's key store: importing PKCS #12 puts it there.</summary>
    internal static X509Certificate2 WithStoredKey(X509Certificate2 certificate)
    {
        var exported = certificate.Export(X509ContentType.Pkcs12);
        try
        {
            var copy = X509CertificateLoader.LoadPkcs12(exported, password: null);
            Imported.Add(copy, null);
            return copy;
        }
        finally
        {
            CryptographicOperations.ZeroMemory(exported);
        }
    }
}
