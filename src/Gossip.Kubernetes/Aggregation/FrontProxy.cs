using System.Net.Http.Headers;
using System.Net.Security;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Security;

namespace Gossip.Kubernetes.Aggregation;

/// <summary>
/// How the API tells an extension API server who the caller is: in headers, over a connection with a client certificate. That has an
/// authority of its own, so that no user's certificate can claim to be the proxy. Thread-safe.
/// </summary>
sealed class FrontProxy(Keyring keyring)
{
    /// <summary>In kube-system.</summary>
    public const string ConfigMap = "extension-apiserver-authentication";

    const string ClientName = "front-proxy-client", User = "X-Remote-User", Group = "X-Remote-Group", Extra = "X-Remote-Extra-";

    static readonly TimeSpan Life = TimeSpan.FromDays(30);

    readonly Authorities authorities = new(keyring, "gossip front proxy authority");
    Issued? issued;

    sealed record Issued(SslStreamCertificateContext Certificate, DateTimeOffset At);

    public SslStreamCertificateContext CertificateAt(DateTimeOffset now)
    {
        if (issued is { } known && now < known.At + Life / 2) return known.Certificate;
        var certificate = authorities.Primary.IssueClient(ClientName, [], now - Authorities.Skew, now + Life);
        return (issued = new Issued(TlsIdentity.Create(certificate, authorities.Vouched), now)).Certificate;
    }

    /// <summary>A name that a header cannot hold unchanged might be read as another's.</summary>
    public static bool CanIdentify(Caller caller) => caller.Groups.Append(caller.Name).Concat(caller.Extra.Values)
        .All(name => !name.Any(char.IsControl) && name == name.Trim());

    /// <param name="caller">Has passed <see cref="CanIdentify"/>.</param>
    public static void Identify(Caller caller, HttpRequestHeaders headers)
    {
        headers.TryAddWithoutValidation(User, caller.Name);
        // Kubernetes reads one group from each line. .NET would join them with commas, and has no other way to repeat a header.
        headers.TryAddWithoutValidation(Group, string.Join($"\r\n{Group}: ", caller.Groups));
        foreach (var (key, value) in caller.Extra) headers.TryAddWithoutValidation(Extra + Uri.EscapeDataString(key), value);
    }

    /// <summary>The data of the ConfigMap from which extension servers learn all this.</summary>
    /// <param name="clientAuthorities">PEM, for callers that come to such a server directly.</param>
    public JsonObject Describe(string clientAuthorities) => new()
    {
        ["client-ca-file"] = clientAuthorities,
        ["requestheader-allowed-names"] = $"[\"{ClientName}\"]",
        ["requestheader-client-ca-file"] = authorities.Certificates.ExportCertificatePems() + "\n",
        ["requestheader-extra-headers-prefix"] = $"[\"{Extra}\"]",
        ["requestheader-group-headers"] = $"[\"{Group}\"]",
        ["requestheader-username-headers"] = $"[\"{User}\"]",
    };
}
