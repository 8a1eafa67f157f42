using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;

namespace Gossip.AspNetCore;

/// <summary>
/// The settings that could make one host of a program check more than another. That is all of them, except those known to differ between
/// replicas. One that is missing from these lists costs a second pass through the middleware, but never skips a check.
/// </summary>
static partial class AppSettings
{
    /// <summary>Where a host listens, keeps its files and logs. The variables with .NET's prefixes also appear without them.</summary>
    [GeneratedRegex("""
        ^( (Gossip|Logging|Kestrel:Endpoints:[^:]+:Url)(:.*)? | urls | https?_ports? | port | contentRoot | webroot
        | (ASPNETCORE|DOTNET|GOSSIP|OTEL)_.* | LAUNCH_PROFILE | IIS_.* )$
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture)]
    private static partial Regex HostSetting { get; }

    [GeneratedRegex("""
        ^( _ | HOME | HOSTNAME | COMPUTERNAME | PATH | Path | PWD | OLDPWD | SHLVL | TMPDIR | TEMP | TMP | USER | LOGNAME   # shells
        | TERM | COLUMNS | LINES | STY | WINDOW | WINDOWID | GPG_TTY | SECURITYSESSIONID | TMUX                            # terminals
        | (TERM|ITERM|TMUX|SSH|SUDO|XDG|WT|WSL|VSCODE|GNOME|KONSOLE|KITTY)_.*
        | INVOCATION_ID | JOURNAL_STREAM | STATE_DIRECTORY | (SYSTEMD|LISTEN|WATCHDOG|MEMORY_PRESSURE)_.*                  # systemd
        | (MY_|K8S_)?(POD|NODE|HOST)_(NAME|IPS?|UID) | .*_PORT_\d+_(TCP|UDP).*                                            # Kubernetes
        | (CONTAINER_APP|MSI)_.* | IDENTITY_(ENDPOINT|HEADER)                                                              # Azure
        | (ECS|AWS_CONTAINER|FLY|NOMAD)_.* | DYNO )$
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex PlatformVariable { get; }

    [GeneratedRegex("_SERVICE_(HOST|PORT.*)$", RegexOptions.ExplicitCapture)]
    private static partial Regex ServiceLink { get; }

    /// <param name="arguments">Those of the process, without the program.</param>
    public static string Hash(string? environment, IConfiguration? configuration, ReadOnlySpan<string> arguments)
    {
        var isInPod = configuration?["KUBERNETES_SERVICE_HOST"] is not null;
        var isOnAppService = configuration?["WEBSITE_INSTANCE_ID"] is not null;
        var settings =
            from setting in configuration?.AsEnumerable() ?? []
            where setting.Value is not null && !IsPerHost(setting.Key, setting.Value, isInPod)
            where !isOnAppService || !setting.Key.StartsWith("WEBSITE_", StringComparison.Ordinal)
            select $"{setting.Key.ToUpperInvariant()}={setting.Value}";
        string?[] parts = [environment, .. settings.Order(StringComparer.Ordinal), .. WithoutPerHost(arguments)];
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', parts))), 0, 16);
    }

    static bool IsPerHost(string key, string value, bool isInPod)
    {
        // Kubernetes gives a pod one for each Service that existed when the pod started.
        var isServiceUrl = key.EndsWith("_PORT", StringComparison.Ordinal) && value.Contains("://", StringComparison.Ordinal);
        var isServiceLink = isInPod && (isServiceUrl || ServiceLink.IsMatch(key));
        return isServiceLink || HostSetting.IsMatch(key) || PlatformVariable.IsMatch(key);
    }

    /// <summary>The app may parse its arguments itself, so the configuration need not have them.</summary>
    static List<string> WithoutPerHost(ReadOnlySpan<string> arguments)
    {
        List<string> kept = [];
        for (var i = 0; i < arguments.Length; i++)
        {
            var parts = arguments[i].TrimStart('-', '/').Split('=', 2);
            var isOption = parts.Length == 2 || arguments[i].StartsWith("--", StringComparison.Ordinal);
            if (!isOption || !HostSetting.IsMatch(parts[0])) kept.Add(arguments[i]);
            else if (parts.Length == 1) i++; // The next word is its value.
        }
        return kept;
    }
}
