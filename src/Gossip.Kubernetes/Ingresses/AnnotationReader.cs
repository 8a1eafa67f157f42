using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Ingresses;

/// <summary>
/// Reads an Ingress's ingress-nginx annotations, and tracks which were used. What is left over gets a warning, or closes the Ingress if it
/// restricts access: serving it without would expose what its author meant to protect.
/// </summary>
sealed class AnnotationReader
{
    /// <summary>Of two annotations with one name, the first prefix wins.</summary>
    static readonly string[] Prefixes = ["nginx.ingress.kubernetes.io/", "ingress.kubernetes.io/"];

    static readonly string[] OtherControllers =
    [
        "nginx.org/", "nginx.com/", "traefik.ingress.kubernetes.io/", "haproxy.org/", "haproxy-ingress.github.io/", "konghq.com/",
        "alb.ingress.kubernetes.io/", "projectcontour.io/", "appgw.ingress.kubernetes.io/",
    ];

    /// <summary>By their names in any controller. Snippets, middlewares and plugins can hold any rule.</summary>
    static readonly string[] Restricting =
    [
        "auth-type", "auth-secret", "auth-url", "auth-snippet", "auth-proxy-set-headers", "auth-tls-secret", "auth-tls-verify-client",
        "auth-tls-match-cn", "configuration-snippet", "server-snippet", "stream-snippet", "enable-modsecurity", "enable-owasp-core-rules",
        "modsecurity-snippet", "global-rate-limit", "ssl-passthrough", "ssl-ciphers", "proxy-ssl-secret", "proxy-ssl-verify",
        "whitelist-source-range", "allowlist-source-range", "denylist-source-range", "whitelist", "allow-list", "deny-list", "blacklist",
        "basic-auth-secret", "jwt-key", "location-snippets", "server-snippets", "router.middlewares", "plugins", "inbound-cidrs",
    ];

    /// <summary>
    /// These restrict too. Earlier releases served an Ingress that had them, so they do not close it: a write that adds one is rejected.
    /// </summary>
    static readonly string[] Limiting =
    [
        "limit-rate", "limit-rps", "limit-rpm", "limit-connections", "limit-req-rate", "rate-limit-requests", "rate-limit",
        "proxy-ssl-ciphers", "proxy-ssl-protocols", "ssl-protocols", "tls-minimum-protocol-version", "router.tls.options", "client-ca",
        "mutual-authentication", "oauth", "policies", "waf", "waf-acl-id", "wafv2-acl-arn", "waf-policy-for-path", "security-groups",
        "use-private-ip", "config-backend", "backend-config-snippet",
    ];

    /// <summary>A match that takes longer fails its request.</summary>
    static readonly TimeSpan MatchTimeout = TimeSpan.FromSeconds(1);

    readonly Dictionary<string, string> unread = new(StringComparer.Ordinal);
    readonly Dictionary<string, string> keys = new(StringComparer.Ordinal);
    readonly List<string> invalid = [];

    public AnnotationReader(JsonNode? ingress)
    {
        List<(string Name, string Value)> translated = [];
        foreach (var (key, node) in ingress.Below("metadata", "annotations") as JsonObject ?? [])
        {
            var value = node.AsText().Trim();
            // ingress-nginx has no client-max-body-size, but many charts give it that prefix.
            var isOwn = HasPrefix(key, Prefixes) && !key.EndsWith("/client-max-body-size", StringComparison.Ordinal);
            if (isOwn) unread[key] = value;
            else if (ForeignAnnotations.Translate(key, value) is { } same) translated.Add(same);
            else if (HasPrefix(key, OtherControllers)) unread[key] = value;
            else if (ForeignAnnotations.MayRestrict(key, value)) Unenforced.Add(key);
        }
        var optsOutOfRedirect = Prefixes.Any(prefix => unread.TryGetValue($"{prefix}ssl-redirect", out var redirect)
            && redirect.Length > 0 && IsOff(redirect));
        if (optsOutOfRedirect) translated.RemoveAll(annotation => annotation.Name == "force-ssl-redirect");
        foreach (var (name, value) in translated)
            if (!Prefixes.Any(prefix => unread.ContainsKey(prefix + name))) unread[Prefixes[0] + name] = value;
    }

    /// <summary>Why no request is served; null if requests are.</summary>
    public string? Problem { get; private set; }

    /// <summary>The keys of the restrictions and limits that have no effect, although requests are served.</summary>
    public List<string> Unenforced { get; } = [];

    /// <summary>Empty if it is not set.</summary>
    public string Text(string name)
    {
        string? found = null;
        foreach (var key in Prefixes.Select(prefix => prefix + name))
        {
            if (!unread.TryGetValue(key, out var value) || (found ??= value) != value) continue;
            keys.TryAdd(name, key);
            unread.Remove(key);
        }
        return found ?? "";
    }

    public bool Flag(string name, bool otherwise = false) => Text(name) is { Length: > 0 } value ? !IsOff(value) : otherwise;

    public string[] List(string name) => Text(name).Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>A value for a header. Null if it is not set, or has more than printable ASCII.</summary>
    public string? Header(string name) =>
        Read(name, "printable ASCII", text => text.All(letter => letter is >= ' ' and <= '~') ? text : null);

    /// <summary>In lower case; null if it is not set or none of these.</summary>
    public string? OneOf(string name, params string[] allowed) => Read(
        name, $"one of {string.Join(", ", allowed)}",
        text => Array.Find(allowed, one => one.Equals(text, StringComparison.OrdinalIgnoreCase)));

    /// <param name="restricts">An invalid value closes the Ingress.</param>
    public int? Number(string name, int min, int max, bool restricts = false)
    {
        if (Text(name) is not { Length: > 0 } text) return null;
        if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max)
            return number;
        Reject(name, string.Create(CultureInfo.InvariantCulture, $"a number from {min} to {max}"), restricts);
        return null;
    }

    /// <summary>Seconds, also with an <c>s</c> after them, as many charts have it. A timer holds 24 days.</summary>
    public TimeSpan? Seconds(string name)
    {
        if (Text(name) is not { Length: > 0 } text) return null;
        if (long.TryParse(text.TrimEnd('s'), NumberStyles.None, CultureInfo.InvariantCulture, out var seconds) && seconds > 0)
            return TimeSpan.FromSeconds(Math.Min(seconds, 24 * 86_400));
        Reject(name, "a number of seconds", restricts: false);
        return null;
    }

    /// <summary>Bytes, as nginx writes them: <c>8m</c>.</summary>
    public long? Size(string name, bool isLimit = false)
    {
        if (Text(name) is not { Length: > 0 } text) return null;
        var shift = 10 * ("kmg".IndexOf(char.ToLowerInvariant(text[^1]), StringComparison.Ordinal) + 1);
        if (long.TryParse(shift > 0 ? text[..^1] : text, NumberStyles.None, CultureInfo.InvariantCulture, out var size)
            && size <= long.MaxValue >> shift) return size << shift;
        Reject(name, "a size such as 8m", restricts: false);
        if (isLimit) Unenforced.Add(keys[name]);
        return null;
    }

    /// <summary>Null if it is not set. An invalid range closes the Ingress.</summary>
    public IPNetwork[]? Ranges(string name)
    {
        if (Text(name) is not { Length: > 0 } list) return null;
        List<IPNetwork> ranges = [];
        foreach (var text in list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            var isIPv6 = text.Contains(':');
            var cidr = text.Contains('/') ? text : $"{text}/{(isIPv6 ? 128 : 32)}";
            // .NET also reads "10" and "010.0.0.1" as addresses, and not as their author meant.
            if (IPNetwork.TryParse(cidr, out var range) && (isIPv6 || IsDottedDecimal(cidr.Split('/')[0]))) ranges.Add(range);
            else Reject(name, "addresses or ranges with commas between them, such as 10.0.0.0/8,192.0.2.7", restricts: true);
        }
        return [.. ranges];
    }

    public NginxText? Template(string name, bool restricts = false) =>
        Read(name, $"printable ASCII, with no variables but {NginxText.Supported}", NginxText.TryParse, restricts);

    public Regex? Pattern(string name, bool restricts = false) => Read(name, "a regular expression", text => TryRegex(text), restricts);

    /// <summary>Null if it is invalid.</summary>
    public static Regex? TryRegex(string pattern, RegexOptions options = RegexOptions.None)
    {
        try
        {
            return new Regex(pattern, options | RegexOptions.CultureInvariant | RegexOptions.Singleline, MatchTimeout);
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    /// <param name="parse">Returns null for an invalid value.</param>
    public T? Read<T>(string name, string expected, Func<string, T?> parse, bool restricts = false)
        where T : class
    {
        if (Text(name) is not { Length: > 0 } text) return null;
        var value = parse(text);
        if (value is null) Reject(name, expected, restricts);
        return value;
    }

    /// <summary>Takes an annotation as honoured if it asks for what Gossip does anyway.</summary>
    public void Accept(string name, Func<string, bool> isSo)
    {
        foreach (var key in Prefixes.Select(prefix => prefix + name))
            if (unread.TryGetValue(key, out var value) && isSo(value)) unread.Remove(key);
    }

    public void Reject(string name, string expected, bool restricts)
    {
        var fault = $"{keys.GetValueOrDefault(name, Prefixes[0] + name)} must be {expected}";
        if (restricts) Close(fault);
        else invalid.Add($"{fault}, and has no effect");
    }

    public void Close(string why) => Problem ??= why;

    /// <summary>Judges what nobody has read.</summary>
    /// <returns>Warnings, besides <see cref="Problem"/>.</returns>
    public IReadOnlyList<string> Finish()
    {
        List<string> ignored = [];
        foreach (var (key, value) in unread.OrderBy(one => one.Key, StringComparer.Ordinal))
        {
            var name = key[(key.IndexOf('/', StringComparison.Ordinal) + 1)..];
            var isInternal = name == "scheme" && value == "internal";
            var isUnknownRestriction = !Restricting.Contains(name) && ForeignAnnotations.MayRestrict(key, value);
            if (isInternal || isUnknownRestriction || Limiting.Contains(name) && !IsOff(value)) Unenforced.Add(key);
            if (!Restricting.Contains(name)) ignored.Add(key);
            else if (!IsOff(value))
                Close($"Gossip cannot enforce {key}: remove it, or name the class of another controller in spec.ingressClassName");
        }
        return ignored.Count == 0 ? invalid : [.. invalid, $"these annotations have no effect: {string.Join(", ", ignored)}"];
    }

    public static bool IsOff(string value) => value.ToUpperInvariant() is "" or "0" or "F" or "FALSE" or "OFF" or "NONE";

    static bool HasPrefix(string key, string[] prefixes) => prefixes.Any(prefix => key.StartsWith(prefix, StringComparison.Ordinal));

    static bool IsDottedDecimal(string text) => IPAddress.TryParse(text, out var address) && address.ToString() == text;
}
