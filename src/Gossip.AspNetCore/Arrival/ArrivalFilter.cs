using Gossip.Node.Links;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Gossip.AspNetCore;

/// <summary>Surrounds the app's middleware. It records a request as it arrived, and afterwards forwards it if routing said so.</summary>
sealed class ArrivalFilter(GossipNode node, AppIdentity identity, RoutingErrors errors) : IStartupFilter
{
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        app.Use(pipeline =>
        {
            var server = new LinkServer(node, app.ApplicationServices, errors, request => RunAsync(request, pipeline));
            node.App.Web = new LinkedApp(() => identity.Value, server.ServeAsync);
            return http => RunAsync(new ArrivedRequest(http, forwarded: null), pipeline);
        });
        next(app);
    };

    async Task RunAsync(ArrivedRequest request, RequestDelegate pipeline)
    {
        try
        {
            await pipeline(request.Http);
        }
        catch (Exception error) when (request.Forward is not null)
        {
            errors.LogFirstPassFailed(error);
        }
        finally
        {
            request.Instance?.Leave();
        }
        if (request.Forward is not { } forward) return;
        // Middleware may have left the token of a source that it has disposed.
        request.Http.RequestAborted = request.ClientLeft;
        if (!request.Callbacks.IsEmpty) await request.Callbacks.RunNowAsync(errors);
        await forward();
    }
}
