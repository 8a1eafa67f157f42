using System.Text.RegularExpressions;

namespace Gossip.Kubernetes.Ingresses;

/// <summary>
/// What the annotations of other ingress controllers ask for. No list of them is complete, so an unknown one is judged by the words in its
/// name.
/// </summary>
static partial class ForeignAnnotations
{
    static readonly string[] SecureNames = ["https", "websecure", "grpcs", "wss", "tls"], PlainNames = ["http", "web", "grpc", "ws"];

    /// <summary>The ingress-nginx annotation with the same effect; null for none.</summary>
    public static (string Name, string Value)? Translate(string key, string value) =>
        AsksForHttps(NameOf(key), value) ? ("force-ssl-redirect", "true")
        : NameOf(key) is "client-max-body-size" or "proxy-body-size" && Size().IsMatch(value) ? ("proxy-body-size", value)
        : null;

    /// <summary>Whether serving the Ingress without it may admit more than its author meant.</summary>
    public static bool MayRestrict(string key, string value)
    {
        if (!key.Contains('/') || OtherTools().IsMatch(key)) return false;
        var name = WordBreak().Replace(NameOf(key), "-").ToLowerInvariant();
        if (Auxiliary().IsMatch(name)) return false;
        if (name == "router-entrypoints") return value.Length > 0 && !ListOf(value).Intersect(PlainNames).Any();
        // A switch that allows something restricts when it is off.
        if (name.Split('-').Contains("allow") && bool.TryParse(value, out var allows)) return !allows || name.Contains("-authenticated");
        return !IsOff(value) && RestrictingWord().IsMatch(name);
    }

    static bool AsksForHttps(string name, string value) => name switch
    {
        "ssl-redirect" or "force-ssl-redirect" or "force-https" or "redirect-to-https" or "http-to-https" or "router.tls" => !IsOff(value),
        "ingress.allow-http" or "allow-http" => value.Length > 0 && IsOff(value),
        "protocols" or "router.entrypoints" => ListOf(value) is [_, ..] names && names.All(SecureNames.Contains),
        "listen-ports" => value.Contains("\"HTTPS\"") && !value.Contains("\"HTTP\""),
        "termination" => value is "edge" or "reencrypt" or "passthrough",
        _ => false,
    };

    static string NameOf(string key) => key[(key.IndexOf('/') + 1)..];

    static string[] ListOf(string value) =>
        value.ToLowerInvariant().Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    static bool IsOff(string value) => AnnotationReader.IsOff(value) || value == "disabled";

    [GeneratedRegex("^[0-9]{1,9}[kmgKMG]?$")]
    private static partial Regex Size();

    [GeneratedRegex("[_.]|(?<=[a-z])(?=[A-Z])")]
    private static partial Regex WordBreak();

    /// <summary>Filters, snippets, middlewares and plugins can hold any rule.</summary>
    [GeneratedRegex(
        @"\b((basic|forward|o)?auth[nz2]?|authenticat\w+|authori[sz]\w+|oidc|jwt|saml|sso|mtls|api-?key|verify-client|client-(ca|cert)"
        + @"|allow(ed)?|deny|denied|block(ed)?|(allow|deny|white|black|block)-?lists?|acls?|cidrs?|source-ranges?|restrict\w*|firewall|waf"
        + @"|modsecurity|(rate)?limits?|body-size|filters?|predicates?|snippets?|middlewares?|plugins?"
        + @"|(^|(access|security|traffic)-)policy)\b")]
    private static partial Regex RestrictingWord();

    /// <summary>These permit more, or only tune a restriction that another annotation sets.</summary>
    [GeneratedRegex(
        @"\bcors\b|^limit-(whitelist|allowlist|burst-multiplier|rate-after|(req|conn)-status-code)$|^enable-global-auth$"
        + "|^auth-(realm|secret-type|cache-|keepalive|method|signin|response-headers|request-redirect|always-set-cookie)"
        + "|^auth-tls-(error-page|verify-depth|pass-certificate-to-upstream)$")]
    private static partial Regex Auxiliary();

    /// <summary>They annotate Ingresses, and never see a request.</summary>
    [GeneratedRegex(
        @"^[^/]*\b(cert-manager|external-dns|helm|argoproj|fluxcd|keel|kyverno|kube-linter|checksum"
        + @"|gethomepage|homer|hajimari|stakater)\b[^/]*/")]
    private static partial Regex OtherTools();
}
