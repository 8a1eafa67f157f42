using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Gossip.AspNetCore;

/// <summary>The <see cref="StartFilter"/> of a minimal API. It follows the filters that were added before it.</summary>
sealed class StartEndpointFilter(EndpointBuilder endpoint, InstanceRouteOptions route)
{
    /// <summary>In the metadata of an endpoint that runs it.</summary>
    public static readonly object Marker = new();

    public static void AddTo(EndpointBuilder endpoint, InstanceRouteOptions route)
    {
        // A trimmed app has generated handlers, which write results differently even after a factory that adds no filter.
        var isTrimmed = !JsonSerializer.IsReflectionEnabledByDefault;
        var filter = new StartEndpointFilter(endpoint, route);
        if (filter.HasEarlierFilters || !isTrimmed) endpoint.FilterFactories.Add(filter.Create);
    }

    bool HasEarlierFilters { get; } = endpoint.FilterFactories.Any(factory => factory.Target is not StartEndpointFilter);

    EndpointFilterDelegate Create(EndpointFilterFactoryContext context, EndpointFilterDelegate next)
    {
        if (endpoint.Metadata.OfType<InstanceRouteOptions>().Last() != route) return next;
        var later = LaterFilters.Compose(endpoint.FilterFactories.SkipWhile(factory => factory.Target != this).Skip(1), context);

        // A first filter would change how ASP.NET writes the handler's result, such as the type discriminator in JSON.
        if (!HasEarlierFilters && later is null) return next;

        // Only now is it certain that this kind of endpoint runs filters.
        endpoint.Metadata.Add(Marker);
        return call => InvokeAsync(call, next, later);
    }

    static async ValueTask<object?> InvokeAsync(
        EndpointFilterInvocationContext call, EndpointFilterDelegate next, EndpointFilterDelegate? later)
    {
        // After a parameter could not be bound, ASP.NET runs the filters and skips the handler.
        var http = call.HttpContext;
        if (http.Response.StatusCode >= StatusCodes.Status400BadRequest) return await next(call);

        var start = http.Features.Get<PendingStart>();
        if (start is not null && later is not null) http.Features.Set(new LaterFilters(call, later));
        if (await StartFilter.PassAsync(http, RequestStage.Handler)) return await next(call);
        return http.Features.Get<LaterFilters>() is { HasRejected: true } filters ? filters.Result : Results.Empty;
    }
}
