using Gossip.Core.Primitives;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore;

/// <summary>
/// Tells a gateway from another host of the same app. A gateway must run its own middleware, because the instance's host may authorize
/// nothing. One program can have both roles, so the authorization of its routed endpoints counts besides its name.
/// </summary>
static class AppIdentity
{
    public static string Of(IServiceProvider services)
    {
        var rules =
            from endpoint in (services.GetService<EndpointDataSource>()?.Endpoints ?? []).OfType<RouteEndpoint>()
            where RoutedEndpoint.IsRouted(endpoint)
            from rule in endpoint.Metadata.GetOrderedMetadata<IAuthorizeData>()
            select $"{endpoint.RoutePattern.RawText} {rule.Policy} {rule.Roles} {rule.AuthenticationSchemes}";
        var hasFallback = services.GetService<IOptions<AuthorizationOptions>>()?.Value.FallbackPolicy is not null;
        var name = services.GetService<IHostEnvironment>()?.ApplicationName;
        return $"{name} {hasFallback} {StableHash.Of(string.Join('\n', rules.Order(StringComparer.Ordinal))):x}";
    }
}
