using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.CustomKinds;

/// <summary>A schema's <c>format</c>.</summary>
static partial class StringFormats
{
    /// <summary>Checks the formats that a Go controller could not decode, or that name addresses. Any other is accepted.</summary>
    public static bool Is(string format, string text) => format switch
    {
        "date-time" or "datetime" => DateTime().IsMatch(text) && Is("date", text[..10]),
        "date" => DateOnly.TryParseExact(text, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out _),
        "byte" => Base64.TryRead(text) is not null,
        "uuid" => Guid.TryParseExact(text, "D", out _) || Guid.TryParseExact(text, "N", out _),
        "ipv4" => text.Count(c => c == '.') == 3 && IPAddress.TryParse(text, out _),
        "ipv6" => IPAddress.TryParse(text, out var address) && address.AddressFamily == AddressFamily.InterNetworkV6,
        "cidr" => text.Split('/') is [var ip, var bits] && byte.TryParse(bits, NumberStyles.None, null, out var length)
            && (Is("ipv6", ip) ? length <= 128 : Is("ipv4", ip) && length <= 32),
        _ => true,
    };

    /// <summary>
    /// Whether the text breaks a format that only gets a warning. Earlier releases accepted it, so programs and backups may have it.
    /// </summary>
    public static bool IsTolerated(string format, string text) => format switch
    {
        "uri" => !RequestUri().IsMatch(text),
        "email" => !Email().IsMatch(text),
        "hostname" => text.Length > 255 || !HostName().IsMatch(text),
        "mac" => !Mac().IsMatch(text),
        "duration" => !Duration().IsMatch(text),
        _ => false,
    };

    [GeneratedRegex(@"^[0-9-]{10}[Tt]([01][0-9]|2[0-3])(:[0-5][0-9]){2}(\.[0-9]+)?([Zz]|[+-][0-9]{2}:[0-9]{2})\z")]
    private static partial Regex DateTime();

    [GeneratedRegex(@"^(?![^?]*%(?![0-9A-Fa-f]{2}))(\*|(/|[A-Za-z][A-Za-z0-9+.-]*:(?!//[^/?#]* ))\P{Cc}*)\z")]
    private static partial Regex RequestUri();

    [GeneratedRegex(@"^\s?([^<>]*<)?(""[^""]*""|[^\s@<>]+)@[^\s@<>]+>?\s*\z")]
    private static partial Regex Email();

    /// <summary>As in Kubernetes, a name without a dot may have a hyphen only after its first letter.</summary>
    [GeneratedRegex(@"^([0-9\p{L}\p{S}]-?[0-9\p{L}\p{S}]{0,62}|((?!-)[0-9\p{L}\p{S}-]{1,63}(?<!-)\.)+\p{L}{2,63})\z")]
    private static partial Regex HostName();

    /// <summary>Of 6, 8 or 20 bytes.</summary>
    [GeneratedRegex(@"^((?=.{17}\z|.{23}\z|.{59}\z)[0-9A-Fa-f]{2}([:-][0-9A-Fa-f]{2})+"
        + @"|(?=.{14}\z|.{19}\z|.{49}\z)[0-9A-Fa-f]{4}(\.[0-9A-Fa-f]{4})+)\z")]
    private static partial Regex Mac();

    /// <summary>Kubernetes takes any text that has a number with a unit somewhere.</summary>
    [GeneratedRegex(@"^[-+]?0\z|[0-9]\.?\s*(([nuµm]?s|[mhdw]|hr|wk)(?![a-z])|nano|micro|milli|sec|min|hour|day|week)",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Duration();
}
