using Gossip.Core.Instances;
using Gossip.Core.Tables.Instances;
using Gossip.Node.Instances;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.AspNetCore;

/// <summary>Takes a request that has passed the middleware to its endpoint's handler, or has it forwarded.</summary>
sealed class InstanceDispatcher(GossipNode node, HostFinder finder, InstanceWaker waker, LinkForwarder forwarder, RoutingErrors errors)
{
    public async Task DispatchAsync(HttpContext http, RoutedEndpoint endpoint)
    {
        var request = http.Features.GetRequiredFeature<ArrivedRequest>();
        var actual = endpoint.ReadKey(http);
        if (request.Prediction is { } prediction && prediction.Key != actual) request.OnMispredicted();
        if (actual is not { } key)
        {
            var what = endpoint.Route.RouteKey is { } name ? $"one '{name}'" : "a key";
            await RejectAsync(request, $"The request needs {what} of 1 to {Instance.MaxKeyBytes} bytes.");
            return;
        }
        // That middleware only records its verdict, and leaves the rejection to the endpoint.
        if (http.Features.Get<IAntiforgeryValidationFeature>() is { IsValid: false })
        {
            await RejectAsync(request, "The request needs a valid antiforgery token.");
            return;
        }

        request.Passes.Reach(RequestStage.Endpoint);
        if (request.Located?.Key != key && !await TryLocateAsync(request, endpoint.Route, key)) return;
        var running = node.Current ?? await node.StartedAsync(http.RequestAborted);
        InstanceRequest.Current = request.Instance ??= new InstanceRequest(running.Features.Get<LocalInstances>());

        using var local = new LocalRequest(request, endpoint, running, node.App.Time);
        var startsAt = local.IsAccepted ? RequestStage.Endpoint : StartStageOf(endpoint, local.Location);
        if (startsAt > RequestStage.Endpoint) await new PendingStart(local, endpoint, startsAt, waker).ServeAsync();
        else if (await waker.TryWakeAsync(local)) await endpoint.Handler(http);
    }

    static Task RejectAsync(ArrivedRequest request, string message)
    {
        if (GrpcStatus.ResponseFor(request.Original, StatusCodes.Status400BadRequest, message) is { } grpc)
        {
            request.SetResponse(grpc);
            return Task.CompletedTask;
        }
        request.Http.Response.StatusCode = StatusCodes.Status400BadRequest;
        return request.Http.Response.WriteAsync(message);
    }

    /// <summary>For a key that was not known during routing. False if the request has been dealt with.</summary>
    async ValueTask<bool> TryLocateAsync(ArrivedRequest request, InstanceRouteOptions route, InstanceKey key)
    {
        try
        {
            var next = await finder.FindAsync(request, route, key);
            if (next.Link is null) request.Located = (key, next.Location);
            else forwarder.ForwardLater(request, route, key, next);
            return next.Link is null;
        }
        catch (Exception error) when (RoutingErrors.IsExpected(error))
        {
            errors.Fail(request, key.Set, error);
            return false;
        }
    }

    /// <summary>A host that will forward the request runs no more than the app's filters. It may lack a controller's services.</summary>
    RequestStage StartStageOf(RoutedEndpoint endpoint, InstanceLocation location)
    {
        var isPlacedElsewhere = location is { Kind: LocationKind.Running or LocationKind.Starting, Host: { } host } && host.Id != node.Id;
        var mayRunHere = !isPlacedElsewhere && InstanceHandler.Find(node.Options, location.Id.Set) is not null;
        return mayRunHere || endpoint.StartsAt < endpoint.IsCheckedAt ? endpoint.StartsAt : endpoint.IsCheckedAt;
    }
}
