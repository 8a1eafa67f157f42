using System.Text.RegularExpressions;

namespace Gossip.Kubernetes.Ingresses;

/// <summary>A change of one header.</summary>
/// <param name="Value">Empty to remove it.</param>
/// <param name="IsAdded">It joins the header's other values, and does not replace them.</param>
sealed record HeaderChange(bool IsOfRequest, string Name, NginxText Value, bool IsAdded = false);

/// <summary>Reads an nginx snippet that only sets headers, as most do.</summary>
static partial class HeaderSnippet
{
    const string Directives = "proxy_set_header, proxy_hide_header, add_header, more_set_headers and more_clear_headers";

    /// <summary>Any other directive might restrict access, so it closes the Ingress.</summary>
    public static HeaderChange[] Read(AnnotationReader read, string name) =>
        read.Read(name, $"made only of {Directives}, since Gossip is not nginx", TryParse, restricts: true) ?? [];

    static HeaderChange[]? TryParse(string snippet)
    {
        List<HeaderChange?> changes = [];
        List<string> words = [];
        foreach (Match token in Token().Matches(snippet))
        {
            if (token.Groups["other"].Success) return null;
            if (token.Groups["word"].Success) words.Add(token.Groups["word"].Value);
            if (token.Value != ";") continue;
            changes.AddRange(ChangesOf([.. words]));
            words.Clear();
        }
        return words.Count > 0 || changes.Contains(null) ? null : [.. changes.OfType<HeaderChange>()];
    }

    /// <summary>Null stands for a change that Gossip cannot make.</summary>
    static IEnumerable<HeaderChange?> ChangesOf(string[] words) => words switch
    {
        // The usual recipe for WebSockets, which work without it.
        ["proxy_set_header", var name, _] when name.ToUpperInvariant() is "UPGRADE" or "CONNECTION" => [],
        ["proxy_set_header", var name, var value] => [Change(isOfRequest: true, name, value)],
        ["add_header", var name, var value, .. var rest] when rest is [] or ["always"] => [Change(false, name, value, isAdded: true)],
        ["proxy_hide_header" or "more_clear_headers", .. var names] => names.Select(name => Change(false, name.TrimEnd(':'), "")),
        ["more_set_headers", .. var lines] =>
            lines.Select(line => line.Split(':', 2) is [var name, var value] ? Change(false, name.Trim(), value.Trim()) : null),
        _ => [null],
    };

    /// <summary>No header that frames a message can be changed.</summary>
    static HeaderChange? Change(bool isOfRequest, string name, string value, bool isAdded = false) =>
        name is [not '-', ..] && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_')
        && name.ToUpperInvariant() is not ("CONTENT-LENGTH" or "TRANSFER-ENCODING" or "CONNECTION") && NginxText.TryParse(value) is { } text
            ? new HeaderChange(isOfRequest, name, text, isAdded)
            : null;

    [GeneratedRegex("""#[^\n]*|;|"(?<word>[^"\\]*)"|'(?<word>[^'\\]*)'|(?<word>[^\s;"'{}\\]+)|(?<other>\S)""")]
    private static partial Regex Token();
}
