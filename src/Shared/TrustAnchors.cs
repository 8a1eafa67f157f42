using System.Security.Cryptography.X509Certificates;

namespace Gossip;

/// <summary>Verifies the certificates of servers outside the cluster.</summary>
static class TrustAnchors
{
    public const string UnknownAuthority = "certificate signed by unknown authority";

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
