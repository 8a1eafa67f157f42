using Gossip.Node.Instances;
using Microsoft.AspNetCore.Http;

namespace Gossip;

/// <summary>Options of <see cref="InstanceEndpoints.RouteToInstance"/>.</summary>
public sealed class InstanceRouteOptions
{
    internal InstanceRouteOptions(string name, string routeKey)
    {
        Name = name;
        RouteKey = routeKey;
    }

    internal string Name { get; }
    internal string RouteKey { get; }
    internal Func<GossipInstances, string, HttpContext, Task>? Start { get; private set; }

    /// <summary>Starts an unknown key on its first request. An instance that exists keeps its argument.</summary>
    /// <param name="argument">Given the key and the request. Concurrent first requests may each call it, and one result is stored.</param>
    public void StartWith<T>(Func<string, HttpContext, T> argument)
    {
        ArgumentNullException.ThrowIfNull(argument);
        StartWith<T>((key, http) => Task.FromResult(argument(key, http)));
    }

    /// <inheritdoc cref="StartWith{T}(Func{string, HttpContext, T})"/>
    public void StartWith<T>(Func<string, HttpContext, Task<T>> argument)
    {
        ArgumentNullException.ThrowIfNull(argument);
        Start = async (instances, key, http) =>
        {
            // The function may read the body, which the endpoint needs too.
            http.Request.EnableBuffering();
            http.Request.Body.Position = 0;
            var value = await argument(key, http);
            http.Request.Body.Position = 0;
            await instances.StartHereAsync(Name, key, key, value, http.RequestAborted);
        };
    }
}
