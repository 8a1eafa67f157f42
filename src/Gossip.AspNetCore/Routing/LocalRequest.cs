using Gossip.Core.Instances;
using Gossip.Core.Tables.Instances;
using Gossip.Node;
using Gossip.Node.Instances;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.AspNetCore;

/// <summary>A request inside its endpoint on this host. Until it is disposed, it keeps its instance awake, and ends with its run.</summary>
sealed class LocalRequest(ArrivedRequest request, RoutedEndpoint endpoint, RunningNode node, TimeProvider time) : IDisposable
{
    InstanceRoute? use;
    Task<InstanceRouteOptions.StoreInstance>? argument;
    CancellationTokenRegistration onRunEnded;
    DirectGrpcCall? grpc;

    public ArrivedRequest Arrived => request;
    public InstanceRouteOptions Route => endpoint.Route;
    public RunningNode Node => node;
    public InstanceKey Key { get; } = request.Located!.Value.Key;
    public InstanceLocation Location { get; private set; } = request.Located.Value.Location;

    /// <summary>A run of its instance on this host has accepted it, and has not ended while the middleware ran.</summary>
    public bool IsAccepted => request.Instance!.Run is { IsOver: false } run && run.Id == Location.Id;

    /// <summary>Trailers come from HTTP/2 or 3, or from the middleware of gRPC-Web, which also changes the content type.</summary>
    public bool IsGrpc => endpoint.IsGrpc && request.Http.Features.Get<IHttpResponseTrailersFeature>() is not null
        && GrpcStatus.IsGrpc(request.Http.Request.ContentType);

    /// <summary>Calls the route's <c>StartWith</c>, once.</summary>
    public Task<InstanceRouteOptions.StoreInstance> MakeArgumentAsync() => argument ??= Route.Start!(Location.Key, request.Http);

    /// <summary>From now on it counts as a use, which wakes the instance, on this host if possible.</summary>
    public InstanceRoute BeginUse() => use ??= node.Features.Get<InstanceRoutes>().AddCall(Location.Id, prefersSelf: true);

    /// <summary>The instance may have been stored under another spelling since it was located.</summary>
    public void Follow(InstanceId id)
    {
        if (id == Location.Id) return;
        Location = Location with { Id = id };
        use?.RemoveCall();
        use = null;
        BeginUse();
    }

    /// <summary>False if the run that has accepted it was already falling asleep.</summary>
    public async ValueTask<bool> TryKeepAwakeAsync()
    {
        if (!Location.MaySleep || request.IsCounted) return true;
        var uses = BeginUse();
        await uses.BeginAsync();
        while (true)
        {
            var (found, changed) = uses.Peek();
            if (found.Status is not { } status) return true;
            if (status.Instance.IsIdle || status.Instance.Slot != request.Instance!.Run!.Slot) return false;
            // A run that drains waits for this request.
            if (found.IsCallable || status.Phase != InstancePhase.Running) return true;
            await changed.WaitAsync(request.Http.RequestAborted);
        }
    }

    /// <summary>Gives the endpoint the run that has accepted the request.</summary>
    public void Attach()
    {
        var http = request.Http;
        var run = request.Instance!.Run!;
        request.HasRunHandler = true;
        request.Body?.StopKeeping();
        if (request.Forwarded is null && IsGrpc) grpc = new DirectGrpcCall(http, time);
        onRunEnded = run.Aborted.UnsafeRegister(static local => ((LocalRequest)local!).OnRunEnded(), this);
        http.Features.Set(run.Context);
        // For long polling, SignalR copies a GET request with its items, but without its features.
        if (HttpMethods.IsGet(request.Original.Method)) http.Items[typeof(InstanceRun)] = run;
    }

    public void Dispose()
    {
        onRunEnded.Dispose();
        grpc?.Dispose();
        use?.RemoveCall();
    }

    void OnRunEnded()
    {
        if (grpc is not null) grpc.Interrupt();
        else if (request.Forwarded is { } forwarded && IsGrpc) forwarded.Interrupt();
        else request.Http.Abort();
    }
}
