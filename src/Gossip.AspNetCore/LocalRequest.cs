using Gossip.Node.Calls;
using Gossip.Node.Instances;
using Microsoft.AspNetCore.Http;

namespace Gossip.AspNetCore;

/// <summary>A request that a run on this host has accepted.</summary>
/// <param name="target">Null if the call began elsewhere.</param>
sealed class LocalRequest(HttpContext http, InstanceRun run, InstanceTarget? target)
{
    bool hasResponded;

    public async Task ServeAsync(RequestDelegate endpoint)
    {
        try
        {
            using var abort = run.Aborted.UnsafeRegister(static http => ((HttpContext)http!).Abort(), http);
            http.Features.Get<OriginalRequest>()?.Body?.StopKeeping();
            http.Features.Set(run.Context);
            http.Response.OnStarting(OnRespondedAsync);
            await endpoint(http);
        }
        finally
        {
            await OnRespondedAsync();
            run.OnHandlerEnded();
        }
    }

    Task OnRespondedAsync()
    {
        if (Interlocked.Exchange(ref hasResponded, true)) return Task.CompletedTask;
        run.OnResponded();
        var isWebSocket = http.Response.StatusCode == StatusCodes.Status101SwitchingProtocols || HttpMethods.IsConnect(http.Request.Method);
        target?.OnResponse(isWebSocket, http.Response.ContentType);
        return Task.CompletedTask;
    }
}
