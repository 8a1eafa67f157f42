using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Kubernetes.Ingresses;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Ingress.Routing;

/// <summary>A port of a Service, by name or by number. With neither, it is the Service's first.</summary>
/// <param name="Name">Empty for a resource backend, which Gossip does not serve.</param>
readonly record struct ServiceRef(string Namespace, string Name, string PortName = "", int Port = 0)
{
    public static ServiceRef Of(string @namespace, JsonNode? backend) => new(
        @namespace, backend.Below("service", "name").AsText(), backend.Below("service", "port", "name").AsText(),
        (int)(backend.Below("service", "port", "number").AsInteger() ?? 0));

    public override string ToString() => $"{Namespace}/{Name}:{(PortName.Length > 0 ? PortName : Port)}";
}

/// <summary>A site at one of its hosts.</summary>
/// <param name="Host">Empty for every host.</param>
/// <param name="TakenBy">The older Ingress that gets these requests instead; null for none.</param>
sealed record HostRoute(string Host, Site Site, string? TakenBy = null);

/// <summary>A path of an Ingress, or its default backend.</summary>
/// <param name="Ingress">As <c>namespace/name</c>.</param>
sealed record Site(string Ingress, IngressOptions Options, ServiceRef Service)
{
    /// <summary>Decoded, and a prefix without its last slash. A regular expression is as it was written.</summary>
    public string Path { get; private init; } = "/";

    public bool IsExact { get; private init; }

    bool IsTextPrefix { get; init; }

    /// <summary>Null for a literal path.</summary>
    public Regex? Pattern { get; private init; }

    /// <summary>The hosts in its Ingress's <c>spec.tls</c>. An entry without hosts is the empty name, and stands for all.</summary>
    public string[] TlsHosts { get; init; } = [];

    /// <summary>Takes some of its requests.</summary>
    public Site? Canary { get; init; }

    public Site At(JsonNode? path)
    {
        var text = path.Below("path").AsText() is { Length: > 0 } written ? written : "/";
        if (Options.IsPattern(path))
            // An invalid expression closes its Ingress, and so all that it might have matched.
            return this with { Path = text, Pattern = IngressOptions.TryCompile(text) ?? IngressOptions.TryCompile(LiteralStart(text)) };
        var isExact = path.Below("pathType").AsText() == "Exact";
        text = Uri.UnescapeDataString(text);
        if (Options.HasTextPrefixes && path.Below("pathType").AsText() == "ImplementationSpecific")
            return this with { Path = text, IsTextPrefix = true };
        return this with { Path = isExact || text.TrimEnd('/').Length == 0 ? text : text.TrimEnd('/'), IsExact = isExact };
    }

    /// <summary>A prefix matches element by element: <c>/api</c> has <c>/api/pods</c> below it and not <c>/apis</c>.</summary>
    /// <exception cref="RegexMatchTimeoutException">The pattern backtracks too much.</exception>
    public bool Has(string path) => Pattern?.IsMatch(path) ?? (IsExact
        ? path == Path
        : path.StartsWith(Path, StringComparison.Ordinal)
            && (IsTextPrefix || Path.EndsWith('/') || path.Length == Path.Length || path[Path.Length] == '/'));

    public bool HasPathOf(Site other) =>
        IsExact == other.IsExact && (IsExact ? Path == other.Path : Path.TrimEnd('/') == other.Path.TrimEnd('/'));

    /// <summary>What every path that a regular expression matches begins with.</summary>
    static string LiteralStart(string pattern)
    {
        if (pattern.Contains('|') || pattern.AsSpan().IndexOfAny(@".[()\^$+?*{") is not (> 1 and var at)) return "/";
        return pattern[..(pattern[at] is '?' or '*' or '{' ? at - 1 : at)];
    }
}
