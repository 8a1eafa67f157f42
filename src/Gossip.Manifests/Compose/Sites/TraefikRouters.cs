using Gossip.Formats.Compose.Mapping;
using Gossip.Formats.Compose.Model;

namespace Gossip.Formats.Compose.Sites;

/// <summary>Makes a site of each HTTP router in a project's Traefik labels.</summary>
sealed class TraefikRouters(TraefikLabels labels, ServiceImages images, Diagnostics diagnostics)
{
    static readonly string[] PlainEntryPoints = ["web", "http", "insecure", "webinsecure", "web-insecure"];
    static readonly string[] SecureEntryPoints = ["websecure", "web-secure", "web-secured", "https", "secure"];

    sealed record Router(TraefikSection Labels, Entry Rule, SiteRoute[] Routes, SiteScheme Scheme);

    public List<Site> ToSites()
    {
        Router[] routers = [.. labels.Routers.Select(Read).OfType<Router>()];
        // A plain router beside one with TLS is there to redirect, which the Ingress does by itself.
        var secured = routers.Where(router => router.Scheme != SiteScheme.Http).SelectMany(router => router.Routes).ToHashSet();
        // Its middlewares may instead protect plain HTTP, so the other one must then never serve that.
        var guarded = routers.Where(router => router.Scheme == SiteScheme.Http && router.Labels["middlewares"] is not null)
            .SelectMany(router => router.Routes).ToHashSet();
        var needed = routers.Select(router => router.Scheme == SiteScheme.Http
            ? router with { Routes = [.. router.Routes.Except(secured)] }
            : router with { Scheme = guarded.Overlaps(router.Routes) ? SiteScheme.Https : router.Scheme });
        return [.. needed.Where(router => router.Routes.Length > 0).Select(ToSite).OfType<Site>()];
    }

    Router? Read(TraefikSection router)
    {
        foreach (var setting in router.Settings.Where(setting => !IsKnown(setting)))
            diagnostics.Error(setting.Value, $"asks for {setting.Key}, which a router cannot have here: check its spelling, or remove it");
        if (router["rule"] is not { } rule)
        {
            diagnostics.Error(router.Source, $"belongs to the router {router.Name}, which has no rule: "
                + "add one, or check the router's name");
            return null;
        }
        try
        {
            return new Router(router, rule.Value, TraefikRule.Parse(rule.Text), SchemeOf(router));
        }
        catch (FormatException invalid)
        {
            diagnostics.Error(rule.Value, invalid.Message);
            return null;
        }
    }

    /// <summary>TLS options can require a client certificate, so only the default ones pass.</summary>
    static bool IsKnown(TraefikSetting setting) => setting.Words switch
    {
        ["rule" or "rulesyntax" or "entrypoints" or "middlewares" or "service" or "tls"] or ["observability", _] => true,
        ["priority"] => Scalars.Count(setting.Text) is not null,
        ["tls", "options"] => setting.Text == "default",
        ["tls", var key, ..] => key == "certresolver" || key.StartsWith("domains[", StringComparison.Ordinal),
        _ => false,
    };

    SiteScheme SchemeOf(TraefikSection router)
    {
        string[] entryPoints = [.. router["entrypoints"]?.Items.Select(name => name.ToLowerInvariant()) ?? []];
        if (entryPoints.Except(PlainEntryPoints).Except(SecureEntryPoints).FirstOrDefault() is { } unknown)
            diagnostics.Error(router["entrypoints"]!.Value, $"names the entry point {unknown}, which may be private, and the Ingress is "
                + "public: name websecure or web to publish the site, or set traefik.enable=false");
        var hasTls = router["tls"]?.IsOn ?? router.Settings.Any(setting => setting.Words is ["tls", _, ..]);
        var (isPlain, isSecure) = (entryPoints.Any(PlainEntryPoints.Contains), entryPoints.Any(SecureEntryPoints.Contains));
        if (hasTls || isSecure && !isPlain) return SiteScheme.Https;
        return isPlain && !isSecure ? SiteScheme.Http : SiteScheme.HttpsIfAvailable;
    }

    Site? ToSite(Router router)
    {
        var options = new SiteOptions();
        if (router.Labels["middlewares"] is { } list) new TraefikMiddlewares(labels, diagnostics).Apply(list, options);
        var candidates = ServicesOf(router.Labels);
        if (candidates is null) return null;
        var service = candidates.FirstOrDefault();
        foreach (var setting in service?.Settings ?? []) ReadBackend(setting, options);
        var backend = service?.Owner ?? router.Labels.Owner;
        if (PortOf(backend, service, router.Rule) is not { } port) return null;
        var scheme = options.RedirectsToHttps ? SiteScheme.Https : router.Scheme;
        return new Site(Target.LabelOf(router.Labels.Name), router.Rule, backend, port, scheme, router.Routes)
        {
            Options = options,
            Priority = Scalars.Count(router.Labels["priority"]?.Text ?? "") is > 0 and var priority ? priority : null,
        };
    }

    /// <returns>The one Traefik service of the router, or none for the default. Null after an error.</returns>
    List<TraefikSection>? ServicesOf(TraefikSection router)
    {
        var named = router["service"];
        var name = named is null ? null : TraefikLabels.LocalName(named.Text.ToLowerInvariant());
        var services = labels.Services.FindAll(service => name is null ? service.Owner == router.Owner : service.Name == name);
        if (services.Count == 1 || services.Count == 0 && named is null) return services;
        diagnostics.Error(named?.Value ?? router.Source, named is null
            ? $"could lead to several Traefik services: choose one with traefik.http.routers.{router.Name}.service"
            : $"names the Traefik service {named.Text}, which the labels of exactly one service of this project must define");
        return null;
    }

    void ReadBackend(TraefikSetting setting, SiteOptions options)
    {
        void Annotate(string name, string value) => options.Annotations[SiteOptions.NginxPrefix + name] = value;
        switch (setting.Words)
        {
            case ["loadbalancer", "server", "port"] or ["loadbalancer", "responseforwarding", _]:
            case ["loadbalancer", "passhostheader"] when setting.IsOn:
            case ["loadbalancer", "server", "scheme"] when setting.Text == "http":
            case ["loadbalancer", "sticky"] or ["loadbalancer", "sticky", "cookie"] when !setting.IsOn:
                break;
            case ["loadbalancer", "server", "scheme"] when setting.Text is "https" or "h2c":
                Annotate("backend-protocol", setting.Text == "https" ? "HTTPS" : "GRPC");
                break;
            case ["loadbalancer", "sticky", .. var rest]:
                Annotate("affinity", "cookie");
                if (rest is ["cookie", "name" or "secure" or "samesite" or "path" or "domain"])
                    Annotate($"session-cookie-{rest[1]}", setting.Text);
                break;
            case ["loadbalancer", "healthcheck", ..]:
                diagnostics.Warn(setting.Value, "has no effect: requests go to the replicas that pass the service's healthcheck");
                break;
            default:
                diagnostics.Error(setting.Value, $"asks for {setting.Key}={setting.Text}, which the Ingress cannot do: remove it");
                break;
        }
    }

    /// <summary>Without a label, Traefik takes the lowest TCP port that the container exposes.</summary>
    int? PortOf(Service backend, TraefikSection? service, Entry rule)
    {
        if (service?["loadbalancer.server.port"] is { } written)
        {
            if (Scalars.PortRange(written.Text) is ( > 0 and var number, 1)) return number;
            diagnostics.Error(written.Value, "must be a port from 1 to 65535");
            return null;
        }
        var published = backend["ports"].Items.Select(port => $"{port["target"].Text}/{port["protocol"].Text}");
        var lowest = published.Concat(backend["expose"].Texts).Concat(images.Describe(backend)?.Ports ?? [])
            .Select(port => port.ToLowerInvariant().Split('/')).Where(parts => parts is [_] or [_, "tcp"])
            .Min(parts => Scalars.PortRange(parts[0])?.First);
        if (lowest is null)
            diagnostics.Error(rule, "leads to no known port: add the label traefik.http.services.NAME.loadbalancer.server.port");
        return lowest;
    }
}
