using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Policy;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Dashboard.Hosting;

/// <summary>Checks the credentials of a request that stays open against its endpoint's policy, as often as needed.</summary>
sealed class AppLogin(HttpContext context, IServiceProvider services)
{
    readonly Endpoint endpoint = context.GetEndpoint()!;
    readonly ITlsConnectionFeature? tls = context.Features.Get<ITlsConnectionFeature>();
    readonly RouteValueDictionary routeValues = new(context.Request.RouteValues);

    readonly HttpConnectionFeature connection = new()
    {
        ConnectionId = context.Connection.Id,
        RemoteIpAddress = context.Connection.RemoteIpAddress,
        RemotePort = context.Connection.RemotePort,
        LocalIpAddress = context.Connection.LocalIpAddress,
        LocalPort = context.Connection.LocalPort,
    };

    readonly HttpRequestFeature request = new()
    {
        Method = context.Request.Method,
        Scheme = context.Request.Scheme,
        PathBase = context.Request.PathBase.Value ?? "",
        Path = context.Request.Path.Value ?? "",
        QueryString = context.Request.QueryString.Value ?? "",
        Headers = new HeaderDictionary(context.Request.Headers.ToDictionary(StringComparer.OrdinalIgnoreCase)),
    };

    /// <summary>Authentication handlers remember their result for a request, so each check is a request of its own.</summary>
    public async Task<bool> IsValidAsync()
    {
        await using var scope = services.CreateAsyncScope();
        var scoped = scope.ServiceProvider;
        var check = new DefaultHttpContext { RequestServices = scoped };
        check.Features.Set<IHttpRequestFeature>(request);
        check.Features.Set<IHttpConnectionFeature>(connection);
        check.Features.Set(tls);
        check.Request.RouteValues = routeValues;
        check.SetEndpoint(endpoint);

        var policies = scoped.GetRequiredService<IAuthorizationPolicyProvider>();
        var policy = await AuthorizationPolicy.CombineAsync(
            policies, endpoint.Metadata.GetOrderedMetadata<IAuthorizeData>(), endpoint.Metadata.GetOrderedMetadata<AuthorizationPolicy>());
        if (policy is null) return false;
        if (policy.AuthenticationSchemes.Count == 0 && (await check.AuthenticateAsync()).Principal is { } user) check.User = user;
        var evaluator = scoped.GetRequiredService<IPolicyEvaluator>();
        var login = await evaluator.AuthenticateAsync(policy, check);
        return (await evaluator.AuthorizeAsync(policy, login, check, check)).Succeeded;
    }
}
