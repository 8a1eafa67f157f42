using System.Net;
using Gossip.Formats.Compose.Model;

namespace Gossip.Formats.Compose.Sites;

/// <summary>
/// Turns the middlewares of a router into options of its Ingress. Whatever is not translated is an error, because it may be what
/// protects the site.
/// </summary>
sealed class TraefikMiddlewares(TraefikLabels labels, Diagnostics diagnostics)
{
    const string Remedy = "remove the router, and write an Ingress with the annotations for that. "
        + "To publish nothing, set traefik.enable=false";

    /// <param name="list">The label that names them.</param>
    public void Apply(TraefikSetting list, SiteOptions options) => Apply(list, options, applied: []);

    void Apply(TraefikSetting list, SiteOptions options, HashSet<string> applied)
    {
        foreach (var written in list.Items)
        {
            var name = TraefikLabels.LocalName(written.ToLowerInvariant());
            if (!applied.Add(name)) continue;
            var definitions = labels.Middlewares.FindAll(middleware => middleware.Name == name);
            if (definitions.Count == 0)
                diagnostics.Error(list.Value, $"names the middleware {written}, which no label of this project defines: "
                    + $"define it, or {Remedy}");
            // Services often repeat one definition.
            foreach (var definition in definitions.DistinctBy(TextOf)) Apply(definition, options, applied);
        }
    }

    static string TextOf(TraefikSection section) => string.Join('\n', section.Settings.Select(each => $"{each.Key}={each.Text}"));

    void Apply(TraefikSection middleware, SiteOptions options, HashSet<string> applied)
    {
        var headers = new TraefikHeaders(options, diagnostics);
        foreach (var setting in middleware.Settings)
        {
            switch (setting.Words)
            {
                case ["chain", "middlewares"]:
                    Apply(setting, options, applied);
                    break;
                case ["redirectscheme", "scheme"] when setting.Text == "https":
                    options.RedirectsToHttps = true;
                    break;
                case ["redirectscheme", "permanent"]:
                case ["redirectscheme", "port"] when setting.Text == "443":
                case ["stripprefix", "forceslash"]:
                    break;
                case ["stripprefix", "prefixes"]:
                    StripPrefixes(setting, options);
                    break;
                case ["ipallowlist" or "ipwhitelist", "sourcerange"]:
                    AllowOnly(setting, options);
                    break;
                case ["headers", ..]:
                    headers.Read(setting);
                    break;
                case ["compress", ..]:
                    diagnostics.Warn(setting.Value, "has no effect: responses are passed on as the service sends them");
                    break;
                default:
                    diagnostics.Error(setting.Value, $"asks for {setting.Key}, which labels cannot give, "
                        + $"so the site would be served without it: {Remedy}");
                    break;
            }
        }
        headers.Finish();
    }

    void StripPrefixes(TraefikSetting setting, SiteOptions options)
    {
        try
        {
            SetOnce(setting, options, SiteAnnotations.StripPrefix, string.Join(',', setting.Items.Select(TraefikRule.PathOf)));
        }
        catch (FormatException invalid)
        {
            diagnostics.Error(setting.Value, invalid.Message);
        }
    }

    void AllowOnly(TraefikSetting setting, SiteOptions options)
    {
        // The Ingress takes an empty list for none at all.
        var isValid = setting.Items.Length > 0
            && setting.Items.All(range => IPNetwork.TryParse(range, out _) || IPAddress.TryParse(range, out _));
        if (isValid) SetOnce(setting, options, SiteOptions.AllowList, string.Join(',', setting.Items));
        else diagnostics.Error(setting.Value, "must be addresses or ranges with commas between them, such as 10.0.0.0/8,192.0.2.7");
    }

    void SetOnce(TraefikSetting setting, SiteOptions options, string annotation, string value)
    {
        if (!options.Annotations.TryAdd(annotation, value))
            diagnostics.Error(setting.Value, $"is a second {setting.Words[0]} for one router: combine them");
    }
}
