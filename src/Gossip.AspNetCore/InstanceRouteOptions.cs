using Gossip.AspNetCore;
using Gossip.Node.Instances;
using Microsoft.AspNetCore.Http;

namespace Gossip;

/// <summary>Options of <c>RouteToInstance</c>.</summary>
public sealed class InstanceRouteOptions
{
    internal InstanceRouteOptions(string name, string routeKey)
    {
        ArgumentException.ThrowIfNullOrEmpty(routeKey);
        Name = GossipInstances.Checked(name);
        RouteKey = routeKey;
    }

    internal InstanceRouteOptions(string name, Func<HttpContext, string?> key)
    {
        ArgumentNullException.ThrowIfNull(key);
        Name = GossipInstances.Checked(name);
        KeyFunction = new KeyFunction(key);
    }

    /// <param name="spelling">The key as the client wrote it.</param>
    internal delegate Task StartInstance(GossipInstances instances, string key, string spelling, HttpContext http);

    internal string Name { get; }

    /// <summary>Null if there is a <see cref="KeyFunction"/>.</summary>
    internal string? RouteKey { get; }

    internal KeyFunction? KeyFunction { get; }
    internal StartInstance? Start { get; private set; }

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
        Start = async (instances, key, spelling, http) =>
        {
            // The function may read the body, which the endpoint needs too.
            var unbuffered = http.Request.Body;
            http.Request.EnableBuffering();
            var body = http.Request.Body;
            body.Position = 0;
            var value = await argument(key, http);
            body.Position = 0;
            if (body.Length == 0) http.Request.Body = unbuffered;
            await instances.StartHereAsync(Name, key, spelling, value, http.RequestAborted);
        };
    }
}
