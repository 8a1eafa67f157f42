using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.AspNetCore;

/// <summary>A request that runs its endpoint's filters while its instance is not awake yet.</summary>
/// <param name="start">False if it has dealt with the request: by an error, or by forwarding it.</param>
sealed class PendingStart(ArrivedRequest request, RoutedEndpoint endpoint, Func<ValueTask<bool>> start)
{
    readonly HttpContext http = request.Http;
    Task<bool>? started;

    /// <summary>Null unless the handler must not run.</summary>
    ResponseHead? outcome;

    /// <summary>Runs the endpoint.</summary>
    public async Task ServeAsync()
    {
        var body = http.Features.Get<IHttpResponseBodyFeature>();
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
        }
        if (outcome is null) return;
        http.Features.Set(body);
        if (!http.Response.HasStarted) FirstPassHeaders.Replace(http, outcome);
    }

    /// <summary>False if the handler must not run.</summary>
    public ValueTask<bool> StartIfDueAsync() => request.Stage >= endpoint.StartsAt ? new(started ??= StartAsync()) : new(true);

    /// <summary>
    /// A filter, a binder or a constructor asks for the instance. That call cannot await, so it blocks. The endpoint's later requests
    /// start their instance before this stage, and block no thread.
    /// </summary>
    public void StartNow()
    {
        if (request.Stage < endpoint.StartsAt) endpoint.StartsAt = request.Stage;
        started ??= StartAsync();
        if (!started.GetAwaiter().GetResult()) throw new OperationCanceledException("The request's instance does not run on this host.");
    }

    async Task<bool> StartAsync()
    {
        if (await start()) return true;
        // The filters that have begun still return, and must not wrap a 404 or a 503 in a success.
        outcome = new ResponseHead(http.Response.StatusCode, null, http.Response.Headers.ToArray());
        http.Features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(Stream.Null));
        return false;
    }
}
