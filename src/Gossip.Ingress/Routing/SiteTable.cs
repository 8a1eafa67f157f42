using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Formats;
using Gossip.Kubernetes.Ingresses;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Ingress.Routing;

/// <summary>Which requests the cluster's Ingresses lead where: a pure function of what a node knows.</summary>
sealed class SiteTable
{
    /// <summary>On an Ingress. A new value ends the back-off after a failed certificate order.</summary>
    public const string RetryAnnotation = "gossip.dev/acme-retry";

    public static readonly SiteTable Empty = new();

    /// <summary>Oldest first.</summary>
    static readonly DerivedIndex<ObjectView, Parsed> Ingresses = new(
        held => held.Name.Kind == IngressKind.Instance.Kind && !held.NameConflict ? [Parse(held)] : [],
        (one, other) => one.Source.CreatedAt.CompareTo(other.Source.CreatedAt) is not 0 and var order
            ? order
            : ObjectIndex.ByName(one.Source, other.Source));

    // The host as written: a name, "*.example.org", or "" for every one. Of equals the oldest Ingress counts.
    readonly Dictionary<string, VirtualHost> hosts = new(StringComparer.OrdinalIgnoreCase);
    readonly Dictionary<string, string> canonicalHosts = new(StringComparer.OrdinalIgnoreCase);
    readonly Dictionary<string, ObjectName> secrets = new(StringComparer.OrdinalIgnoreCase);
    readonly Dictionary<string, string> namespaces = new(StringComparer.OrdinalIgnoreCase); // of the oldest that names the host
    readonly SortedSet<string> ordered = new(StringComparer.OrdinalIgnoreCase);
    readonly Dictionary<ObjectName, string> retries = [];
    Site? fallback;

    SiteTable() { }

    sealed record Parsed(ObjectView Source, JsonObject Root, Lazy<Site> Site);

    sealed class VirtualHost
    {
        /// <summary>Exact paths first, then the longest.</summary>
        public List<Site> Paths { get; set; } = [];

        public Site? Fallback { get; set; }

        public string? AppRoot { get; set; }

        /// <summary>An Ingress with a rule for it also has TLS for it.</summary>
        public bool HasTls { get; set; }
    }

    /// <summary>The hosts that a certificate is to be ordered for, by its Secret.</summary>
    public IEnumerable<IGrouping<ObjectName, string>> Ordered => ordered.GroupBy(host => secrets[host]);

    /// <summary>The hosts whose certificates their owners supply, each with its Secret.</summary>
    public IEnumerable<KeyValuePair<string, ObjectName>> Supplied => secrets.Where(one => !ordered.Contains(one.Key));

    /// <summary>Every rule and default backend, but not those of canaries.</summary>
    public List<HostRoute> Routes { get; } = [];

    public bool IsOrdered(string host) => ordered.Contains(host);

    /// <summary>Whether the site does without TLS, because it may and no certificate is in sight.</summary>
    public bool ServesPlainHttp(string host, Site site, ClusterView view)
    {
        if (!site.Options.HasOptionalTls || site.Options.Access.Authenticates) return false;
        var hasCertificate = SecretOf(host) is { } secret && view.ObjectIndex.Find(secret) is not null;
        return !hasCertificate && !(IsOrdered(host) && new IngressNodes(view).OrderCertificates);
    }

    public string[] HostsOf(ObjectName secret) => [.. ordered.Where(host => secrets[host] == secret)];

    /// <summary>The values of <see cref="RetryAnnotation"/> on the Ingresses that order a Secret.</summary>
    public string RetryOf(ObjectName secret) => retries.GetValueOrDefault(secret, "");

    public static SiteTable Of(ClusterView view)
    {
        var cluster = new ClusterIndex(view);
        var ingresses = view.ObjectIndex.Get(Ingresses).Where(one => IngressClasses.IsOurs(one.Root, cluster))
            .Select(one => (one.Root, Site: one.Site.Value)).ToArray();
        var table = new SiteTable { HasPassthrough = ingresses.Any(one => one.Site.Options.Access.PassesTlsThrough) };
        foreach (var (root, site) in ingresses.OrderBy(one => one.Site.Options.Canary is not null))
        {
            table.AddRules(root, site);
            foreach (var rule in Items(root.Below("spec", "rules")))
                table.namespaces.TryAdd(rule.Below("host").AsText(), site.Service.Namespace);
        }
        foreach (var (root, site) in ingresses.OrderBy(one => one.Site.Options.Canary is not null))
            table.AddSecrets(root, site.Service.Namespace);
        foreach (var (root, site) in ingresses) table.AddAliases(root, site.Options);
        foreach (var host in table.hosts.Values) host.Paths = [.. host.Paths.OrderByDescending(site => (site.IsExact, site.Path.Length))];
        // An Ingress that has only a default backend is meant for all other hosts.
        table.fallback = ingresses.Where(one => one.Root.Below("spec", "defaultBackend") is not null && one.Site.Options.Canary is null)
            .OrderBy(one => Items(one.Root.Below("spec", "rules")).Any()).Select(one => one.Site).FirstOrDefault();
        return table;
    }

    /// <summary>Whether the table of one view may differ from that of another.</summary>
    public static bool Differs(ClusterView before, ClusterView after) => after.ObjectIndex.Since(before.ObjectIndex).Any(change =>
        (change.Before ?? change.After)!.Name.Kind is var kind
        && (kind == IngressKind.Instance.Kind || kind == IngressClassKind.Instance.Kind));

    /// <summary>The most specific host counts, then an exact path, then the longest. Null when no Ingress speaks of it.</summary>
    /// <param name="host">Without a port.</param>
    /// <param name="path">In its normal form.</param>
    public Site? Find(string host, string path) =>
        HostOf(host) is { } known ? known.Paths.Find(site => site.Has(path)) ?? known.Fallback ?? fallback : fallback;

    /// <summary>The sites with access rules that a pod might take a path to belong to: see <see cref="RequestPath"/>.</summary>
    public IEnumerable<Site> Guarding(string host, string rawPath) =>
        SitesOf(host).Any(site => site.Options.Restricts)
            ? RequestPath.Readings(rawPath).Select(path => Find(host, path)).OfType<Site>().Where(site => site.Options.Restricts)
            : [];

    public bool HasPassthrough { get; private set; }

    /// <summary>The site that gets a host's TLS connections whole; null if the node terminates them.</summary>
    public Site? PassthroughOf(string host) => Find(host, "/") is { Options.Access.PassesTlsThrough: true } site
        && SitesOf(host).All(other => other.Ingress == site.Ingress || !other.Options.Restricts)
            ? site
            : null;

    public bool WantsClientCertificate(string host) => SitesOf(host).Any(site => site.Options.Access.Certificate is not null);

    public string? AppRootOf(string host) => HostOf(host)?.AppRoot;

    /// <summary>The name with or without <c>www.</c> that a host redirects to; null for none.</summary>
    public string? CanonicalHostOf(string host) => canonicalHosts.GetValueOrDefault(host);

    /// <summary>The Secret with the certificate of a host; null when no Ingress names one.</summary>
    public ObjectName? SecretOf(string host)
    {
        foreach (var candidate in CandidatesFor(host))
            if (secrets.TryGetValue(candidate, out var secret)) return secret;
        return null;
    }

    /// <summary>Whether the site's Ingress, or another for the same host, asks for TLS there.</summary>
    /// <remarks>A certificate for all hosts or for a wildcard does not count for Ingresses that never asked for it.</remarks>
    public bool HasTls(string host, Site site) =>
        HostOf(host) is { HasTls: true } || host.Length > 0 && secrets.ContainsKey(host) || Covers(site, host);

    static bool Covers(Site site, string host) => CandidatesFor(host).Intersect(site.TlsHosts, StringComparer.OrdinalIgnoreCase).Any();

    /// <summary>The annotations of another controller's Ingress are never read.</summary>
    static Parsed Parse(ObjectView held)
    {
        var root = ManifestMapper.ToJson(held);
        var @namespace = held.Name.Namespace;
        return new(held, root, new(() => new Site(
            $"{@namespace}/{held.Name.Name}", new IngressOptions(root, @namespace),
            ServiceRef.Of(@namespace, root.Below("spec", "defaultBackend")))
        {
            TlsHosts = [.. Items(root.Below("spec", "tls")).SelectMany(tls => Items(tls.Below("hosts")).DefaultIfEmpty())
                .Select(host => host.AsText())],
        }));
    }

    IEnumerable<Site> SitesOf(string host) =>
        (HostOf(host) is { } known ? known.Paths.Append(known.Fallback ?? fallback) : [fallback]).OfType<Site>();

    VirtualHost? HostOf(string host) => CandidatesFor(host).Select(hosts.GetValueOrDefault).FirstOrDefault(known => known is not null);

    /// <summary>A wildcard stands for one label.</summary>
    static IEnumerable<string> CandidatesFor(string host) =>
        host.IndexOf('.', StringComparison.Ordinal) is > 0 and var dot ? [host, $"*{host[dot..]}", ""] : [host, ""];

    /// <summary>Who reads a Secret has the host's private key. So only the namespace that named the host first may order for it.</summary>
    /// <remarks>As in ingress-nginx, a certificate for another namespace's host needs a rule for that host.</remarks>
    void AddSecrets(JsonObject ingress, string @namespace)
    {
        var asks = ingress.Below("metadata", "annotations", SiteAnnotations.Acme).AsText() == "true";
        var ruled = Items(ingress.Below("spec", "rules")).Select(rule => rule.Below("host").AsText())
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var tls in Items(ingress.Below("spec", "tls")))
            foreach (var host in Items(tls.Below("hosts")).DefaultIfEmpty().Select(host => host.AsText()))
            {
                if (host.Length > 0 && !ruled.Contains(host) && namespaces.GetValueOrDefault(host, @namespace) != @namespace)
                    continue;
                var secret = SecretKind.Instance.Name(@namespace, tls.Below("secretName").AsText());
                if (!secrets.TryAdd(host, secret) || !asks || namespaces.GetValueOrDefault(host) != @namespace
                    || !IsCertifiable(host) || Names.Subdomain(secret.Name) is not null) continue;
                ordered.Add(host);
                retries[secret] = RetryOf(secret) + ingress.Below("metadata", "annotations", RetryAnnotation).AsText();
            }
    }

    /// <summary>A name under localhost leads an authority to its own machine.</summary>
    static bool IsCertifiable(string host) =>
        Uri.CheckHostName(host) == UriHostNameType.Dns && !$".{host}".EndsWith(".localhost", StringComparison.OrdinalIgnoreCase);

    /// <param name="ingress">Its site is that of its default backend.</param>
    void AddRules(JsonObject root, Site ingress)
    {
        if (root.Below("spec", "defaultBackend") is not null && ingress.Options.Canary is null) Routes.Add(new HostRoute("", ingress));
        foreach (var rule in Items(root.Below("spec", "rules")))
        {
            var name = rule.Below("host").AsText();
            var sites = Items(rule.Below("http", "paths"))
                .Select(path => ingress.At(path) with { Service = ServiceRef.Of(ingress.Service.Namespace, path.Below("backend")) });
            if (ingress.Options.Canary is not null)
            {
                foreach (var canary in sites) AddCanary(hosts.GetValueOrDefault(name)?.Paths ?? [], canary);
                continue;
            }
            if (!hosts.TryGetValue(name, out var host)) hosts[name] = host = new VirtualHost();
            if (root.Below("spec", "defaultBackend") is not null) host.Fallback ??= ingress;
            host.HasTls |= Covers(ingress, name);
            host.AppRoot ??= ingress.Options.AppRoot;
            foreach (var site in sites)
            {
                var older = host.Paths.Find(known => known.HasPathOf(site) && known.Pattern is null == site.Pattern is null);
                if (older is null) host.Paths.Add(site);
                if (older?.Ingress != site.Ingress) Routes.Add(new HostRoute(name, site, older?.Ingress));
            }
        }
    }

    /// <summary>Only in its own namespace, or anyone could take a share of another's requests.</summary>
    static void AddCanary(List<Site> paths, Site canary)
    {
        var main = paths.FindIndex(site => site.HasPathOf(canary) && site.Service.Namespace == canary.Service.Namespace);
        if (main >= 0 && paths[main].Canary is null) paths[main] = paths[main] with { Canary = canary };
    }

    /// <summary>A host that has rules of its own keeps them.</summary>
    void AddAliases(JsonObject root, IngressOptions options)
    {
        foreach (var name in Items(root.Below("spec", "rules")).Select(rule => rule.Below("host").AsText()))
        {
            if (name.Length == 0 || !hosts.TryGetValue(name, out var host)) continue;
            foreach (var alias in options.Aliases)
                if (hosts.TryAdd(alias, host) && SecretOf(name) is { } secret) secrets.TryAdd(alias, secret);
            var other = name.StartsWith("www.", StringComparison.OrdinalIgnoreCase) ? name[4..] : $"www.{name}";
            if (options.RedirectsWww && !name.StartsWith('*') && !hosts.ContainsKey(other)) canonicalHosts.TryAdd(other, name);
        }
    }

    static IEnumerable<JsonNode?> Items(JsonNode? list) => list as JsonArray ?? [];
}
