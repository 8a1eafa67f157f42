using System.Diagnostics.CodeAnalysis;
using Gossip.AspNetCore;
using Gossip.Node.Instances;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Gossip;

/// <summary>Runs endpoints on the host of an instance.</summary>
public static class InstanceEndpoints
{
    /// <summary>
    /// Runs an endpoint, or those of a group, on the host of the request's instance. That host runs the middleware after routing, such as
    /// authorization, and then wakes the instance. An unknown key gets 404, and an instance that is not ready within 60 s 503.
    /// </summary>
    /// <param name="name">As in <c>AddInstances</c>. This host need not declare it.</param>
    /// <param name="routeKey">The route parameter that has the key. If the route has none of this name, the query parameter.</param>
    public static TBuilder RouteToInstance<TBuilder>(
        this TBuilder endpoints, string name, string routeKey, Action<InstanceRouteOptions>? configure = null)
        where TBuilder : IEndpointConventionBuilder => Route(endpoints, new InstanceRouteOptions(name, routeKey), configure);

    /// <summary>Runs an endpoint, or those of a group, on the host of the instance whose key a function returns.</summary>
    /// <param name="name">As in <c>AddInstances</c>. This host need not declare it.</param>
    /// <param name="key">
    /// Called several times for a request, so it must have no side effects. Null gives 400. If it reads more than the URL, the headers and
    /// the connection, such as a claim, the receiving host must run all middleware first: see <see cref="IsSecondPass"/>.
    /// </param>
    [SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in a required parameter.")]
    public static TBuilder RouteToInstance<TBuilder>(
        this TBuilder endpoints, string name, Func<HttpContext, string?> key, Action<InstanceRouteOptions>? configure = null)
        where TBuilder : IEndpointConventionBuilder => Route(endpoints, new InstanceRouteOptions(name, key), configure);

    /// <summary>
    /// Whether the calling middleware or filter has already run for this request, on a host that then forwarded it. One whose effect must
    /// not repeat, such as using up a one-time key, checks this before it calls the next. A client cannot make it true.
    /// </summary>
    public static bool IsSecondPass(this HttpContext http) => http.Features.Get<ArrivedRequest>()?.Passes.IsSecondPass() ?? false;

    /// <summary>The run that serves this request. A unit test can put its own into <see cref="HttpContext.Features"/>.</summary>
    /// <exception cref="InvalidOperationException">The endpoint is not routed to an instance.</exception>
    public static InstanceContext GetInstance(this HttpContext http)
    {
        if (http.Features.Get<InstanceContext>() is { } instance) return instance;
        http.Features.Get<PendingStart>()?.StartNow();
        http.Items.TryGetValue(typeof(InstanceRun), out var copied);
        return http.Features.Get<InstanceContext>() ?? (copied as InstanceRun)?.Context
            ?? throw new InvalidOperationException("This request has no instance. Call RouteToInstance on its endpoint.");
    }

    /// <summary>What the run that serves this request has passed to <see cref="InstanceContext.Attach"/>.</summary>
    /// <exception cref="InvalidOperationException">There is no such run, or it has attached nothing of this type.</exception>
    public static T GetInstance<T>(this HttpContext http) where T : class
    {
        var instance = http.GetInstance();
        return instance.Attached as T ?? throw new InvalidOperationException(
            $"The run of {instance.Name} has attached {instance.Attached?.GetType().Name ?? "nothing"}. Call Attach with a "
            + $"{typeof(T).Name} before its first await, or set WaitForReady and call it before SetReady.");
    }

    static TBuilder Route<TBuilder>(TBuilder endpoints, InstanceRouteOptions route, Action<InstanceRouteOptions>? configure)
        where TBuilder : IEndpointConventionBuilder
    {
        configure?.Invoke(route);
        endpoints.Add(endpoint =>
        {
            endpoint.Metadata.Add(route);
            StartEndpointFilter.AddTo(endpoint, route);
        });
        endpoints.Finally(RoutedEndpoint.Apply);
        return endpoints;
    }
}
