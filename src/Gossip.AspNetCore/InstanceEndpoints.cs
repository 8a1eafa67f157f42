using System.ComponentModel;
using Gossip.AspNetCore;
using Gossip.Node.Instances;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip;

/// <summary>Runs endpoints on the host of an instance.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class InstanceEndpoints
{
    /// <summary>
    /// Runs an endpoint, or those of a group, on the host of the request's instance. After its middleware, such as authorization, any
    /// host wakes the instance and forwards the request. An unknown key gets 404, and an instance that is not ready within 60 s 503.
    /// </summary>
    /// <param name="name">As in <c>AddInstances</c>. This host need not declare it.</param>
    /// <param name="routeKey">The route parameter that has the key. If the route has none of this name, the query parameter.</param>
    public static TBuilder RouteToInstance<TBuilder>(
        this TBuilder endpoints, string name, string routeKey, Action<InstanceRouteOptions>? configure = null)
        where TBuilder : IEndpointConventionBuilder
    {
        ArgumentException.ThrowIfNullOrEmpty(routeKey);
        var route = new InstanceRouteOptions(GossipInstances.Checked(name), routeKey);
        configure?.Invoke(route);
        endpoints.Add(endpoint => endpoint.Metadata.Add(route));
        endpoints.Finally(endpoint =>
        {
            // An endpoint's own route replaces that of its group.
            if (endpoint.Metadata.OfType<InstanceRouteOptions>().Last() != route || endpoint.RequestDelegate is not { } handler) return;
            var isInPath = (endpoint as RouteEndpointBuilder)?.RoutePattern.GetParameter(routeKey) is not null;
            var error = MvcAuthorization.ErrorOf(endpoint.Metadata);
            InstanceDispatcher? dispatcher = null;
            endpoint.RequestDelegate = http =>
            {
                // Not while endpoints are built, which would fail all others too.
                if (error is not null) throw new InvalidOperationException(error);
                dispatcher ??= http.RequestServices.GetService<InstanceDispatcher>()
                    ?? throw new InvalidOperationException("RouteToInstance needs a node: call AddGossip on the app's services.");
                var key = isInPath ? http.GetRouteValue(routeKey)?.ToString() : http.Request.Query[routeKey] is [var only] ? only : null;
                return dispatcher.DispatchAsync(http, route, key, handler);
            };
        });
        return endpoints;
    }

    /// <summary>The run that serves this request. A unit test can put its own into <see cref="HttpContext.Features"/>.</summary>
    /// <exception cref="InvalidOperationException">The endpoint is not routed to an instance.</exception>
    public static InstanceContext GetInstance(this HttpContext http) => http.Features.Get<InstanceContext>()
        ?? throw new InvalidOperationException("This request has no instance. Call RouteToInstance on its endpoint.");

    /// <summary>What the run that serves this request has passed to <see cref="InstanceContext.Attach"/>.</summary>
    /// <exception cref="InvalidOperationException">There is no such run, or it has attached nothing of this type.</exception>
    public static T GetInstance<T>(this HttpContext http) where T : class
    {
        var instance = http.GetInstance();
        return instance.Attached as T ?? throw new InvalidOperationException(
            $"The run of {instance.Name} has attached {instance.Attached?.GetType().Name ?? "nothing"}. Call Attach with a "
            + $"{typeof(T).Name} before its first await, or set WaitForReady and call it before SetReady.");
    }
}
