using System.Text.Json.Nodes;
using Gossip.Formats.Compose.Mapping;
using static Gossip.Formats.Compose.Mapping.Json;

namespace Gossip.Formats.Compose.Sites;

/// <summary>Writes the Ingress of each site.</summary>
static class SiteIngresses
{
    public static void Add(IReadOnlyList<Site> sites, Target target)
    {
        // An open route must not get the paths of a restricted one, even for a moment.
        foreach (var site in sites.OrderByDescending(site => site.Options.RestrictsCallers)) target.Add(ToJson(site), site.Source);
    }

    static IEnumerable<string> HostsOf(Site site) => site.Routes.Select(route => route.Host).Distinct();

    static JsonObject ToJson(Site site)
    {
        // Traefik compares a prefix as text, so /admin covers /admin.php. A restriction does so by a pattern, which also ignores case.
        var hasPrefixes = site.Routes.Any(IsPrefix);
        var usesPatterns = hasPrefixes && site.Options.RestrictsCallers;
        var rules = site.Routes.GroupBy(route => route.Host).Select(routes =>
            Map(("host", routes.Key), ("http", Map(("paths", List(routes.Select(route => PathOf(site, route, usesPatterns))))))));
        // Each host has its own certificate, so that a name without a DNS record does not block the others.
        var certificates = HostsOf(site)
            .Select(host => Map(("hosts", TextList([host])), ("secretName", $"{ProjectSites.NameOf(host)}-tls")));
        var root = ObjectMeta.New("networking.k8s.io/v1", "Ingress", $"{site.Backend.Name}.{site.Name}").Set("spec", Map(
            ("ingressClassName", SiteAnnotations.ClassName), ("tls", site.Scheme == SiteScheme.Http ? null : List(certificates)),
            ("rules", List(rules))));
        foreach (var (key, value) in site.Options.Annotations) root.WithAnnotation(key, value);
        if (site.Scheme != SiteScheme.Http) root.WithAnnotation(SiteAnnotations.Acme, "true");
        if (site.Scheme == SiteScheme.HttpsIfAvailable) root.WithAnnotation(SiteAnnotations.OptionalTls, "true");
        if (usesPatterns) root.WithAnnotation($"{SiteOptions.NginxPrefix}use-regex", "true");
        else if (hasPrefixes) root.WithAnnotation(SiteAnnotations.TextPrefix, "true");
        if (site.Options.HeaderChanges.Count > 0)
            root.WithAnnotation($"{SiteOptions.NginxPrefix}configuration-snippet", string.Join('\n', site.Options.HeaderChanges));
        return root;
    }

    static bool IsPrefix(SiteRoute route) => route is { IsExact: false, Path: not "/" };

    static JsonObject? PathOf(Site site, SiteRoute route, bool usesPatterns)
    {
        var isPattern = usesPatterns && !route.IsExact;
        return Map(
            ("path", isPattern ? route.Path.Replace(".", @"\.", StringComparison.Ordinal) : route.Path),
            ("pathType", route.IsExact ? "Exact" : IsPrefix(route) ? "ImplementationSpecific" : "Prefix"),
            ("backend", Map(("service", Map(("name", site.Backend.Name), ("port", Map(("number", site.Port))))))));
    }
}
