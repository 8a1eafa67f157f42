using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Formats;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Ingresses;

/// <param name="Origins">Each is <c>*</c>, or an origin whose first label may be <c>*</c>.</param>
sealed record CorsRule(string[] Origins, string Methods, string Headers, string? Exposed, bool AllowsCredentials, int MaxAge);

/// <summary>Which requests a canary takes from the Ingress with the same host and path: by header, then cookie, then weight.</summary>
sealed record CanaryRule(string Header, string Value, Regex? Pattern, string Cookie, int Weight, int Total);

sealed record RedirectRule(NginxText To, int Code);

/// <summary>All that an Ingress's annotations ask for. The API warns from it, and the proxy acts on it.</summary>
sealed class IngressOptions
{
    readonly bool usesRegex;

    public IngressOptions(JsonNode? ingress, string @namespace)
    {
        var read = new AnnotationReader(ingress);
        Access = new AccessRules(read, @namespace);
        Proxy = new ProxyRules(read);
        Cors = read.Flag("enable-cors") ? ReadCors(read) : null;
        Canary = read.Flag("canary") ? ReadCanary(read) : null;
        Redirect = ReadRedirect(read, "temporal-redirect", 302) ?? ReadRedirect(read, "permanent-redirect", 301);
        Rewrite = read.Template("rewrite-target", restricts: true); // without it, callers would reach the pod's other paths
        usesRegex = read.Flag("use-regex") || Rewrite is not null;
        AppRoot = read.Read("app-root", "a path", text => text is ['/', not ('/' or '\\'), ..] && text.All(IsPrintable) ? text : null);
        Aliases = [.. read.List("server-alias").SelectMany(names => names.Split(' ', StringSplitOptions.RemoveEmptyEntries))];
        Headers = [.. HeaderSnippet.Read(read, "server-snippet"), .. HeaderSnippet.Read(read, "configuration-snippet")];
        RedirectsWww = read.Flag("from-to-www-redirect");
        string Own(string key) => ingress.Below("metadata", "annotations", key).AsText();
        HasTextPrefixes = Own(SiteAnnotations.TextPrefix) == "true";
        HasOptionalTls = Own(SiteAnnotations.OptionalTls) == "true";
        StrippedPrefixes = Own(SiteAnnotations.StripPrefix)
            .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (!StrippedPrefixes.All(prefix => prefix.StartsWith('/') && prefix.All(IsPrintable)))
            read.Close($"{SiteAnnotations.StripPrefix} must be paths with commas between them");
        List<string> warnings = [];
        foreach (var path in PathsOf(ingress))
        {
            var text = path.Below("path").AsText();
            if (!IsPattern(path))
            {
                if (text.AsSpan().ContainsAny("*(["))
                    warnings.Add($"the path {text} is matched literally: for a regular expression, set the annotation use-regex");
            }
            else if (TryCompile(text) is null) read.Close($"its path {text} is not a valid regular expression");
        }
        // The pod would get every path, and so get those that the Ingress leaves out.
        if (Access.PassesTlsThrough && PathsOf(ingress).Any(path => path.Below("path").AsText() is not ("" or "/")))
            read.Close("with ssl-passthrough Gossip sees no paths: use the path /");
        Warnings = [.. read.Finish(), .. warnings];
        Problem = read.Problem;
        Unenforced = read.Unenforced;
    }

    /// <summary>Why no request is served; null if requests are.</summary>
    public string? Problem { get; }

    public IReadOnlyList<string> Warnings { get; }

    /// <inheritdoc cref="AnnotationReader.Unenforced"/>
    public IReadOnlyList<string> Unenforced { get; }

    public AccessRules Access { get; }

    public ProxyRules Proxy { get; }

    public CorsRule? Cors { get; }

    public CanaryRule? Canary { get; }

    public RedirectRule? Redirect { get; }

    public NginxText? Rewrite { get; }

    /// <summary>Where a request for <c>/</c> is redirected.</summary>
    public string? AppRoot { get; }

    /// <summary>More names for its hosts.</summary>
    public string[] Aliases { get; }

    /// <inheritdoc cref="SiteAnnotations.TextPrefix"/>
    public bool HasTextPrefixes { get; }

    /// <inheritdoc cref="SiteAnnotations.OptionalTls"/>
    public bool HasOptionalTls { get; }

    /// <inheritdoc cref="SiteAnnotations.StripPrefix"/>
    public string[] StrippedPrefixes { get; }

    public bool RedirectsWww { get; }

    public HeaderChange[] Headers { get; }

    /// <summary>It keeps some requests from its pods.</summary>
    public bool Restricts => Problem is not null || Access.Restricts || Redirect is not null;

    /// <summary>Whether a path of the Ingress is a regular expression. An <c>Exact</c> one is only if it looks like one.</summary>
    public bool IsPattern(JsonNode? path) =>
        usesRegex && (path.Below("pathType").AsText() != "Exact" || path.Below("path").AsText().AsSpan().ContainsAny(@"[(|\^$+?*{"));

    /// <summary>As in nginx, a path matches from the start and ignores case. Null if it is invalid.</summary>
    public static Regex? TryCompile(string path) =>
        AnnotationReader.TryRegex(path) is null ? null : AnnotationReader.TryRegex($"^(?:{path})", RegexOptions.IgnoreCase);

    public static IEnumerable<JsonNode?> PathsOf(JsonNode? ingress) =>
        (ingress.Below("spec", "rules") as JsonArray ?? []).SelectMany(rule => rule.Below("http", "paths") as JsonArray ?? []);

    static bool IsPrintable(char letter) => letter is > ' ' and <= '~';

    static RedirectRule? ReadRedirect(AnnotationReader read, string name, int code) =>
        read.Template(name, restricts: true) is { } to ? new RedirectRule(to, read.Number($"{name}-code", 300, 308) ?? code) : null;

    static CorsRule ReadCors(AnnotationReader read) => new(
        read.Text("cors-allow-origin") is { Length: > 0 } origins ? origins.Split(',', StringSplitOptions.TrimEntries) : ["*"],
        read.Header("cors-allow-methods") ?? "GET, PUT, POST, DELETE, PATCH, OPTIONS",
        read.Header("cors-allow-headers")
            ?? "DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization",
        read.Header("cors-expose-headers"), read.Flag("cors-allow-credentials", otherwise: true),
        read.Number("cors-max-age", 0, int.MaxValue) ?? 1_728_000);

    static CanaryRule ReadCanary(AnnotationReader read) => new(
        read.Text("canary-by-header"), read.Text("canary-by-header-value"),
        read.Pattern("canary-by-header-pattern"),
        read.Text("canary-by-cookie"), read.Number("canary-weight", 0, int.MaxValue) ?? 0,
        read.Number("canary-weight-total", 1, int.MaxValue) ?? 100);
}
