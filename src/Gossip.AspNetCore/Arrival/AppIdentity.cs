using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Gossip.Core.Primitives;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.HttpsPolicy;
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
    /// <summary>Ends the identity of a host whose <c>UseHttpsRedirection</c> has no port, and so lets all requests pass.</summary>
    const char LacksHttpsPortMark = '!';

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
        var identity = $"{services.GetService<IHostEnvironment>()?.ApplicationName} {StableHash.Of(string.Join('\n', parts)):x}";
        var lacksHttpsPort = parts.Contains(nameof(HttpsRedirectionMiddleware)) && HttpsRedirect.FindPort(services) is null;
        return lacksHttpsPort ? identity + LacksHttpsPortMark : identity;
    }

    public static bool AreSame(string one, string other) =>
        one.AsSpan().TrimEnd(LacksHttpsPortMark).SequenceEqual(other.AsSpan().TrimEnd(LacksHttpsPortMark));

    public static bool LacksHttpsPort(string identity) => identity.EndsWith(LacksHttpsPortMark);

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
        for (Queue<object?> pending = new([pipeline]); pending.TryDequeue(out var part);)
        {
            if (part is null || !seen.Add(part)) continue;
            yield return part switch
            {
                Delegate code => NameOf(code),
                Type type => type.Name,
                _ => part.GetType().Name,
            };
            if (part is RequestDelegate next) pending.Enqueue(next.Target);
            if (part is Delegate or Type) continue;

            // Use and UseMiddleware keep the app's function, object or type in closures of their own.
            var isWrapper = part.GetType().IsNested && part.GetType().Assembly == typeof(RequestDelegate).Assembly;
            foreach (var field in FieldsOf(part.GetType()))
                if (isWrapper || field.FieldType == typeof(RequestDelegate)) pending.Enqueue(field.GetValue(part));
        }
    }

    /// <summary>A method that is compiled at run time has no type, and a number that differs between hosts.</summary>
    static string NameOf(Delegate code) =>
        DiagnosticMethodInfo.Create(code) is { DeclaringTypeName: { } type, Name: var name } ? $"{type}.{name}" : "";

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Hosts of one build lack the same fields.")]
    static FieldInfo[] FieldsOf(Type? type) => type is null ? [] :
    [
        .. type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly)
            .OrderBy(field => field.Name, StringComparer.Ordinal),
        .. FieldsOf(type.BaseType),
    ];
}
