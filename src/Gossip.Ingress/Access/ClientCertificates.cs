using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Gossip.Core.View;
using Gossip.Ingress.Routing;
using Gossip.Kubernetes.Ingresses;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.Ingress.Access;

/// <summary>
/// Verifies a caller's certificate against the authorities in a Secret. The handshake only asks for it: a connection may carry requests
/// for another host than it was opened for, so each request is judged by its own Ingress.
/// </summary>
static class ClientCertificates
{
    static readonly string[] Headers = ["ssl-client-verify", "ssl-client-subject-dn", "ssl-client-issuer-dn", "ssl-client-cert"];

    public static void AskForOne(SslServerAuthenticationOptions handshake)
    {
        handshake.ClientCertificateRequired = true;
        handshake.CertificateChainPolicy = NewPolicy();
        handshake.RemoteCertificateValidationCallback = (_, _, _, _) => true;
    }

    /// <summary>Downloads nothing, whatever addresses a stranger's certificate names.</summary>
    static X509ChainPolicy NewPolicy() => new()
    {
        TrustMode = X509ChainTrustMode.CustomRootTrust,
        RevocationMode = X509RevocationMode.NoCheck,
        DisableCertificateDownloads = true,
        ApplicationPolicy = { new Oid("1.3.6.1.5.5.7.3.2") }, // client authentication
    };

    /// <returns>Null if the caller may pass. The request then has the headers that tell the pod who it is.</returns>
    public static LocalReply? Check(Call call, string @namespace, ClientCertificateRule rule)
    {
        if (call.Cluster.View.ObjectIndex.Find(SecretKind.Instance.Name(@namespace, rule.Secret)) is not { } secret)
            return new LocalReply(StatusCodes.Status503ServiceUnavailable, "the auth-tls-secret of this Ingress does not exist");
        var headers = call.Request.Headers;
        foreach (var name in headers.Keys.Where(name => Headers.Contains(name.Replace('_', '-').ToLowerInvariant())).ToArray())
            headers.Remove(name);
        if (call.Context.Connection.ClientCertificate is not { } shown)
        {
            headers[Headers[0]] = "NONE";
            return rule is { IsOptional: true, Subject: null }
                ? null
                : new LocalReply(StatusCodes.Status400BadRequest, "this Ingress needs a client certificate");
        }
        if (!IsTrusted(call, shown, secret, rule.Depth))
            return new LocalReply(StatusCodes.Status400BadRequest, "this Ingress does not trust your client certificate");
        var subject = NameOf(shown.SubjectName);
        if (rule.Subject?.IsMatch(subject) == false)
            return new LocalReply(StatusCodes.Status403Forbidden, "this Ingress does not allow your client certificate");
        (headers[Headers[0]], headers[Headers[1]], headers[Headers[2]]) = ("SUCCESS", subject, NameOf(shown.IssuerName));
        if (rule.IsPassedOn) headers[Headers[3]] = Uri.EscapeDataString(shown.ExportCertificatePem());
        return null;
    }

    /// <summary>RFC 2253, in ASCII.</summary>
    static string NameOf(X500DistinguishedName name) => string.Join(',', name.EnumerateRelativeDistinguishedNames().Select(part =>
        part.HasMultipleElements
            ? $"#{Convert.ToHexString(part.RawData.Span)}"
            : $"{part.GetSingleElementType().FriendlyName ?? part.GetSingleElementType().Value}={Escape(part.GetSingleElementValue())}"));

    static string Escape(string? value) => string.Concat(Encoding.UTF8.GetBytes(value ?? "").Select(octet =>
        octet is < 32 or > 126 || ",+\"\\<>;=".Contains((char)octet) ? $"\\{Convert.ToHexString([octet])}" : $"{(char)octet}"));

    /// <summary>The verdict lasts for the connection, or until the Secret changes.</summary>
    static bool IsTrusted(Call call, X509Certificate2 shown, ObjectView secret, int depth)
    {
        var verdicts = call.Context.Features.GetRequiredFeature<IConnectionItemsFeature>().Items;
        lock (shown)
        {
            var key = (secret.Uid, secret.Version, depth);
            if (!verdicts.TryGetValue(key, out var verdict)) verdicts[key] = verdict = Verify(shown, secret, depth);
            return verdict is true;
        }
    }

    static bool Verify(X509Certificate2 shown, ObjectView secret, int depth)
    {
        var data = ManifestMapper.ToJson(secret)["data"];
        if (data.Below("ca.crl") is not null) return false; // it is not read, and may revoke this one
        try
        {
            using var chain = new X509Chain { ChainPolicy = NewPolicy() };
            var authorities = Encoding.UTF8.GetString(Convert.FromBase64String(data.Below("ca.crt").AsText()));
            chain.ChainPolicy.CustomTrustStore.ImportFromPem(authorities);
            chain.ChainPolicy.ExtraStore.ImportFromPem(authorities);
            return chain.Build(shown) && chain.ChainElements.Count - 2 <= depth;
        }
        catch (Exception unreadable) when (unreadable is FormatException or CryptographicException)
        {
            return false;
        }
    }
}
