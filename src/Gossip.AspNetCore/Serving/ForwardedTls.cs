using System.Security.Cryptography.X509Certificates;
using Gossip.Node.Links;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.AspNetCore;

/// <summary>The certificate that the client has shown to the receiving host.</summary>
sealed class ForwardedTls(LinkStream stream, ForwardedBody body, TlsDetails details) : ITlsConnectionFeature
{
    byte[]? unparsed = details.ClientCertificate;
    Task? negotiation;

    public X509Certificate2? ClientCertificate
    {
        // Parsing costs more than the rest of a request.
        get => field ??= unparsed is { Length: > 0 } ? X509CertificateLoader.LoadCertificate(unparsed) : null;
        set
        {
            field = value;
            unparsed = [];
        }
    }

    public async Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken)
    {
        // TLS cannot renegotiate in the middle of a body.
        if (unparsed is null && !body.IsArriving) await (negotiation ??= NegotiateAsync()).WaitAsync(cancellationToken);
        return ClientCertificate;
    }

    async Task NegotiateAsync()
    {
        stream.Send(HttpMessage.Certificate);
        await stream.WaitAsync();
        if (stream.TryReceive(out var response)) unparsed = response.Body;
    }
}
