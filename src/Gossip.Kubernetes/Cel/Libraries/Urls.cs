using System.Globalization;
using System.Text;
using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Cel.Libraries;

/// <summary>Kubernetes' URL library. It reads URLs as Go does, and unlike <see cref="Uri"/> it normalizes nothing.</summary>
static class Urls
{
    const string Unreserved = "-_.~", SubDelimiters = "!$&'()*+,;=";

    /// <param name="Host">With its port.</param>
    sealed record Url(string Scheme, string User, string Host, string Path, string Query, string Fragment = "") : ICelValue
    {
        public CelType Type => CelType.Url;

        public string Port => Host.LastIndexOf(':') is var colon && colon > Host.LastIndexOf(']') ? Host[(colon + 1)..] : "";

        public string Hostname => Host[..^Port.Length].TrimEnd(':').Trim('[', ']');
    }

    public static void AddTo(Functions table)
    {
        table.Add("url(string) kubernetes.URL", a => ToUrl(a.Text(0)));
        table.Add("isURL(string) bool", a => IsValid(a.Text(0)));
        table.Add("kubernetes.URL getScheme() string", a => a.Get<Url>(0).Scheme);
        table.Add("kubernetes.URL getHost() string", a => a.Get<Url>(0).Host);
        table.Add("kubernetes.URL getHostname() string", a => a.Get<Url>(0).Hostname);
        table.Add("kubernetes.URL getPort() string", a => a.Get<Url>(0).Port);
        table.Add("kubernetes.URL getEscapedPath() string", a => Escape(a.Get<Url>(0).Path, a.Meter));
        table.Add("kubernetes.URL getQuery() map:string:list:string", a => QueryOf(a.Get<Url>(0).Query, a.Meter));
    }

    public static bool IsValid(string text) => Parse(text) is not null;

    static object ToUrl(string text)
    {
        var (located, fragment) = Cut(text, '#');
        if (IsValid(text) && HasValidEscapes(fragment) && Parse(located, isReference: true) is { } url)
            return url with { Fragment = fragment };
        var why = HasControl(text) ? "net/url: invalid control character in URL"
            : text.Length == 0 ? "empty url"
            : "invalid URI for request";
        return new CelError($"URL parse error during conversion from string: parse {Strings.Quote(text)}: {why}");
    }

    static bool HasControl(string text) => text.AsSpan().ContainsAnyInRange('\0', '\x1f') || text.Contains('\x7f');

    /// <summary>An absolute URL or an absolute path; null for anything else. As in a request line, a # is an ordinary character.</summary>
    /// <param name="isReference">It may start with <c>//</c> and a host.</param>
    static Url? Parse(string text, bool isReference = false)
    {
        if (HasControl(text)) return null;
        var colon = text.IndexOf(':');
        var hasScheme = colon > 0 && char.IsAsciiLetter(text[0]) && Has(text.AsSpan(0, colon), "+-.");
        if (!hasScheme && !text.StartsWith('/')) return null;
        var scheme = hasScheme ? text[..colon].ToLowerInvariant() : "";
        var (path, query) = Cut(hasScheme ? text[(colon + 1)..] : text, '?');
        if (!path.StartsWith('/')) return new(scheme, path, "", "", query); // such as mailto:
        if (!HasValidEscapes(path)) return null;
        var mayHaveHost = hasScheme || isReference && !path.StartsWith("///", StringComparison.Ordinal);
        if (!mayHaveHost || !path.StartsWith("//", StringComparison.Ordinal)) return new(scheme, "", "", path, query);
        var authority = Cut(path[2..], '/').Before;
        var host = authority.LastIndexOf('@') + 1;
        var url = new Url(scheme, authority[..host], authority[host..], path[(2 + authority.Length)..], query);
        var isPortValid = !url.Port.AsSpan().ContainsAnyExceptInRange('0', '9');
        var isValid = IsHost(url.Host) && isPortValid && Has(url.User, $"{Unreserved}{SubDelimiters}:%@");
        return isValid ? url with { Host = Uri.UnescapeDataString(url.Host) } : null;
    }

    static bool IsHost(string host)
    {
        if (!Has(host, $"{Unreserved}{SubDelimiters}:[]<>\"%", allowsUnicode: true) || !HasValidEscapes(host)) return false;
        if (host.StartsWith('[')) return host.LastIndexOf(']') is > 0 and var end && host.AsSpan(end + 1) is [] or [':', ..];
        // A name may escape only a percent sign, and what is not ASCII.
        for (var at = host.IndexOf('%'); at >= 0; at = host.IndexOf('%', at + 1))
            if (host[at + 1] < '8' && !host.AsSpan(at).StartsWith("%25")) return false;
        return true;
    }

    static bool Has(ReadOnlySpan<char> text, string others, bool allowsUnicode = false)
    {
        foreach (var letter in text)
        {
            var isAllowed = char.IsAscii(letter) ? char.IsAsciiLetterOrDigit(letter) || others.Contains(letter) : allowsUnicode;
            if (!isAllowed) return false;
        }
        return true;
    }

    static bool HasValidEscapes(string text)
    {
        for (var at = text.IndexOf('%'); at >= 0; at = text.IndexOf('%', at + 1))
            if (!Uri.IsHexEncoding(text, at)) return false;
        return true;
    }

    static (string Before, string After) Cut(string text, char separator) =>
        text.Split(separator, 2) is [var before, var after] ? (before, after) : (text, "");

    static string Escape(string path, Meter meter)
    {
        if (Has(path, $"{Unreserved}{SubDelimiters}:@[]/%")) return path;
        var escaped = new StringBuilder();
        foreach (var one in Encoding.UTF8.GetBytes(Uri.UnescapeDataString(path)))
        {
            meter.Check(sizeof(char) * (long)escaped.Length);
            if (Has([(char)one], $"{Unreserved}$&+,/:;=@")) escaped.Append((char)one);
            else escaped.Append(CultureInfo.InvariantCulture, $"%{one:X2}");
        }
        return escaped.ToString();
    }

    static BuiltMap QueryOf(string query, Meter meter)
    {
        var lists = new Dictionary<string, List<object>>();
        foreach (var pair in Strings.Split(query, "&", -1, meter))
        {
            if (pair.Length == 0 || pair.Contains(';') || !HasValidEscapes(pair)) continue;
            var (key, value) = Cut(pair, '=');
            key = Decode(key);
            if (!lists.TryGetValue(key, out var values)) lists[key] = values = [];
            values.Add(Decode(value));
        }
        var map = new BuiltMap();
        foreach (var (key, values) in lists)
        {
            meter.Check();
            map.Add(key, new CelList(values));
        }
        return map;

        static string Decode(string text) => Uri.UnescapeDataString(text.Replace('+', ' '));
    }
}
