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

    /// <summary>For a server, which sends every issuer in <paramref name="chain"/>, whatever this machine trusts.</summary>
    /// <remarks>A server that asks for client certificates must set a policy for them, or .NET judges them by this chain.</remarks>
    public static SslStreamCertificateContext CreateForServer(X509Certificate2 certificate, X509Certificate2Collection chain)
    {
        // .NET builds the chain again, and ends it at the first root that it finds in the chain or among those that the machine trusts.
        // That would drop the root's cross-signed certificate, which older clients need. So it gets no roots. Clients have their own.
        X509Certificate2Collection issuers = [.. chain.Where(issuer => !IsRoot(issuer))];
        var insteadOfMachineRoots = SslCertificateTrust.CreateForX509Collection(issuers);
        var usable = OperatingSystem.IsWindows() ? WithStoredKey(certificate) : certificate;
        return SslStreamCertificateContext.Create(usable, issuers, offline: true, insteadOfMachineRoots);
    }

    /// <summary>An authority that changes its key signs the new one with the old, under the same name. That is no root.</summary>
    static bool IsRoot(X509Certificate2 certificate)
    {
        if (!certificate.SubjectName.RawData.AsSpan().SequenceEqual(certificate.IssuerName.RawData)) return false;
        var signerKey = certificate.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier;
        var ownKey = certificate.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault()?.SubjectKeyIdentifierBytes;
        return signerKey is null || ownKey is null || signerKey.Value.Span.SequenceEqual(ownKey.Value.Span);
    }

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
