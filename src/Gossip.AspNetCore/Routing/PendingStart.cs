using Gossip.Core.Instances;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.AspNetCore;

/// <summary>A request that runs its endpoint's filters while its instance is not awake yet.</summary>
sealed class PendingStart(LocalRequest local, RoutedEndpoint endpoint, RequestStage startsAt, InstanceWaker waker)
{
    readonly ArrivedRequest request = local.Arrived;
    readonly HttpContext http = local.Arrived.Http;
    Task<bool>? started;
    bool isInStartWith;

    /// <summary>Null unless the handler must not run.</summary>
    ResponseHead? outcome;

    /// <summary>Runs the endpoint.</summary>
    public async Task ServeAsync()
    {
        var body = http.Features.Get<IHttpResponseBodyFeature>();
        if (request.Passes.Stage >= endpoint.BindsAfter) await MakeArgumentAsync();
        http.Features.Set(this);
        try
        {
            await endpoint.Handler(http);
        }
        catch (Exception) when (outcome is not null)
        {
            // From StartNow, or from a filter that expected the handler's result.
        }
        finally
        {
            http.Features.Set<PendingStart>(null);
            http.Features.Set<LaterFilters>(null);
        }
        if (outcome is null) return;
        http.Features.Set(body);
        if (!http.Response.HasStarted) FirstPassHeaders.Replace(http, outcome);
    }

    /// <summary>False if the handler must not run.</summary>
    public async ValueTask<bool> StartIfDueAsync()
    {
        await MakeArgumentAsync();
        return request.Passes.Stage < startsAt || await (started ??= StartAsync());
    }

    /// <summary>
    /// A filter, a binder or a constructor asks for the instance. That call cannot await, so it blocks. The endpoint's later requests
    /// start their instance before this stage, and block no thread.
    /// </summary>
    public void StartNow()
    {
        if (isInStartWith) return;
        if (http.Features.Get<LaterFilters>() is { IsRunning: true } filters) filters.LeaveToInstanceHost();
        if (request.Passes.Stage < endpoint.StartsAt) endpoint.StartsAt = request.Passes.Stage;
        // In a scoped service's factory, this thread holds the lock that StartWith needs for a scoped service of its own.
        BlockingContext.Run(MakeArgumentAsync);
        started ??= StartAsync();
        if (!started.GetAwaiter().GetResult()) throw new OperationCanceledException("The request's instance does not run on this host.");
    }

    /// <summary>Before binding, because both may read the body. An error counts only if the filters let the request pass.</summary>
    async Task MakeArgumentAsync()
    {
        if (local.Location.Kind != LocationKind.Unknown || local.Route.Start is null) return;
        isInStartWith = true;
        await ((Task)local.MakeArgumentAsync()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        isInStartWith = false;
    }

    async Task<bool> StartAsync()
    {
        if (await waker.TryWakeAsync(local)) return true;
        if (http.Features.Get<LaterFilters>() is { HasRejected: true }) return false;

        // The filters that have begun still return, and must not wrap a 404 or a 503 in a success.
        outcome = new ResponseHead(http.Response.StatusCode, null, http.Response.Headers.ToArray());
        http.Features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(Stream.Null));
        return false;
    }
}
