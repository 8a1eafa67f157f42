using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using Gossip.Core.Primitives;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore;

/// <summary>
/// Tells a gateway from another host of the same app. A gateway must run its own middleware, because the instance's host may check
/// nothing. One program can have both roles, so its middleware and its routed endpoints' policies count besides its name.
/// </summary>
static class AppIdentity
{
    public static string Of(IServiceProvider services, RequestDelegate pipeline)
    {
        var options = services.GetService<IOptions<AuthorizationOptions>>()?.Value ?? new AuthorizationOptions();
        var rules =
            from endpoint in (services.GetService<EndpointDataSource>()?.Endpoints ?? []).OfType<RouteEndpoint>()
            where RoutedEndpoint.IsRouted(endpoint)
            from item in endpoint.Metadata
            let rule = RuleOf(item, options)
            where rule is not null
            select $"{endpoint.RoutePattern.RawText} {rule}";
        string[] parts = [.. MiddlewareOf(pipeline), Describe(options.FallbackPolicy), .. rules.Order(StringComparer.Ordinal)];
        return $"{services.GetService<IHostEnvironment>()?.ApplicationName} {StableHash.Of(string.Join('\n', parts)):x}";
    }

    public static ReadOnlySpan<char> NameIn(string identity) => identity.AsSpan(0, identity.LastIndexOf(' '));

    static string? RuleOf(object metadata, AuthorizationOptions options) => metadata switch
    {
        IAuthorizeData rule => $"{rule.Policy} {rule.Roles} {rule.AuthenticationSchemes} "
            + Describe(rule.Policy is { Length: > 0 } name ? options.GetPolicy(name) : options.DefaultPolicy),
        AuthorizationPolicy policy => Describe(policy),
        IAllowAnonymous => "anonymous",
        _ => null,
    };

    /// <summary>ASP.NET's requirements print their roles and claims.</summary>
    static string Describe(AuthorizationPolicy? policy) =>
        policy is null ? "" : string.Join(' ', [.. policy.AuthenticationSchemes, .. policy.Requirements.Select(one => one.ToString())]);

    /// <summary>ASP.NET keeps no list of them, but each has the next in a field.</summary>
    static IEnumerable<string> MiddlewareOf(RequestDelegate pipeline)
    {
        HashSet<object> seen = new(ReferenceEqualityComparer.Instance);
        for (Queue<object?> pending = new([pipeline.Target]); pending.TryDequeue(out var middleware);)
        {
            if (middleware is null || !seen.Add(middleware)) continue;
            // A closure's name may change with each build.
            var isClosure = middleware.GetType().IsDefined(typeof(CompilerGeneratedAttribute));
            yield return isClosure ? "inline" : middleware.GetType().Name;
            foreach (var field in FieldsOf(middleware.GetType()))
            {
                if (field.FieldType == typeof(RequestDelegate)) pending.Enqueue((field.GetValue(middleware) as Delegate)?.Target);
                // UseMiddleware so wraps a class whose method takes services.
                else if (isClosure && field.FieldType == typeof(object)) pending.Enqueue(field.GetValue(middleware));
            }
        }
    }

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Hosts of one build lack the same fields.")]
    static FieldInfo[] FieldsOf(Type? type) => type is null ? [] :
    [
        .. type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly)
            .OrderBy(field => field.Name, StringComparer.Ordinal),
        .. FieldsOf(type.BaseType),
    ];
}
