using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Api.Http;

/// <summary>The deprecated form of a watch, <c>/api/v1/watch/pods</c>, which Ruby's client and so Fluentd still use.</summary>
static class WatchPaths
{
    /// <summary>Makes it the usual form, before the request is authorized.</summary>
    public static void Rewrite(HttpRequest request)
    {
        if (request.Method != "GET" || request.Path.Value is not { } path || !path.Contains("/watch/", StringComparison.Ordinal)) return;
        var parts = path.Split('/');
        var at = parts switch { ["", "api", _, "watch", ..] => 3, ["", "apis", _, _, "watch", ..] => 4, _ => 0 };
        if (at == 0) return;
        request.Path = new PathString(string.Join('/', [.. parts[..at], .. parts[(at + 1)..]]));
        request.QueryString = QueryString.Create("watch", "true").Add(request.QueryString);
    }
}
