using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;

namespace Gossip.Kubernetes.Api.Http;

/// <summary>Values of query parameters, as Kubernetes reads them.</summary>
static class QueryValues
{
    /// <summary>
    /// Of a repeated parameter only the first value counts, unless it is a list. The query string itself stays, for proxied requests.
    /// </summary>
    public static void KeepFirst(HttpContext context)
    {
        var request = context.Request;
        if (!request.QueryString.HasValue || request.Query.All(parameter => parameter.Value.Count < 2)) return;
        var first = request.Query.ToDictionary(parameter => parameter.Key, parameter => parameter.Key.ToLowerInvariant() switch
        {
            "command" or "ports" => parameter.Value,
            "dryrun" => new StringValues([.. parameter.Value.Distinct()]), // A later All must not be dropped.
            _ => new StringValues(parameter.Value[0]),
        }, StringComparer.OrdinalIgnoreCase);
        context.Features.Set<IQueryFeature>(new QueryFeature(new QueryCollection(first)));
    }

    /// <summary>Anything but "0" and "false" is true, as soon as the parameter is there.</summary>
    public static bool? Bool(StringValues value) =>
        value.Count == 0 ? null : value[0] is not "0" && !string.Equals(value[0], "false", StringComparison.OrdinalIgnoreCase);

    public static bool IsTrue(StringValues value) => Bool(value) == true;
}
