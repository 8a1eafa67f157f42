using System.Net;
using System.Text.RegularExpressions;

namespace Gossip.Kubernetes.Ingresses;

/// <summary>Basic authentication against a Secret of the Ingress's namespace.</summary>
/// <param name="IsMap">The Secret has a key for each user. Otherwise it has an htpasswd file in the key <c>auth</c>.</param>
sealed record BasicAuthRule(string Secret, bool IsMap, string Realm);

/// <summary>Authentication by a request to another service.</summary>
/// <param name="SignIn">Where a caller goes after a 401; null for nowhere.</param>
/// <param name="Headers">Those of the service's response that the pod gets.</param>
sealed record ExternalAuthRule(
    NginxText Url, string Method, NginxText? SignIn, string ReturnParameter, string[] Headers, NginxText? Redirect, bool AlwaysSetsCookie)
{
    /// <summary>Of the request to the service.</summary>
    public HeaderChange[] Changes { get; init; } = [];
}

/// <summary>Authentication by a client certificate of the authorities in a Secret of the Ingress's namespace.</summary>
/// <param name="Depth">How many intermediate authorities its chain may have.</param>
/// <param name="Subject">What its subject must match; null for any.</param>
sealed record ClientCertificateRule(string Secret, bool IsOptional, int Depth, Regex? Subject, bool IsPassedOn);

/// <summary>Limits for each client address. 0 means none.</summary>
sealed record LimitRule(int PerSecond, int PerMinute, int Burst, int Connections, IPNetwork[] Exempt);

/// <summary>What an Ingress's annotations say about who may call it.</summary>
sealed class AccessRules
{
    readonly IPNetwork[][] allowLists;
    readonly IPNetwork[] denied;
    readonly bool forcesTls, prefersTls;

    public AccessRules(AnnotationReader read, string @namespace)
    {
        allowLists = [.. new[] { read.Ranges("allowlist-source-range"), read.Ranges("whitelist-source-range") }.OfType<IPNetwork[]>()];
        denied = read.Ranges("denylist-source-range") ?? [];
        forcesTls = read.Flag("force-ssl-redirect");
        var redirect = read.Text("ssl-redirect");
        prefersTls = !AnnotationReader.IsOff(redirect);
        AllowsPlainHttp = redirect.Length > 0 && !prefersTls;
        Basic = ReadBasic(read, @namespace);
        External = ReadExternal(read);
        Limits = ReadLimits(read);
        Certificate = ReadCertificate(read, @namespace);
        PassesTlsThrough = read.Flag("ssl-passthrough");
        if (PassesTlsThrough && (Authenticates || Certificate is not null || Limits is not null))
            read.Close("with ssl-passthrough Gossip sees no requests, and so cannot authenticate or limit them");
        IsAnyEnough = read.OneOf("satisfy", "any", "all") == "any";
        read.Accept("enable-global-auth", _ => true); // there is none
        read.Accept("ssl-protocols", versions => versions.Contains("TLSv1.2") && versions.Contains("TLSv1.3"));
    }

    public BasicAuthRule? Basic { get; }

    public ExternalAuthRule? External { get; }

    public LimitRule? Limits { get; }

    public ClientCertificateRule? Certificate { get; }

    /// <summary>The pod terminates TLS, and is reached in no other way.</summary>
    public bool PassesTlsThrough { get; }

    /// <summary>A caller needs only one of the allowed address, the password and the external service's consent.</summary>
    public bool IsAnyEnough { get; }

    /// <summary>It opts out of the redirect that a host with TLS has by default, as behind a proxy that terminates TLS.</summary>
    public bool AllowsPlainHttp { get; }

    public bool HasAllowList => allowLists.Length > 0;

    public bool Authenticates => Basic is not null || External is not null;

    public bool Restricts => HasAllowList || denied.Length > 0 || forcesTls || prefersTls || PassesTlsThrough || Authenticates
        || Certificate is not null || Limits is not null;

    public bool Denies(IPAddress? caller) => denied.Length > 0 && (caller is null || Array.Exists(denied, range => range.Contains(caller)));

    public bool Allows(IPAddress? caller) =>
        Array.TrueForAll(allowLists, list => caller is not null && Array.Exists(list, range => range.Contains(caller)));

    /// <param name="hasCertificate">An Ingress names a Secret for the host.</param>
    public bool RequiresTls(bool hasCertificate) => forcesTls || PassesTlsThrough || prefersTls && hasCertificate;

    static BasicAuthRule? ReadBasic(AnnotationReader read, string @namespace)
    {
        if (read.Text("auth-type") is not { Length: > 0 } type) return null;
        if (type != "basic") read.Reject("auth-type", "basic", restricts: true);
        return new BasicAuthRule(
            SecretOf(read, "auth-secret", read.Text("auth-secret"), @namespace),
            read.OneOf("auth-secret-type", "auth-file", "auth-map") == "auth-map", read.Header("auth-realm") ?? "");
    }

    static string SecretOf(AnnotationReader read, string annotation, string secret, string @namespace)
    {
        if (secret.StartsWith($"{@namespace}/", StringComparison.Ordinal)) secret = secret[(@namespace.Length + 1)..];
        if (secret.Length == 0 || secret.Contains('/')) read.Reject(annotation, "a Secret of the Ingress's namespace", restricts: true);
        return secret;
    }

    static ClientCertificateRule? ReadCertificate(AnnotationReader read, string @namespace)
    {
        if (read.Text("auth-tls-secret") is not { Length: > 0 } secret) return null;
        var mode = read.Text("auth-tls-verify-client");
        if (mode == "off") return null;
        if (mode is not ("" or "on" or "optional")) read.Reject("auth-tls-verify-client", "on, optional or off", restricts: true);
        return new ClientCertificateRule(
            SecretOf(read, "auth-tls-secret", secret, @namespace), mode == "optional", read.Number("auth-tls-verify-depth", 0, 16) ?? 1,
            read.Pattern("auth-tls-match-cn", restricts: true), read.Flag("auth-tls-pass-certificate-to-upstream"));
    }

    static ExternalAuthRule? ReadExternal(AnnotationReader read)
    {
        if (read.Template("auth-url", restricts: true) is not { } url) return null;
        var filled = url.Expand(name => name.EndsWith("scheme", StringComparison.Ordinal) ? "http" : "1");
        if (!Uri.TryCreate(filled, UriKind.Absolute, out var sample) || sample.Scheme is not ("http" or "https"))
            read.Reject("auth-url", "an http or https URL", restricts: true);
        return new ExternalAuthRule(
            url, read.OneOf("auth-method", "GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS") ?? "GET",
            read.Template("auth-signin"), read.Header("auth-signin-redirect-param") ?? "rd", read.List("auth-response-headers"),
            read.Template("auth-request-redirect"), read.Flag("auth-always-set-cookie"))
        {
            Changes = HeaderSnippet.Read(read, "auth-snippet"),
        };
    }

    static LimitRule? ReadLimits(AnnotationReader read)
    {
        int Limit(string name) => read.Number(name, 0, 1_000_000, restricts: true) ?? 0;
        var (perSecond, perMinute, connections) = (Limit("limit-rps"), Limit("limit-rpm"), Limit("limit-connections"));
        if (perSecond + perMinute + connections == 0) return null;
        return new LimitRule(
            perSecond, perMinute, read.Number("limit-burst-multiplier", 1, 1000) ?? 5, connections,
            [.. read.Ranges("limit-allowlist") ?? [], .. read.Ranges("limit-whitelist") ?? []]);
    }
}
