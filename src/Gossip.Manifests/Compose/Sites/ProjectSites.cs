using Gossip.Formats.Compose.Mapping;
using Gossip.Formats.Compose.Model;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Compose.Sites;

/// <summary>Decides which sites a project publishes, from its <c>x-ports</c> and its Traefik labels.</summary>
sealed class ProjectSites
{
    /// <summary>In the inventory's record. Without it, the project was applied by a release that published no sites.</summary>
    public const string RecordKey = "publishes-sites";

    /// <summary>In the record: the shared networks that had no Traefik, for a later user who may not check that.</summary>
    public const string FreeNetworksKey = "networks-without-proxy";

    readonly Target target;
    readonly Diagnostics diagnostics;

    public ProjectSites(Target target, ServiceImages images)
    {
        this.target = target;
        diagnostics = target.Diagnostics;
        var hasOwnTraefik = target.Project.Written.Fields.Values.Any(RunsTraefik);
        Service[] labelled = hasOwnTraefik ? [] : [.. target.Services.Where(TraefikLabels.AreOn)];
        target.Needs.ProxyNetworks.UnionWith(labelled.SelectMany(Networks.SharedOf));
        target.Needs.HasTraefikLabels = labelled.Length > 0;
        var declaring = target.Services.FirstOrDefault(service => service[ComposeKeys.Sites].IsSet) ?? labelled.FirstOrDefault();
        if (declaring is not null && target.Context.Facts is { MayAddSites: false })
        {
            IsHeldBack = true;
            diagnostics.Warn(declaring.Entry, "is not published, because this project was applied before Gossip read sites: "
                + "apply it once with 'gossip apply', or delete it and apply it again");
            return;
        }
        target.Application.Record[RecordKey] = "true";
        // Whether the labels are Gossip's to read depends on the cluster, and their port may depend on the image.
        if (target.Context.AwaitsFacts) return;
        All.AddRange(target.Services.SelectMany(service => UncloudPorts.SitesOf(service, diagnostics)));
        All.AddRange(FromLabels(labelled.Where(service => !MayHaveOwnProxy(service)), images));
        RecordFreeNetworks();
        Check();
    }

    public List<Site> All { get; } = [];

    /// <summary>A host app applies at every start, so its upgrade alone would publish what the files have always said.</summary>
    public bool IsHeldBack { get; }

    public IEnumerable<int> PortsOf(Service service) => All.Where(site => site.Backend == service).Select(site => site.Port).Distinct();

    /// <summary>A host as part of an object's name.</summary>
    public static string NameOf(string host)
    {
        const int MaxLength = 180;
        var name = host.Replace("*", "wildcard", StringComparison.Ordinal);
        return name.Length <= MaxLength ? name : ObjectMeta.HashOf(host);
    }

    public static bool IsTraefik(string image, IEnumerable<string> arguments) =>
        image.Split('@')[0].Split('/')[^1].Split(':')[0] == "traefik"
        || arguments.Any(word => word.StartsWith("--providers.", StringComparison.OrdinalIgnoreCase));

    static bool RunsTraefik(Entry service) => IsTraefik(service["image"].Text ?? "", service["command"].Texts);

    bool MayHaveOwnProxy(Service service)
    {
        if (target.Context.Facts is not { } facts) return false;
        if (Networks.SharedOf(service).FirstOrDefault(facts.UnseenNetworks.Contains) is not { } unseen)
            return facts.ProxyNetworks.Overlaps(Networks.SharedOf(service));
        diagnostics.Warn(service.Entry, "has Traefik labels that are not published, because you may not see whether a Traefik on the "
            + $"network {unseen} serves them: use x-ports, leave that network, or have an administrator apply this once");
        return true;
    }

    void RecordFreeNetworks()
    {
        if (target.Context.Facts is not { } facts) return;
        var free = Json.Joined(target.Needs.ProxyNetworks.Except(facts.ProxyNetworks).Except(facts.UnseenNetworks));
        if (free is not null) target.Application.Record[FreeNetworksKey] = free;
    }

    List<Site> FromLabels(IEnumerable<Service> services, ServiceImages images)
    {
        // Without an Ingress node, the labels may be meant for a proxy outside the cluster, and must not stop the apply.
        var found = target.Context.Facts is { HasIngressNodes: false } ? new Diagnostics() : diagnostics;
        var sites = new TraefikRouters(new TraefikLabels(services, found), images, found).ToSites();
        if (found == diagnostics) return sites;
        foreach (var warning in found.Warnings) diagnostics.Warn(warning);
        foreach (var error in found.Errors)
            diagnostics.Warn(error with { Reason = FaultReason.Unsupported, Message = $"{error.Message}. No labelled site is published" });
        return found.Errors.Count == 0 ? sites : [];
    }

    void Check()
    {
        foreach (var caddy in All.Select(site => site.Backend[ComposeKeys.Caddy]).Where(entry => entry.IsSet))
            diagnostics.Error(caddy, "may protect the site, which would be served without it: remove it, or the site");
        foreach (var site in All.Where(site => site.Backend["network_mode"].Text == "none"))
            diagnostics.Error(site.Source, "leads to a service with network_mode: none, which nothing can call: remove one");
        foreach (var ofHost in All.SelectMany(site => site.Routes, (site, route) => (Site: site, Route: route))
            .GroupBy(each => each.Route.Host))
        {
            var routes = ofHost.OrderBy(each => each.Route.Path.Length).ThenBy(each => each.Route.IsExact).ToArray();
            foreach (var (index, (site, route)) in routes.Index())
                foreach (var wider in routes.Take(index).Where(other => other.Site != site && Covers(other.Route, route)))
                {
                    if (wider.Route == route)
                        diagnostics.Error(
                            site.Source, $"routes {route.Host}{route.Path}, and so does {wider.Site.Source.Origin.Key}: remove one");
                    else if (Outranks(wider.Site, site))
                        diagnostics.Error(site.Source, $"has a lower priority than {wider.Site.Source.Origin.Key}, but the longer path "
                            + "always wins here: remove this router, or give it the higher priority");
                }
        }
    }

    static bool Covers(SiteRoute wider, SiteRoute route) =>
        wider == route || !wider.IsExact && route.Path.StartsWith(wider.Path, StringComparison.Ordinal);

    /// <summary>
    /// Traefik's default priority is the length of the rule. Where that alone hides a longer path, it is a mistake in the file, and
    /// matters only if it keeps callers out.
    /// </summary>
    static bool Outranks(Site one, Site other) => ((one.Priority ?? other.Priority) is not null || one.Options.RestrictsCallers)
        && (one.Priority ?? one.Source.Text!.Length) > (other.Priority ?? other.Source.Text!.Length);
}
