using Gossip.Formats.Compose.Mapping;
using Gossip.Formats.Compose.Model;

namespace Gossip.Formats.Compose.Sites;

/// <summary>Reads <c>x-ports</c>, the extension by which uncloud publishes a service.</summary>
static class UncloudPorts
{
    const string HostSuffix = "@host";

    /// <summary>Moves the entries of the form <c>[ADDRESS:]PORT:PORT[/PROTOCOL]@host</c> to <c>ports</c>, which checks them.</summary>
    /// <param name="expand">Rewrites a list of ports in the long syntax.</param>
    public static Entry MoveHostPorts(Entry service, Func<Entry, Entry> expand)
    {
        var written = service[ComposeKeys.Sites];
        var byMode = written.Items.ToLookup(entry => entry.Text!.EndsWith(HostSuffix, StringComparison.Ordinal));
        if (!byMode[true].Any()) return service;
        var ports = expand(written.AsList(byMode[true].Select(entry => entry.AsText(entry.Text![..^HostSuffix.Length])))).Items
            .Select(port => port.WithDefault("protocol", "tcp").WithDefault("mode", "host"));
        return service.With(ComposeKeys.Sites, written.AsList(byMode[false]))
            .With("ports", service["ports"].Or(written).AsList([.. service["ports"].Items, .. ports]));
    }

    public static IEnumerable<Site> SitesOf(Service service, Diagnostics diagnostics)
    {
        Site[] sites = [.. service[ComposeKeys.Sites].Items.Select(entry => Read(entry, service, diagnostics)).OfType<Site>()];
        // A host with both schemes is one site, whose plain port redirects.
        return sites.OrderByDescending(site => site.Scheme).DistinctBy(site => (site.Name, site.Port));
    }

    /// <summary><c>HOST:[80:|443:]PORT[/http|/https]</c>.</summary>
    static Site? Read(Entry entry, Service service, Diagnostics diagnostics)
    {
        var halves = entry.Text!.Trim().ToLowerInvariant().Split('/', 2);
        var protocol = halves.ElementAtOrDefault(1) ?? "https";
        var parts = halves[0].Split(':', 4);
        var host = parts[0].TrimEnd('.');
        var port = Scalars.PortRange(parts[^1]) is ( > 0 and var number, 1) ? number : 0;
        var problem = protocol is "tcp" or "udp" ? "is no site: publish it under 'ports', or add @host"
            : protocol is not ("http" or "https") || port == 0 || parts.Length > 3 ? "is not a site: write shop.example:8000/https"
            : parts.Length == 1 || Scalars.Count(host) is not null ? "names no domain: write shop.example:8000/https"
            : parts.Length == 3 && parts[1] != (protocol == "https" ? "443" : "80") ? $"names the outer port {parts[1]}, but all sites "
                + "share the Ingress's ports: remove it"
            : SiteRoute.WhyNoHost(host);
        if (problem is null)
            return new Site(
                ProjectSites.NameOf(host), entry, service, port, protocol == "https" ? SiteScheme.Https : SiteScheme.Http, [new(host)]);
        diagnostics.Error(entry, problem);
        return null;
    }
}
