using System.Text.RegularExpressions;

namespace Gossip.Kubernetes.Ingresses;

/// <summary>An annotation's value with nginx variables in it, such as <c>https://$host/login?rd=$escaped_request_uri</c>.</summary>
sealed partial record NginxText
{
    public const string Supported = "$host, $scheme, $request_uri, $uri, $args, $remote_addr, $http_NAME, $cookie_NAME and the like";

    static readonly string[] Names =
    [
        "host", "best_http_host", "server_name", "server_port", "scheme", "pass_access_scheme", "request_uri", "escaped_request_uri", "uri",
        "args", "query_string", "is_args", "request_method", "remote_addr", "binary_remote_addr",
    ];

    NginxText(string text) => Text = text;

    public string Text { get; }

    /// <summary>Null if it has an unknown variable, or a character that no header can hold.</summary>
    public static NginxText? TryParse(string text) =>
        text.All(letter => letter is >= ' ' and <= '~') && Variable().Matches(text).All(match => IsKnown(match.Groups["name"].Value))
            ? new NginxText(text)
            : null;

    /// <param name="valueOf">Gets a variable's name, or the digit of a capture. Its result is not expanded again.</param>
    public string Expand(Func<string, string> valueOf) => Variable().Replace(Text, match => valueOf(match.Groups["name"].Value));

    static bool IsKnown(string name) =>
        name is [>= '1' and <= '9'] || Names.Contains(name) || name.Split('_', 2) is ["http" or "cookie" or "arg", { Length: > 0 }];

    [GeneratedRegex(@"\$(?:(?<name>[0-9])|\{(?<name>\w+)\}|(?<name>\w+))")]
    private static partial Regex Variable();
}
