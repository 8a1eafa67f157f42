using System.Text;
using Gossip.Core.Tables.Instances;
using Gossip.Node.Instances;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Abstractions;
using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Constraints;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore;

/// <summary>The metadata of one routed endpoint, and what runs in place of its handler.</summary>
sealed class RoutedEndpoint
{
    readonly bool isInPath;
    readonly KeyFormat format;
    InstanceDispatcher? dispatcher;

    RoutedEndpoint(EndpointBuilder endpoint, InstanceRouteOptions route, RequestDelegate handler)
    {
        var parameter = route.RouteKey is { } name ? (endpoint as RouteEndpointBuilder)?.RoutePattern.GetParameter(name) : null;
        isInPath = parameter is not null;
        if (!isInPath) EndpointChecks.RequireUnreservedQueryKey(endpoint, route.RouteKey);
        IsGrpc = endpoint.Metadata.Any(item => item.GetType().FullName == "Grpc.AspNetCore.Server.GrpcMethodMetadata");
        format = parameter?.ParameterPolicies.Select(FormatOf).DefaultIfEmpty().Max() ?? KeyFormat.Text;
        Route = route;
        Handler = handler;
        var action = endpoint.Metadata.OfType<ActionDescriptor>().LastOrDefault();
        BindsAfter = action is null ? RequestStage.Endpoint : RequestStage.Authorized;
        StartsAt = action switch
        {
            ControllerActionDescriptor or PageActionDescriptor => RequestStage.Handler,
            not null => RequestStage.Authorized,
            null => endpoint.Metadata.Contains(StartEndpointFilter.Marker) ? RequestStage.Handler : RequestStage.Endpoint,
        };
        IsCheckedAt = action is null || MvcFilters.MayRunAfterBinding(action) ? StartsAt : RequestStage.Authorized;
    }

    public InstanceRouteOptions Route { get; }
    public RequestDelegate Handler { get; }
    public bool IsGrpc { get; }

    /// <summary>The last stage at which binding has not read the body.</summary>
    public RequestStage BindsAfter { get; }

    /// <summary>The first stage at which all of the app's own filters have run.</summary>
    public RequestStage IsCheckedAt { get; }

    /// <summary>As late as possible, so that a request which a filter rejects starts nothing.</summary>
    public RequestStage StartsAt { get; set; }

    /// <summary>What routing selects in its place on a host that forwards the request.</summary>
    public Endpoint? Placeholder { get; set; }

    public static RoutedEndpoint? Of(Endpoint endpoint) => endpoint.Metadata.GetMetadata<RoutedEndpoint>();

    public static bool IsRouted(Endpoint endpoint) =>
        Of(endpoint) is not null || endpoint.Metadata.GetMetadata<RouteToInstanceAttribute>() is not null;

    /// <summary>An attribute comes before an endpoint's own route, and that before its group's.</summary>
    public static InstanceRouteOptions RouteOf(EndpointBuilder endpoint) =>
        endpoint.Metadata.OfType<RouteToInstanceAttribute>().LastOrDefault()?.Route
        ?? endpoint.Metadata.OfType<InstanceRouteOptions>().Last();

    public static void Apply(EndpointBuilder endpoint)
    {
        if (endpoint.RequestDelegate is not { } handler || endpoint.Metadata.OfType<RoutedEndpoint>().Any()) return;
        if (IsGrpcUnimplemented(endpoint)) return;
        var routed = new RoutedEndpoint(endpoint, RouteOf(endpoint), handler);
        endpoint.Metadata.Add(routed);
        endpoint.RequestDelegate = routed.InvokeAsync;
    }

    /// <summary>During routing. Null if the key is invalid, or only known after the middleware.</summary>
    public InstanceKey? PredictKey(HttpContext http, RouteValueDictionary? values) =>
        Checked(Route.KeyFunction is { } function ? function.Predict(http, values) : ReadParameter(http, values));

    /// <summary>Null if it is missing or too long.</summary>
    public InstanceKey? ReadKey(HttpContext http) =>
        Checked(Route.KeyFunction is { } function ? function.Read(http) : ReadParameter(http, http.Request.RouteValues));

    string? ReadParameter(HttpContext http, RouteValueDictionary? values) =>
        isInPath ? values?[Route.RouteKey!]?.ToString() : http.Request.Query[Route.RouteKey!] is [var only] ? only : null;

    InstanceKey? Checked(string? key) =>
        string.IsNullOrEmpty(key) || Encoding.UTF8.GetByteCount(key) > Instance.MaxKeyBytes ? null : new(Route.Name, key, format);

    Task InvokeAsync(HttpContext http)
    {
        dispatcher ??= http.RequestServices.GetService<InstanceDispatcher>()
            ?? throw new InvalidOperationException("RouteToInstance needs a node: call AddGossip on the app's services.");
        return dispatcher.DispatchAsync(http, this);
    }

    /// <summary>gRPC maps these catch-alls with a service, and gives them its conventions. They have no metadata of their own.</summary>
    static bool IsGrpcUnimplemented(EndpointBuilder endpoint) =>
        (endpoint as RouteEndpointBuilder)?.RoutePattern.GetParameter("unimplementedMethod") is not null;

    static KeyFormat FormatOf(RoutePatternParameterPolicyReference policy) => policy.ParameterPolicy switch
    {
        GuidRouteConstraint => KeyFormat.Guid,
        IntRouteConstraint or LongRouteConstraint or MinRouteConstraint or MaxRouteConstraint or RangeRouteConstraint => KeyFormat.Integer,
        _ => policy.Content?.Split('(')[0].ToLowerInvariant() switch
        {
            "guid" => KeyFormat.Guid,
            "int" or "long" or "min" or "max" or "range" => KeyFormat.Integer,
            _ => KeyFormat.Text,
        },
    };
}
