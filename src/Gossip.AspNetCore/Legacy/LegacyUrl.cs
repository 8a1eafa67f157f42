using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Gossip.AspNetCore;

/// <summary>The URL of a request that is forwarded over plain HTTP.</summary>
static partial class LegacyUrl
{
    /// <summary>Release 0.5.0 finds an instance only by its stored spelling. Called while the request has the path that matched.</summary>
    public static OriginalRequest WithStoredKey(LocalRequest local)
    {
        var http = local.Arrived.Http;
        var original = local.Arrived.Original;
        if (local.Key.Text == local.Location.Key || http.GetEndpoint() is not RouteEndpoint { RoutePattern: var pattern }) return original;
        if (local.Route.RouteKey is not { } name || pattern.GetParameter(name) is not { } parameter) return original;

        // From the end, because a path base may have been taken off the start.
        var before = pattern.PathSegments.TakeWhile(segment => !segment.Parts.Contains(parameter)).Count();
        var fromEnd = http.Request.Path.Value.AsSpan().Count('/') - before;
        var segments = original.Path.Split('/');
        if (fromEnd < 1 || fromEnd > segments.Length) return original;
        segments[^fromEnd] = segments[^fromEnd].Replace(local.Key.Text, local.Location.Key, StringComparison.Ordinal);
        return original with { Path = string.Join('/', segments), RawTarget = "" };
    }

    /// <summary>The path and query, escaped so that the next server decodes them as this one did.</summary>
    public static string TargetOf(OriginalRequest request) => request.RawTarget is ['/', ..] raw
        ? raw.Replace("\\", "%5C", StringComparison.Ordinal).Replace("#", "%23", StringComparison.Ordinal)
        : new PathString(LiteralPercent().Replace(request.PathBase + request.Path, "%25")).Add(new QueryString(request.Query));

    [GeneratedRegex("%(?!2[Ff])")]
    private static partial Regex LiteralPercent();
}
