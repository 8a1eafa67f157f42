using Gossip.Formats.Compose.Mapping;
using Gossip.Formats.Compose.Model;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Compose.Sites;

/// <summary>How a site is served.</summary>
enum SiteScheme : byte
{
    Http,

    /// <summary>HTTPS if the cluster has or orders a certificate for the host, and plain HTTP otherwise.</summary>
    HttpsIfAvailable,

    /// <summary>Plain HTTP is redirected.</summary>
    Https,
}

/// <summary>The requests for one host whose path starts with a text, or is equal to it.</summary>
sealed record SiteRoute(string Host, string Path = "/", bool IsExact = false)
{
    /// <summary>Null for a name that an Ingress can route.</summary>
    public static string? WhyNoHost(string host)
    {
        var name = host.StartsWith("*.", StringComparison.Ordinal) ? host[2..] : host;
        if (name.Length == 0) return "has an empty host name: check that its variable is set";
        var isValid = Uri.CheckHostName(name) == UriHostNameType.Dns && Names.Subdomain(name) is null;
        return isValid ? null : $"has '{host}' where a domain name belongs: write one such as shop.example, in ASCII and without a port";
    }
}

/// <summary>Routes that lead to one port of a service. It becomes an Ingress.</summary>
/// <param name="Name">Unique among the sites of the service.</param>
/// <param name="Source">The label or entry that declares it.</param>
sealed record Site(string Name, Entry Source, Service Backend, int Port, SiteScheme Scheme, IReadOnlyList<SiteRoute> Routes)
{
    public SiteOptions Options { get; init; } = new();

    /// <summary>Null unless the file sets one.</summary>
    public int? Priority { get; init; }
}

/// <summary>What a site's middlewares and backend settings ask of the Ingress.</summary>
sealed class SiteOptions
{
    public const string NginxPrefix = "nginx.ingress.kubernetes.io/", AllowList = NginxPrefix + "allowlist-source-range";

    public SortedDictionary<string, string> Annotations { get; } = new(StringComparer.Ordinal);

    /// <summary>The directives of a <c>configuration-snippet</c>.</summary>
    public List<string> HeaderChanges { get; } = [];

    public bool RedirectsToHttps { get; set; }

    public bool RestrictsCallers => Annotations.ContainsKey(AllowList);
}
