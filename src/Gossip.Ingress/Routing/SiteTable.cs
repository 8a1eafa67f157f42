using System.Collections.Immutable;
using System.Net;
using System.Text.Json.Nodes;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Ingresses;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Ingress.Routing;

/// <summary>Where a request goes: the ready pods behind a port of a service.</summary>
/// <param name="Service">As <c>namespace/name:port</c>, for messages.</param>
/// <param name="IsHttp2">The pods speak HTTP/2 without TLS, as gRPC servers do: <c>appProtocol: kubernetes.io/h2c</c>.</param>
sealed record Site(string Service, ImmutableArray<IPEndPoint> Pods, bool IsHttp2)
{
    public AccessRules Access { get; init; } = AccessRules.Open;

    public string Namespace => Service[..Service.IndexOf('/')];
}

/// <summary>Which requests the cluster's Ingresses lead where: a pure function of what a node knows.</summary>
sealed class SiteTable
{
    /// <summary>On an Ingress. A new value ends the back-off after a failed certificate order.</summary>
    public const string RetryAnnotation = "gossip.dev/acme-retry";

    public static readonly SiteTable Empty = new();

    // The host as written: a name, "*.example.org", or "" for every one. Of equals the oldest Ingress counts.
    readonly Dictionary<string, List<SitePath>> hosts = new(StringComparer.OrdinalIgnoreCase);
    readonly Dictionary<string, ObjectName> secrets = new(StringComparer.OrdinalIgnoreCase);
    readonly Dictionary<string, string> namespaces = new(StringComparer.OrdinalIgnoreCase); // of the oldest that names the host
    readonly SortedSet<string> ordered = new(StringComparer.OrdinalIgnoreCase);
    readonly Dictionary<ObjectName, string> retries = [];
    Site? fallback;

    SiteTable() { }

    readonly record struct SitePath(string Path, bool IsExact, Site Site)
    {
        /// <summary>Element by element: <c>/api</c> has <c>/api/pods</c> below it and not <c>/apis</c>.</summary>
        public bool Has(string path) => IsExact
            ? path == Path
            : path.StartsWith(Path, Site.Access.ClosesPatterns ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal)
                && (Path.EndsWith('/') || Site.Access.ClosesPatterns || path.Length == Path.Length || path[Path.Length] == '/');
    }

    /// <summary>The hosts that a certificate is to be ordered for, by its Secret.</summary>
    public IEnumerable<IGrouping<ObjectName, string>> Ordered => ordered.GroupBy(host => secrets[host]);

    public string[] HostsOf(ObjectName secret) => [.. ordered.Where(host => secrets[host] == secret)];

    /// <summary>The values of <see cref="RetryAnnotation"/> on the Ingresses that order a Secret.</summary>
    public string RetryOf(ObjectName secret) => retries.GetValueOrDefault(secret, "");

    public static SiteTable Of(ClusterView view)
    {
        var ingresses = view.ObjectIndex.OfKind(IngressKind.Instance.Kind).Where(held => !held.Deleting && !held.NameConflict);
        var table = new SiteTable();
        var cluster = new ClusterIndex(view);
        var sites = new Dictionary<string, Site?>(StringComparer.Ordinal);
        foreach (var held in ingresses.OrderBy(held => held.CreatedAt).ThenBy(held => held.Name))
        {
            var root = ManifestMapper.ToJson(held);
            if (!IngressClasses.IsOurs(root, cluster)) continue;
            var (spec, access) = (root["spec"], AccessRules.Of(root));
            Site? Lead(JsonNode? backend)
            {
                var key = $"{held.Name.Namespace}/{backend?.ToJsonString()}";
                if (!sites.TryGetValue(key, out var site)) sites[key] = site = Find(held.Name.Namespace, backend, cluster);
                return site is null ? null : site with { Access = access };
            }
            table.fallback ??= Lead(spec.Below("defaultBackend"));
            foreach (var rule in Items(spec.Below("rules")))
                foreach (var path in Items(rule.Below("http", "paths")))
                    if (Lead(path.Below("backend")) is { } site) table.Add(rule.Below("host").AsText(), path, site);
            table.AddSecrets(root, held.Name.Namespace);
        }
        foreach (var paths in table.hosts.Values)
            paths.Sort((one, other) => (other.IsExact, other.Path.Length).CompareTo((one.IsExact, one.Path.Length)));
        return table;
    }

    /// <summary>The most specific host counts, then an exact path, then the longest. Null when no Ingress speaks of it.</summary>
    /// <param name="host">Without a port.</param>
    public Site? Find(string host, string path)
    {
        path = Normalize(path);
        foreach (var candidate in CandidatesFor(host))
            if (hosts.TryGetValue(candidate, out var paths))
            {
                foreach (var known in paths)
                    if (known.Has(path)) return known.Site;
                break;
            }
        return fallback;
    }

    /// <summary>The Secret with the certificate of a host; null when no Ingress names one.</summary>
    public ObjectName? SecretOf(string host)
    {
        foreach (var candidate in CandidatesFor(host))
            if (secrets.TryGetValue(candidate, out var secret)) return secret;
        return null;
    }

    /// <summary>As nginx does before it matches. A pod may read <c>//admin</c> as <c>/admin</c>, so the same rules must apply.</summary>
    static string Normalize(string path)
    {
        if (!path.Contains("//", StringComparison.Ordinal) && !path.Contains("%2F", StringComparison.OrdinalIgnoreCase)) return path;
        var parts = path.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase).Split('/');
        List<string> kept = [];
        foreach (var part in parts)
        {
            if (part is not ("" or "." or "..")) kept.Add(part);
            else if (part == ".." && kept.Count > 0) kept.RemoveAt(kept.Count - 1);
        }
        return $"/{string.Join('/', kept)}{(kept.Count > 0 && parts[^1] is "" or "." or ".." ? "/" : "")}";
    }

    /// <summary>A wildcard stands for one label.</summary>
    static IEnumerable<string> CandidatesFor(string host) =>
        host.IndexOf('.', StringComparison.Ordinal) is > 0 and var dot ? [host, $"*{host[dot..]}", ""] : [host, ""];

    /// <summary>Who reads a Secret has the host's private key. So only the namespace that named the host first may order for it.</summary>
    void AddSecrets(JsonObject ingress, string @namespace)
    {
        var asks = ingress.Below("metadata", "annotations", "kubernetes.io/tls-acme").AsText() == "true";
        foreach (var rule in Items(ingress.Below("spec", "rules"))) namespaces.TryAdd(rule.Below("host").AsText(), @namespace);
        foreach (var tls in Items(ingress.Below("spec", "tls")))
            foreach (var host in Items(tls.Below("hosts")).DefaultIfEmpty().Select(host => host.AsText()))
            {
                var secret = SecretKind.Instance.Name(@namespace, tls.Below("secretName").AsText());
                if (!secrets.TryAdd(host, secret) || !asks || namespaces.GetValueOrDefault(host) != @namespace
                    || Uri.CheckHostName(host) != UriHostNameType.Dns || Names.Subdomain(secret.Name) is not null) continue;
                ordered.Add(host);
                retries[secret] = RetryOf(secret) + ingress.Below("metadata", "annotations", RetryAnnotation).AsText();
            }
    }

    void Add(string host, JsonNode? path, Site site)
    {
        if (!hosts.TryGetValue(host, out var paths)) hosts[host] = paths = [];
        var text = path.Below("path").AsText() is { Length: > 0 } written ? written : "/";
        var isExact = path.Below("pathType").AsText() == "Exact";
        if (site.Access.ClosesPatterns) (text, isExact) = (AccessRules.LiteralStart(text), false);
        else if (!isExact && text.Length > 1) text = text.TrimEnd('/');
        var same = paths.FindIndex(known => known.Path == text && known.IsExact == isExact);
        if (same < 0) paths.Add(new SitePath(text, isExact, site));
        else if (site.Access.ClosesPatterns && paths[same].Site.Namespace == site.Namespace) paths[same] = new(text, isExact, site);
    }

    static Site? Find(string @namespace, JsonNode? backend, ClusterIndex cluster)
    {
        var name = ServiceKind.Instance.Name(@namespace, backend.Below("service", "name").AsText());
        var asked = backend.Below("service", "port");
        if (name.Name.Length == 0) return null;
        var called = $"{name.Namespace}/{name.Name}:{asked.Below("name").AsText()}{asked.Below("number")}";
        var ports = cluster.Find(name) is { } service ? ManifestMapper.ToJson(service).Below("spec", "ports") as JsonArray : null;
        var port = Items(ports).FirstOrDefault(port => asked.Below("number").AsInteger() is { } number
            ? port.Below("port").AsInteger() == number
            : port.Below("name").AsText() == asked.Below("name").AsText());
        if (port is null) return new Site(called, [], IsHttp2: false);
        var spec = ServiceSpec.Of(cluster.Find(name)!);
        var wanted = spec.Ports.First(one => one.Name == port.Below("name").AsText());
        var endpoints = ServiceEndpoint.Of(name, spec, cluster.View, new GivenEndpoints().Read(cluster.View).GetValueOrDefault(name, []));
        var pods = ServiceEndpoint.Usable(endpoints.Where(one => one.On(wanted) != 0));
        return new Site(
            called, [.. pods.Select(one => new IPEndPoint(IPAddress.Parse(one.Ip), one.On(wanted)))],
            port.Below("appProtocol").AsText() == "kubernetes.io/h2c");
    }

    static IEnumerable<JsonNode?> Items(JsonNode? list) => list as JsonArray ?? [];
}
