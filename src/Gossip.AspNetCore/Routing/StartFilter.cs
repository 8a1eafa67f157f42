using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.Filters;

namespace Gossip.AspNetCore;

/// <summary>Starts or wakes a request's instance after the app's filters have let the request pass.</summary>
sealed class StartFilter : IAsyncResourceFilter, IAsyncActionFilter, IAsyncPageFilter, IOrderedFilter
{
    /// <summary>In the metadata of an endpoint that has it as an endpoint filter.</summary>
    public static readonly object Marker = new();

    public int Order => int.MaxValue;

    /// <summary>Follows the endpoint filters that have been added so far. ASP.NET has no way to follow later ones.</summary>
    public static void AddTo(EndpointBuilder endpoint, InstanceRouteOptions route)
    {
        // A first filter would change how ASP.NET writes the handler's result, such as the type discriminator in JSON.
        if (endpoint.FilterFactories.Count == 0) return;
        endpoint.FilterFactories.Add((_, next) =>
        {
            if (endpoint.Metadata.OfType<InstanceRouteOptions>().Last() != route) return next;
            // Only now is it certain that this kind of endpoint runs filters.
            endpoint.Metadata.Add(Marker);
            return call => InvokeAsync(call, next);
        });
    }

    public async Task OnResourceExecutionAsync(ResourceExecutingContext context, ResourceExecutionDelegate next)
    {
        if (await PassAsync(context.HttpContext, RequestStage.Authorized)) await next();
        else context.Result = new EmptyResult();
    }

    public async Task OnActionExecutionAsync(ActionExecutingContext context, ActionExecutionDelegate next)
    {
        if (await PassAsync(context.HttpContext, RequestStage.Handler)) await next();
        else context.Result = new EmptyResult();
    }

    public Task OnPageHandlerSelectionAsync(PageHandlerSelectedContext context) => Task.CompletedTask;

    public async Task OnPageHandlerExecutionAsync(PageHandlerExecutingContext context, PageHandlerExecutionDelegate next)
    {
        if (await PassAsync(context.HttpContext, RequestStage.Handler)) await next();
        else context.Result = new EmptyResult();
    }

    static async ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext call, EndpointFilterDelegate next)
    {
        // After a parameter could not be bound, ASP.NET runs the filters and skips the handler.
        var isRejected = call.HttpContext.Response.StatusCode >= StatusCodes.Status400BadRequest;
        return isRejected || await PassAsync(call.HttpContext, RequestStage.Handler) ? await next(call) : Results.Empty;
    }

    static ValueTask<bool> PassAsync(HttpContext http, RequestStage stage)
    {
        http.Features.Get<ArrivedRequest>()?.Passes.Reach(stage);
        return http.Features.Get<PendingStart>()?.StartIfDueAsync() ?? new(true);
    }
}
