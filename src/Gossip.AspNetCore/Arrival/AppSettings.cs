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
        | INVOCATION_ID | JOURNAL_STREAM | (SYSTEMD|LISTEN|WATCHDOG|MEMORY_PRESSURE)_.*                                    # systemd
        | (MY_|K8S_)?(POD|NODE|HOST)_(NAME|IPS?|UID) | .*_SERVICE_(HOST|PORT.*) | .*_PORT_\d+_(TCP|UDP).*                  # Kubernetes
        | (WEBSITE|CONTAINER_APP|MSI)_.* | IDENTITY_(ENDPOINT|HEADER)                                                      # Azure
        | (ECS|AWS_CONTAINER|FLY|NOMAD)_.* | DYNO )$
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex PlatformVariable { get; }

    /// <param name="arguments">Those of the process, without the program.</param>
    public static string Hash(string? environment, IConfiguration? configuration, ReadOnlySpan<string> arguments)
    {
        var settings =
            from setting in configuration?.AsEnumerable() ?? []
            where setting.Value is not null && !IsPerHost(setting.Key, setting.Value)
            select $"{setting.Key.ToUpperInvariant()}={setting.Value}";
        string?[] parts = [environment, .. settings.Order(StringComparer.Ordinal), .. FindBareArguments(arguments)];
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', parts))), 0, 16);
    }

    static bool IsPerHost(string key, string value)
    {
        // Kubernetes gives a pod one for each Service that existed when the pod started.
        var isServiceLink = key.EndsWith("_PORT", StringComparison.Ordinal) && value.Contains("://", StringComparison.Ordinal);
        return isServiceLink || HostSetting.IsMatch(key) || PlatformVariable.IsMatch(key);
    }

    /// <summary>The words that the configuration drops, such as <c>front</c>. Ports and paths differ between replicas.</summary>
    static List<string> FindBareArguments(ReadOnlySpan<string> arguments)
    {
        List<string> bare = [];
        for (var i = 0; i < arguments.Length; i++)
        {
            if (arguments[i].Contains('=')) continue;
            var hasValue = arguments[i].StartsWith("--", StringComparison.Ordinal) && i + 1 < arguments.Length;
            if (hasValue) i++;
            else if (arguments[i].All(letter => char.IsLetter(letter) || letter == '-')) bare.Add(arguments[i]);
        }
        return bare;
    }
}
