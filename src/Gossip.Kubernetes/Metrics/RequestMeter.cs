using System.Collections.Frozen;
using System.Diagnostics;
using System.Globalization;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Security.Access;
using Gossip.Node;
using Gossip.Node.Metrics;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Metrics;

/// <summary>Counts the API's requests in the node's meter. No label is a client's own text, so clients cannot add series at will.</summary>
/// <param name="pods">Leads to the node; null for an API without one.</param>
sealed class RequestMeter(Func<PodAccess?>? pods)
{
    static readonly FrozenSet<string>.AlternateLookup<ReadOnlySpan<char>> Resources =
        ServedKinds.All.Select(kind => kind.Plural).ToFrozenSet(StringComparer.Ordinal).GetAlternateLookup<ReadOnlySpan<char>>();

    NodeMeter? meter;

    public async Task MeasureAsync(HttpContext context, RequestDelegate serve)
    {
        var began = Stopwatch.GetTimestamp();
        await serve(context);
        if ((meter ??= FindMeter()) is { } found) Count(found, context, Stopwatch.GetElapsedTime(began));
    }

    NodeMeter? FindMeter()
    {
        try
        {
            return pods?.Invoke()?.Meter;
        }
        catch (InvalidOperationException)
        {
            return null; // the API listens before the node has started
        }
    }

    static void Count(NodeMeter meter, HttpContext context, TimeSpan took)
    {
        var asked = AccessRequest.Of(context.Request);
        var code = context.Response.StatusCode;
        var verb = asked switch
        {
            { Subresource: "exec" or "attach" or "portforward" or "proxy" or "log" } => "CONNECT",
            { Verb: "list" } => "LIST",
            { Verb: "watch" } => "WATCH",
            _ => context.Request.Method is "GET" or "HEAD" or "POST" or "PUT" or "PATCH" or "DELETE" ? context.Request.Method : "other",
        };
        var isForObjects = asked.Path.IsEmpty && context.Request.Path.Value?.StartsWith("/api", StringComparison.Ordinal) == true;
        var resource = !isForObjects || code == StatusCodes.Status401Unauthorized ? ""
            : Resources.TryGetValue(asked.Resource, out var known) ? known
            : "other";
        meter.Served(
            verb, resource, code.ToString(CultureInfo.InvariantCulture), isForObjects && verb is not ("WATCH" or "CONNECT") ? took : null);
    }
}
