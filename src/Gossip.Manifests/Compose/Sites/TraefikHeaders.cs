using Gossip.Formats.Compose.Model;

namespace Gossip.Formats.Compose.Sites;

/// <summary>Reads one <c>headers</c> middleware.</summary>
sealed class TraefikHeaders(SiteOptions options, Diagnostics diagnostics)
{
    /// <summary>The settings whose value is that of a response header.</summary>
    static readonly Dictionary<string, string> Values = new(StringComparer.Ordinal)
    {
        ["contentsecuritypolicy"] = "Content-Security-Policy",
        ["contentsecuritypolicyreportonly"] = "Content-Security-Policy-Report-Only",
        ["custombrowserxssvalue"] = "X-XSS-Protection",
        ["customframeoptionsvalue"] = "X-Frame-Options",
        ["featurepolicy"] = "Feature-Policy",
        ["permissionspolicy"] = "Permissions-Policy",
        ["referrerpolicy"] = "Referrer-Policy",
    };

    /// <summary>The settings that switch a response header on.</summary>
    static readonly Dictionary<string, (string Name, string Value)> Switches = new(StringComparer.Ordinal)
    {
        ["browserxssfilter"] = ("X-XSS-Protection", "1; mode=block"),
        ["contenttypenosniff"] = ("X-Content-Type-Options", "nosniff"),
        ["framedeny"] = ("X-Frame-Options", "DENY"),
    };

    readonly SortedDictionary<string, string> responses = new(StringComparer.OrdinalIgnoreCase);
    int maxAge;
    bool includesSubdomains, preloads;

    public void Read(TraefikSetting setting)
    {
        var header = setting.Key.Split('.')[^1];
        switch (setting.Words[1..])
        {
            case ["customrequestheaders", _] when IsValid(header, setting):
                options.HeaderChanges.Add($"proxy_set_header {header} {Quoted(setting.Text)};");
                break;
            case ["customresponseheaders", _] when IsValid(header, setting):
                responses[header] = setting.Text;
                break;
            case [var key] when Values.TryGetValue(key, out var name) && IsValid(name, setting):
                if (setting.Text.Length > 0) responses[name] = setting.Text;
                break;
            case [var key] when Switches.TryGetValue(key, out var fixedHeader):
                if (setting.IsOn) responses.TryAdd(fixedHeader.Name, fixedHeader.Value);
                break;
            case ["stsseconds"] when Scalars.Count(setting.Text) is { } seconds:
                maxAge = seconds;
                break;
            case ["stsincludesubdomains"]:
                includesSubdomains = setting.IsOn;
                break;
            case ["stspreload"]:
                preloads = setting.IsOn;
                break;
            case ["sslredirect"]:
                options.RedirectsToHttps |= setting.IsOn;
                break;
            case ["forcestsheader"]:
                break;
            default:
                diagnostics.Error(setting.Value, $"asks for {setting.Key} with a value that the Ingress cannot apply: remove it, "
                    + "or set the header in customResponseHeaders, in printable ASCII without $ and \\");
                break;
        }
    }

    public void Finish()
    {
        var flags = (includesSubdomains ? "; includeSubDomains" : "") + (preloads ? "; preload" : "");
        if (maxAge > 0) responses["Strict-Transport-Security"] = $"max-age={Scalars.Format(maxAge)}{flags}";
        foreach (var (name, value) in responses) options.HeaderChanges.Add($"more_set_headers {Quoted($"{name}: {value}")};");
    }

    /// <summary>In a snippet, a dollar sign would start a variable, and there are no escapes.</summary>
    static bool IsValid(string header, TraefikSetting setting)
    {
        var isToken = header is [not '-', ..] && header.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_');
        var framesMessage = header.ToUpperInvariant() is "CONTENT-LENGTH" or "TRANSFER-ENCODING";
        var hasBothQuotes = setting.Text.Contains('"') && setting.Text.Contains('\'');
        return isToken && !framesMessage && !hasBothQuotes && setting.Text.All(letter => letter is >= ' ' and <= '~' and not ('$' or '\\'));
    }

    static string Quoted(string text) => text.Contains('"') ? $"'{text}'" : $"\"{text}\"";
}
