using System.Security.Cryptography.X509Certificates;

namespace Gossip;

/// <summary>Verifies the certificates of servers outside the cluster.</summary>
static class TrustAnchors
{
    public const string UnknownAuthority = "certificate signed by unknown authority";

    static readonly Lazy<X509Certificate2Collection> SystemRoots = new(() =>
    {
        string?[] files =
        [
            Environment.GetEnvironmentVariable("SSL_CERT_FILE"), "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
            "/etc/ssl/ca-bundle.pem",
        ];
        var roots = new X509Certificate2Collection();
        if (files.FirstOrDefault(File.Exists) is { } file) roots.ImportFromPemFile(file);
        return roots;
    });

    /// <summary>A node turns off .NET's own store of public authorities, which is slow to load. So they are read here, once.</summary>
    public static X509Certificate2Collection Public => SystemRoots.Value;

    /// <summary>Why a chain is not trusted; null if it is.</summary>
    /// <remarks>As in Go, any of the certificates is a trust anchor. .NET by itself wants a self-signed one.</remarks>
    public static string? FindFault(X509Chain chain, X509Certificate2Collection anchors)
    {
        foreach (var element in chain.ChainElements)
        {
            foreach (var fault in element.ChainElementStatus)
                if (fault.Status is not (X509ChainStatusFlags.PartialChain or X509ChainStatusFlags.UntrustedRoot))
                    return fault.StatusInformation.Trim();
            if (anchors.Any(anchor => anchor.RawDataMemory.Span.SequenceEqual(element.Certificate.RawDataMemory.Span))) return null;
        }
        return UnknownAuthority;
    }
}
