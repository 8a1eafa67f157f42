using Microsoft.AspNetCore.Http;

namespace Gossip;

/// <summary>
/// Runs a controller, an action, a page model, a hub or a gRPC service on the host of the request's instance, as <c>RouteToInstance</c>
/// does for an endpoint. An action's attribute replaces its controller's, and either replaces a call of that method.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public class RouteToInstanceAttribute : Attribute
{
    readonly InstanceRouteOptions route;
    readonly Lock gate = new();
    bool isConfigured;

    /// <summary>Takes the key from the URL.</summary>
    /// <param name="name">As in <c>AddInstances</c>.</param>
    /// <param name="routeKey">The route parameter that has the key. If the route has none of this name, the query parameter.</param>
    public RouteToInstanceAttribute(string name, string routeKey) => route = new InstanceRouteOptions(name, routeKey);

    /// <summary>For a derived attribute that takes the key from a function, such as of a claim.</summary>
    protected RouteToInstanceAttribute(string name, Func<HttpContext, string?> key) => route = new InstanceRouteOptions(name, key);

    /// <summary>Starts an unknown key on its first request, with this argument. To compute one, override <see cref="Configure"/>.</summary>
    public object? StartWith { get; set; }

    internal InstanceRouteOptions Route
    {
        get
        {
            lock (gate)
            {
                if (isConfigured) return route;
                if (StartWith is { } argument) route.StartWith((_, _) => argument);
                Configure(route);
                isConfigured = true;
                return route;
            }
        }
    }

    /// <summary>Called once, before the first request.</summary>
    protected virtual void Configure(InstanceRouteOptions route) { }
}
