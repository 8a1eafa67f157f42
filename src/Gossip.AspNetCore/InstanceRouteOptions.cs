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
    internal delegate Task StoreInstance(GossipInstances instances, string spelling);

    internal string Name { get; }

    /// <summary>Null if there is a <see cref="KeyFunction"/>.</summary>
    internal string? RouteKey { get; }

    internal KeyFunction? KeyFunction { get; }

    /// <summary>Makes the argument for a key, and returns what stores it.</summary>
    internal Func<string, HttpContext, Task<StoreInstance>>? Start { get; private set; }

    /// <summary>
    /// True runs this host's middleware around the forwarding. False leaves the middleware after routing to the instance's host, if that
    /// has the same application name. If it is not set, this host leaves it only to a host with the same settings, and only if it could run
    /// the instance itself.
    /// </summary>
    public bool IsGateway { get => GatewaySetting == true; set => GatewaySetting = value; }

    internal bool? GatewaySetting { get; private set; }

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
        Start = async (key, http) =>
        {
            // The function may read the body, which the endpoint needs too.
            var unbuffered = http.Request.Body;
            http.Request.EnableBuffering();
            var body = http.Request.Body;
            body.Position = 0;
            try
            {
                var value = await argument(key, http);
                return (instances, spelling) => instances.StartHereAsync(Name, key, spelling, value, http.RequestAborted);
            }
            finally
            {
                body.Position = 0;
                if (body.Length == 0) http.Request.Body = unbuffered;
            }
        };
    }
}
