using System.Runtime.CompilerServices;
using Gossip.Node.Instances;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Matching;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Gossip.AspNetCore;

/// <summary>
/// Decides during routing whether a request belongs on another host. If so, it selects a placeholder that skips the rest of the middleware.
/// </summary>
sealed class InstanceMatcherPolicy(HostFinder finder, LinkForwarder forwarder) : MatcherPolicy, IEndpointSelectorPolicy
{
    /// <summary>No convention runs for an endpoint that has only the attribute, so it is replaced by a routed copy.</summary>
    readonly ConditionalWeakTable<Endpoint, Endpoint> copies = [];

    public override int Order => int.MaxValue;

    public bool AppliesToEndpoints(IReadOnlyList<Endpoint> endpoints)
    {
        foreach (var endpoint in endpoints) EndpointChecks.RequireAttributeOnClass(endpoint);
        return endpoints.Any(RoutedEndpoint.IsRouted) || ContainsDynamicEndpoints(endpoints);
    }

    public Task ApplyAsync(HttpContext httpContext, CandidateSet candidates)
    {
        // The first valid candidate is the one that routing selects.
        var index = 0;
        while (index < candidates.Count && !candidates.IsValidCandidate(index)) index++;
        if (index == candidates.Count || !RoutedEndpoint.IsRouted(candidates[index].Endpoint)) return Task.CompletedTask;
        if (httpContext.Features.Get<ArrivedRequest>() is not { } request) return Task.CompletedTask;

        var endpoint = candidates[index].Endpoint;
        var values = candidates[index].Values;
        if (RoutedEndpoint.Of(endpoint) is null) endpoint = copies.GetValue(endpoint, CreateRoutedCopy);
        candidates.ReplaceEndpoint(index, endpoint, values);
        if (RoutedEndpoint.Of(endpoint) is not { } routed) return Task.CompletedTask;

        // Now, so that authorization sees the real key.
        if (values is not null && routed.Route.RouteKey is { } name)
            EscapedSlashes.Decode(values, name, PatternOf(endpoint), request.Original.RawTarget ?? "");
        request.Passes.OnRouted();
        if (routed.Route.KeyFunction is not null) request.Body?.KeepAll();
        var key = routed.PredictKey(httpContext, values);
        request.Prediction = routed.Route.KeyFunction is { } function && key is { } predicted ? (function, predicted) : null;
        var isDecided = key is null || key == request.Located?.Key;
        return isDecided ? Task.CompletedTask : LocateAsync(request, routed, key!.Value, candidates, index);
    }

    async Task LocateAsync(ArrivedRequest request, RoutedEndpoint routed, InstanceKey key, CandidateSet candidates, int index)
    {
        try
        {
            var next = await finder.FindAsync(request, routed.Route, key);
            if (request.Instance?.Run?.Id != next.Location.Id) request.Body?.KeepAll();
            if (next.Link is null)
            {
                request.Located = (key, next.Location);
                return;
            }
            forwarder.ForwardLater(request, routed.Route, key, next);
        }
        catch (HostStoppingException) when (request.CanHandBack)
        {
            request.HandBack();
        }
        catch (Exception error) when (RoutingErrors.IsExpected(error))
        {
            // The endpoint tries once more, and responds after authorization, CORS and the rest have had their turn.
            request.Body?.KeepAll();
            return;
        }
        routed.Placeholder ??= CreatePlaceholder(candidates[index].Endpoint);
        candidates.ReplaceEndpoint(index, routed.Placeholder, candidates[index].Values);
    }

    static Endpoint CreateRoutedCopy(Endpoint endpoint)
    {
        var builder = CreateBuilder(endpoint, endpoint.RequestDelegate);
        foreach (var item in endpoint.Metadata) builder.Metadata.Add(item);
        RoutedEndpoint.Apply(builder);
        return builder.Build();
    }

    static Endpoint CreatePlaceholder(Endpoint endpoint)
    {
        var builder = CreateBuilder(endpoint, _ => Task.CompletedTask);
        // The receiving host's server records the request's metrics.
        foreach (var item in endpoint.Metadata.OfType<IDisableHttpMetricsMetadata>()) builder.Metadata.Add(item);
        new Conventions(builder).ShortCircuit();
        return builder.Build();
    }

    static RouteEndpointBuilder CreateBuilder(Endpoint like, RequestDelegate? handler) =>
        new(handler, PatternOf(like), (like as RouteEndpoint)?.Order ?? 0) { DisplayName = like.DisplayName };

    static RoutePattern PatternOf(Endpoint endpoint) => (endpoint as RouteEndpoint)?.RoutePattern ?? RoutePatternFactory.Pattern();

    sealed class Conventions(EndpointBuilder builder) : IEndpointConventionBuilder
    {
        public void Add(Action<EndpointBuilder> convention) => convention(builder);
    }
}
