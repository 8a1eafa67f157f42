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
        table.Add("url(string) kubernetes.URL", a => ToUrl(Charged(a)));
        table.Add("isURL(string) bool", a => IsValid(Charged(a)));
        table.Add("kubernetes.URL getScheme() string", a => a.Get<Url>(0).Scheme);
        table.Add("kubernetes.URL getHost() string", a => a.Get<Url>(0).Host);
        table.Add("kubernetes.URL getHostname() string", a => a.Get<Url>(0).Hostname);
        table.Add("kubernetes.URL getPort() string", a => a.Get<Url>(0).Port);
        table.Add("kubernetes.URL getEscapedPath() string", a => Escape(a.Get<Url>(0).Path));
        table.Add("kubernetes.URL getQuery() map:string:list:string", a => QueryOf(a.Get<Url>(0).Query, a.Budget));
    }

    public static bool IsValid(string text) => Parse(text) is not null;

    static string Charged(Arguments a)
    {
        a.Budget.Visit(a.Text(0).Length);
        return a.Text(0);
    }

    static object ToUrl(string text)
    {
        var (located, fragment) = Cut(text, '#');
        if (IsValid(text) && HasValidEscapes(fragment) && Parse(located) is { } url) return url with { Fragment = fragment };
        var why = text.Any(IsControl) ? "net/url: invalid control character in URL"
            : text.Length == 0 ? "empty url"
            : "invalid URI for request";
        return new CelError($"URL parse error during conversion from string: parse {Strings.Quote(text)}: {why}");
    }

    static bool IsControl(char letter) => letter is < ' ' or '\x7f';

    /// <summary>An absolute URL or an absolute path; null for anything else. As in a request line, a # is an ordinary character.</summary>
    static Url? Parse(string text)
    {
        if (text.Any(IsControl)) return null;
        var colon = text.IndexOf(':');
        var hasScheme = colon > 0 && char.IsAsciiLetter(text[0]) && Has(text[..colon], "+-.");
        if (!hasScheme && !text.StartsWith('/')) return null;
        var scheme = hasScheme ? text[..colon].ToLowerInvariant() : "";
        var (path, query) = Cut(hasScheme ? text[(colon + 1)..] : text, '?');
        if (!path.StartsWith('/')) return new(scheme, path, "", "", query); // such as mailto:
        if (!HasValidEscapes(path)) return null;
        if (!hasScheme || !path.StartsWith("//", StringComparison.Ordinal)) return new(scheme, "", "", path, query);
        var authority = Cut(path[2..], '/').Before;
        var host = authority.LastIndexOf('@') + 1;
        var url = new Url(scheme, authority[..host], authority[host..], path[(2 + authority.Length)..], query);
        var isHostValid = Has(string.Concat(url.Host.Where(char.IsAscii)), $"{Unreserved}{SubDelimiters}:[]<>\"%")
            && (!url.Host.StartsWith('[') || url.Host.Contains(']'));
        return isHostValid && url.Port.All(char.IsAsciiDigit) && Has(url.User, $"{Unreserved}{SubDelimiters}:%@") ? url : null;
    }

    static bool Has(string text, string others) => text.All(c => char.IsAsciiLetterOrDigit(c) || others.Contains(c));

    static bool HasValidEscapes(string text) =>
        text.Split('%').Skip(1).All(rest => rest.Length >= 2 && char.IsAsciiHexDigit(rest[0]) && char.IsAsciiHexDigit(rest[1]));

    static (string Before, string After) Cut(string text, char separator) =>
        text.Split(separator, 2) is [var before, var after] ? (before, after) : (text, "");

    static string Escape(string path) => Has(path, $"{Unreserved}{SubDelimiters}:@[]/%")
        ? path
        : string.Concat(Encoding.UTF8.GetBytes(Uri.UnescapeDataString(path))
            .Select(one => Has($"{(char)one}", $"{Unreserved}$&+,/:;=@") ? $"{(char)one}" : $"%{one:X2}"));

    static BuiltMap QueryOf(string query, CostBudget budget)
    {
        budget.Visit(query.Length);
        var map = new BuiltMap();
        var pairs = query.Split('&').Where(pair => pair.Length > 0 && !pair.Contains(';') && HasValidEscapes(pair))
            .Select(pair => Cut(pair, '='));
        foreach (var values in pairs.GroupBy(pair => Decode(pair.Before), pair => Decode(pair.After)))
            map.Add(values.Key, new CelList([.. values]));
        return map;

        static string Decode(string text) => Uri.UnescapeDataString(text.Replace('+', ' '));
    }
}
