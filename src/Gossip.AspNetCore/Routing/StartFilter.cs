using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.Filters;

namespace Gossip.AspNetCore;

/// <summary>Starts or wakes a request's instance after the app's filters have let the request pass.</summary>
sealed class StartFilter : IAsyncResourceFilter, IAsyncActionFilter, IAsyncPageFilter, IOrderedFilter
{
    public int Order => int.MaxValue;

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

    public static ValueTask<bool> PassAsync(HttpContext http, RequestStage stage)
    {
        http.Features.Get<ArrivedRequest>()?.Passes.Reach(stage);
        return http.Features.Get<PendingStart>()?.StartIfDueAsync() ?? new(true);
    }
}
