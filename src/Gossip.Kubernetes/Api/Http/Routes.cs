using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Kubernetes.Api.Http;

/// <summary>The API's paths, in ASP.NET's endpoint routing. A route returns its answer, or null when it wrote a stream.</summary>
sealed class Routes(IEndpointRouteBuilder endpoints)
{
    /// <summary>What answers a request by the routes that are mapped.</summary>
    public static Func<HttpContext, Task<ApiAnswer?>> Build(Action<Routes> map)
    {
        var services = new ServiceCollection().AddLogging().AddMetrics().AddRoutingCore().AddSingleton(Listener).BuildServiceProvider();
        var pipeline = new ApplicationBuilder(services).UseRouting().UseEndpoints(endpoints => map(new Routes(endpoints))).Build();
        return async context =>
        {
            await pipeline(context);
            return context.GetEndpoint() switch
            {
                RouteEndpoint => context.Features.Get<ApiAnswer>(),
                null => Statuses.NotFoundPath(context.Request.Path),
                _ => Statuses.NotAllowed($"{context.Request.Method} is not allowed on {context.Request.Path}"),
            };
        };
    }

    static readonly DiagnosticListener Listener = new("Gossip.Kubernetes");

    /// <param name="methods">None for all.</param>
    public void Map(string pattern, Func<HttpContext, Task<ApiAnswer?>> answer, params string[] methods)
    {
        var segments = pattern.Split('/');
        RequestDelegate handle = async context => context.Features.Set(
            IsSpelledAs(context.Request.Path.Value, segments) ? await answer(context) : Statuses.NotFoundPath(context.Request.Path));
        endpoints.MapMethods(pattern, methods, handle);
    }

    public void Get(string pattern, Func<HttpContext, Task<ApiAnswer?>> answer) => Map(pattern, answer, "GET", "HEAD");

    /// <summary>
    /// Routing ignores case, and roles do not. To them <c>/API/v1/secrets</c> names no objects, so it must not lead to any.
    /// </summary>
    static bool IsSpelledAs(ReadOnlySpan<char> path, string[] segments)
    {
        var at = 0;
        foreach (var part in path.Split('/'))
            if (at < segments.Length && segments[at++] is not ['{', ..] and var literal && !path[part].SequenceEqual(literal)) return false;
        return true;
    }
}

static class RouteValues
{
    /// <summary>What the path has for a parameter of its route; empty when it has none.</summary>
    public static string Routed(this HttpContext context, string parameter) => context.GetRouteValue(parameter) as string ?? "";
}
