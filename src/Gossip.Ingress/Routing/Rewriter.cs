namespace Gossip.Ingress.Routing;

/// <summary>Applies <c>rewrite-target</c>. As in nginx, the target replaces the whole path, and <c>$1</c> is the first capture.</summary>
static class Rewriter
{
    /// <returns>The path and query that the pod gets, or a URL to redirect to. Null if a capture would climb out of the target.</returns>
    public static string? TargetOf(Call call, Site site)
    {
        if (site.Options.Rewrite is not { } rewrite || rewrite.Text == site.Path) return WithoutPrefix(call, site);
        var normal = site.Pattern?.Match(call.Path).Groups;
        // Where the path as it was sent has the same captures, they keep their encoding, and %2F stays %2F.
        var raw = site.Pattern?.Match(call.RawPath).Groups;
        string Capture(int number) => normal is null ? ""
            : Uri.UnescapeDataString(raw![number].Value) == normal[number].Value ? raw[number].Value
            : RequestPath.Escape(normal[number].Value);

        var target = rewrite.Expand(name => name is [var digit] && char.IsAsciiDigit(digit) ? Capture(digit - '0') : call.Variable(name));
        var (path, query) = target.Split('?', 2) is [var before, var after] ? (before, after) : (target, null);
        if (!IsUrl(rewrite.Text))
        {
            if (!path.StartsWith('/')) path = $"/{path}";
            if (RequestPath.Climbs(path)) return null;
            path = path.Replace(" ", "%20", StringComparison.Ordinal);
        }
        // A question mark at the target's end drops the request's query.
        var parts = new[] { query?.TrimEnd('?'), rewrite.Text.EndsWith('?') ? "" : call.Query.TrimStart('?') };
        var joined = string.Join('&', parts.Where(part => !string.IsNullOrEmpty(part))).Replace(" ", "%20", StringComparison.Ordinal);
        return joined.Length > 0 ? $"{path}?{joined}" : path;
    }

    /// <summary>The prefix that the pod does not get; null for none. Case is ignored, as it is by a pattern that routes.</summary>
    public static string? StrippedPrefixOf(Call call, Site site) =>
        Array.Find(site.Options.StrippedPrefixes, prefix => call.Path.StartsWith(prefix, StringComparison.OrdinalIgnoreCase));

    static string? WithoutPrefix(Call call, Site site)
    {
        if (StrippedPrefixOf(call, site) is not { } prefix) return call.RawPath + call.Query;
        // Where the path as it was sent has the prefix too, the rest keeps its encoding.
        var rest = call.RawPath.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)
            ? call.RawPath[prefix.Length..]
            : RequestPath.Escape(call.Path[prefix.Length..]);
        var path = rest.StartsWith('/') ? rest : $"/{rest}";
        return RequestPath.Climbs(path) ? null : path + call.Query;
    }

    static bool IsUrl(string target) => target.Split("://") is ["http" or "https" or "$scheme", _, ..];
}
