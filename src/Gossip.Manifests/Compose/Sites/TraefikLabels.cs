using Gossip.Formats.Compose.Mapping;
using Gossip.Formats.Compose.Model;

namespace Gossip.Formats.Compose.Sites;

/// <summary>One label of a router, a service or a middleware.</summary>
/// <param name="Key">What follows the name, as it was written: <c>loadbalancer.server.port</c>.</param>
sealed record TraefikSetting(string Key, Entry Value)
{
    /// <summary>Traefik ignores the case of keys.</summary>
    public string[] Words { get; } = Key.ToLowerInvariant().Split('.');

    public string Text => Value.Text?.Trim() ?? "";

    public bool IsOn => Scalars.Flag(Text) ?? Text is not ("" or "0");

    public string[] Items => Text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
}

/// <summary>A router, a service or a middleware, as the labels of one Compose service define it.</summary>
sealed record TraefikSection(string Name, Service Owner, IReadOnlyList<TraefikSetting> Settings)
{
    public Entry Source => Settings[0].Value;

    public TraefikSetting? this[string key] =>
        Settings.LastOrDefault(setting => setting.Key.Equals(key, StringComparison.OrdinalIgnoreCase));
}

/// <summary>Sorts the Traefik labels of a project into routers, services and middlewares.</summary>
sealed class TraefikLabels
{
    const string Prefix = "traefik.";

    public TraefikLabels(IEnumerable<Service> services, Diagnostics diagnostics)
    {
        foreach (var service in services) Read(service, diagnostics);
    }

    public List<TraefikSection> Routers { get; } = [];

    public List<TraefikSection> Services { get; } = [];

    public List<TraefikSection> Middlewares { get; } = [];

    public static bool AreOn(Service service) => Of(service).Length > 0;

    /// <summary>A name without its provider. Those of other providers, such as <c>auth@file</c>, keep it, and so are not found.</summary>
    public static string LocalName(string name) => name.Split('@') is [var local, "docker" or "swarm"] ? local : name;

    /// <summary>Docker reads a container's labels, and Swarm those under <c>deploy</c>. Empty if the service opts out.</summary>
    static TraefikSetting[] Of(Service service)
    {
        TraefikSetting[] labels =
        [
            .. from label in service["labels"].Fields.Concat(service.Deploy["labels"].Fields)
               let key = label.Key.Trim()
               where key.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase)
               select new TraefikSetting(key[Prefix.Length..], label.Value),
        ];
        return labels.Any(label => label is { Words: ["enable"], IsOn: false }) ? [] : labels;
    }

    void Read(Service service, Diagnostics diagnostics)
    {
        var labels = Of(service);
        Routers.AddRange(SectionsOf(service, labels, "routers"));
        Services.AddRange(SectionsOf(service, labels, "services"));
        Middlewares.AddRange(SectionsOf(service, labels, "middlewares"));
        var hasRouters = Routers.Exists(router => router.Owner == service);
        foreach (var label in labels)
        {
            var problem = label.Words switch
            {
                ["http", "routers" or "services" or "middlewares", _, _, ..] => null,
                ["http" or "https" or "routers" or "middlewares" or "enabled", ..] => "is not a label of Traefik: check its spelling",
                [.., "frontend", "auth" or "whitelist", _] or [.., "frontend", "auth", _, _] when hasRouters =>
                    "is a restriction of Traefik 1, and the site would be served without it: remove it, or the router",
                ["constraint-label" or "constraint" or "tags"]
                    when hasRouters && !label.Text.Contains("public", StringComparison.Ordinal) =>
                    "chooses a Traefik that may be private, and the Ingress is public: remove it, or set traefik.enable=false",
                ["tcp" or "udp", "routers", _, "rule" or "entrypoints"] => "is not supported, because an Ingress carries only HTTP: "
                    + "remove this router, and publish the port under 'ports'",
                [.., "frontend", "rule"] when !hasRouters => "is a label of Traefik 1: write traefik.http.routers.NAME.rule, or x-ports",
                _ => null,
            };
            if (problem is not null) diagnostics.Error(label.Value, problem);
        }
        if (!hasRouters && labels.FirstOrDefault(label => label.Words is ["enable"]) is { } enable && !IsReferenced(service))
            diagnostics.Warn(enable.Value, "has no effect without a router: "
                + "name the site in traefik.http.routers.NAME.rule, or in x-ports");
    }

    bool IsReferenced(Service service) => Middlewares.Exists(middleware => middleware.Owner == service);

    static IEnumerable<TraefikSection> SectionsOf(Service service, TraefikSetting[] labels, string kind) =>
        from label in labels
        where label.Words is ["http", var written, _, _, ..] && written == kind
        let parts = label.Key.Split('.', 4)
        group new TraefikSetting(parts[3], label.Value) by parts[2].ToLowerInvariant() into settings
        select new TraefikSection(settings.Key, service, [.. settings]);
}
