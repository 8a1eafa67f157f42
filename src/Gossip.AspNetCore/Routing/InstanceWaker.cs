using Gossip.Core.Instances;
using Gossip.Node.Calls;
using Gossip.Node.Cluster;
using Gossip.Node.Instances;
using Gossip.Node.Links;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.AspNetCore;

/// <summary>Starts or wakes the instance of a request that the app has accepted, and follows it if it runs on another host.</summary>
sealed class InstanceWaker(
    ClusterNames names, HostFinder finder, FrontHosts fronts, LinkForwarder forwarder, PlainHttpForwarder plain, RoutingErrors errors)
{
    /// <returns>False if the request has been dealt with, and its handler must not run here.</returns>
    public async ValueTask<bool> TryWakeAsync(LocalRequest local)
    {
        try
        {
            // A new instance gets its alias as it is stored.
            if (local.Location is { NeedsAlias: true, Kind: not LocationKind.Unknown }) await AliasAsync(local);
            var staysAwake = local.IsAccepted && await local.TryKeepAwakeAsync();
            var isHere = (staysAwake && local.IsAccepted) || await WakeAsync(local);
            if (isHere) local.Attach();
            return isHere;
        }
        catch (Exception error) when (RoutingErrors.IsExpected(error))
        {
            // The middleware that has cancelled it, such as for a timeout, chooses the response.
            if (!local.Arrived.ClientLeft.IsCancellationRequested) local.Arrived.Http.RequestAborted.ThrowIfCancellationRequested();
            errors.Fail(local.Arrived, local.Key.Set, error);
        }
        catch (InvalidOperationException) when (names.Node.Current is null)
        {
            errors.Fail(local.Arrived, local.Key.Set, new HostStoppingException("this host's node has stopped"));
        }
        return false;
    }

    async Task<bool> WakeAsync(LocalRequest local)
    {
        var request = local.Arrived;
        request.Instance!.Leave();
        request.Body?.KeepAll();

        local.BeginUse();
        var id = local.Location.Id;
        var target = new InstanceTarget(finder.Instances, local.Node, id, local.Key.Text, HttpPorts.Default)
        {
            IsRouted = true,
            Waited = request.Waited,
            Start = local.Route.Start is null ? null : () => StoreAsync(local),
        };
        using var call = names.Call(target, id.Set, HttpPorts.Default);
        while (await NextAsync(request, call) is { } destination)
        {
            local.Follow(target.Id);
            if (destination.Node != names.Node.Id)
            {
                if (await TryForwardAsync(local, call, target)) return false;
            }
            else if (request.Instance.TryEnter(target.Id, RequestKind.New)) return true;
            else call.OnFailed(null);
        }
        throw new RoutingException(StatusCodes.Status503ServiceUnavailable, call.Failure, call.Error);
    }

    async Task<Destination?> NextAsync(ArrivedRequest request, ServiceCall call)
    {
        using var cancel = finder.LimitWait(request, request.Http.RequestAborted);
        var time = names.Node.App.Time;
        var started = time.GetTimestamp();
        try
        {
            return await call.NextAsync(cancel.Token);
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            request.Waited += time.GetElapsedTime(started);
            throw HostFinder.StoppedWaiting();
        }
    }

    Task AliasAsync(LocalRequest local) =>
        finder.Instances.AliasAsync(local.Location.Id, local.Key.Text, local.Arrived.Http.RequestAborted);

    async Task StoreAsync(LocalRequest local)
    {
        var store = await local.MakeArgumentAsync();
        await store(finder.Instances, local.Key.Text);
    }

    static async Task<bool> PassesLaterFiltersAsync(ArrivedRequest request, bool isOtherApp)
    {
        if (request.Http.Features.Get<LaterFilters>() is not { } filters) return true;
        request.Passes.LeavesEffectsToNextHost = !isOtherApp;
        try
        {
            return await filters.PassAsync();
        }
        finally
        {
            request.Passes.LeavesEffectsToNextHost = false;
        }
    }

    /// <returns>False if the call is to try again.</returns>
    async Task<bool> TryForwardAsync(LocalRequest local, ServiceCall call, InstanceTarget target)
    {
        var request = local.Arrived;
        CallLink? link;
        try
        {
            link = await finder.ConnectAsync(request, local.Node.Features.Get<OutgoingLinks>(), target.Host!);
        }
        catch (IOException error)
        {
            call.OnFailed(new IOException(HostFinder.Unreachable(target.Host!, error)));
            return false;
        }

        request.RequireForwardable();
        var role = fronts.RoleFor(link, local.Route);
        var isOtherApp = fronts.IsOtherApp(link, local.Route);
        if (role != ForwardingRole.Peer && !await PassesLaterFiltersAsync(request, isOtherApp)) return true;
        if (role != ForwardingRole.Peer) request.Passes.OnOwnChecks(isOtherApp);

        // Both hosts of one app have the middleware of gRPC-Web, which would encode the response twice.
        var isGateway = role == ForwardingRole.Gateway && (isOtherApp || !local.IsGrpc);

        // Otherwise the gateway would store its copy afterwards, over the endpoint's changes.
        if (isGateway && request.Http.Features.Get<ISessionFeature>() is { } sessions) await sessions.Session.CommitAsync();
        if (link is not null && isGateway) return await forwarder.TryForwardAsync(request, link, call, target);
        if (link is not null) forwarder.ForwardLater(request, local.Route, local.Key, first: null);
        else
        {
            plain.RequirePort(target.Host!);
            // The forwarder makes a call of its own, and this one would hold up a drain meanwhile.
            call.Dispose();
            if (isGateway) await plain.ForwardAsync(local);
            else request.ForwardLater(() => plain.ForwardAsync(local));
        }
        return true;
    }
}
