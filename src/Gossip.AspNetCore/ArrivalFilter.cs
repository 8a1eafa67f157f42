using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Gossip.AspNetCore;

/// <summary>Before the app's middleware: restores the client of a forwarded request, and records any other as it arrived.</summary>
sealed class ArrivalFilter(ForwardedClient clients) : IStartupFilter
{
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        app.Use(rest => http => InvokeAsync(http, rest));
        next(app);
    };

    Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        if (!http.Request.Headers.Remove(ForwardedClient.Header, out var header)) http.Features.Set(new OriginalRequest(http));
        else if (!clients.TryRestore(http, header.ToString()))
        {
            http.Response.StatusCode = StatusCodes.Status403Forbidden;
            return http.Response.WriteAsync($"The header {ForwardedClient.Header} is not signed with this cluster's key. Leave it out.");
        }
        return next(http);
    }
}
