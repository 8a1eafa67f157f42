using Gossip.Core.Instances;
using Gossip.Node.Calls;
using Gossip.Node.Instances;
using Gossip.Node.Links;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore;

/// <summary>Forwards a request over links until a host takes it.</summary>
sealed class LinkForwarder(GossipNode node, HostFinder finder, RoutingErrors errors, KeyRingCheck keys, IServiceProvider services)
{
    /// <summary>A request needs one hop, and a few if its instance moves meanwhile.</summary>
    const int MaxHops = 8;

    readonly CancellationToken stopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default;

    /// <inheritdoc cref="ArrivedRequest.ForwardLater"/>
    public void ForwardLater(ArrivedRequest request, InstanceRouteOptions route, InstanceKey key, NextHost? first)
    {
        if (request.Hop?.Count >= MaxHops)
            throw new InvalidOperationException($"A request for an instance of {key.Set} has been forwarded {MaxHops} times. "
                + "Check that every host finds the same key for it.");
        request.ForwardLater(() => ForwardAsync(request, route, key, first));
    }

    /// <summary>One attempt of a gateway.</summary>
    /// <returns>False if the request is to be sent again.</returns>
    public async Task<bool> TryForwardAsync(ArrivedRequest request, CallLink link, ServiceCall call, InstanceTarget target)
    {
        var host = target.Host!.Name;
        var relay = new RequestRelay(request, host, node.App.Time, stopping, finder.OutOfTime) { Target = target };
        var hop = new Hop(target.Id, HopReason.Gateway, 1, request.Waited, request.Passes.FurthestStage);
        var result = await relay.SendAsync(link, hop);
        if (relay.IsUnmapped) errors.WarnUnmapped(request, host);
        if (result == RelayResult.Done) return true;
        if (result == RelayResult.Broken && !IsSafeToRepeat(request, relay)) throw Broken(link);
        call.OnFailed(null, wasSent: result == RelayResult.Broken);
        return false;
    }

    async Task ForwardAsync(ArrivedRequest request, InstanceRouteOptions route, InstanceKey key, NextHost? first)
    {
        try
        {
            for (var hasBroken = false; ; first = null)
            {
                var next = first ?? await finder.FindAsync(request, route, key);
                var host = next.Link is null ? node.Name : next.Location.Host!.Name;
                var relay = new RequestRelay(request, host, node.App.Time, stopping, finder.OutOfTime);
                var link = next.Link ?? await LoopbackAsync();
                var result = await relay.SendAsync(link, HopOf(request, next) with { KeyProbe = keys.ProbeFor(request.Original, link) });
                if (relay.IsUnmapped) errors.WarnUnmapped(request, host);
                if (result == RelayResult.Done) return;
                // The request may be what crashes its hosts, so it reaches at most two.
                if (result == RelayResult.Broken && (hasBroken || !IsSafeToRepeat(request, relay))) throw Broken(link);
                hasBroken |= result == RelayResult.Broken;
                await finder.WaitAsync(request, next.Location, "its host refuses the request");
            }
        }
        catch (Exception error) when (RoutingErrors.IsExpected(error))
        {
            errors.Fail(request, key.Set, error);
        }
    }

    async Task<CallLink> LoopbackAsync()
    {
        var link = node.Current?.Features.Get<OutgoingLinks>().ToSelfAsync();
        if (link is not null) await ((Task)link).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return link is { IsCompletedSuccessfully: true } ? link.Result : throw new HostStoppingException("this host is stopping");
    }

    static Hop HopOf(ArrivedRequest request, NextHost next)
    {
        var reason = next.Link is null ? HopReason.Loopback
            : next.Location.Kind == LocationKind.Running ? HopReason.Running
            : HopReason.Starting;
        var count = (request.Hop?.Count ?? 0) + 1;
        return new Hop(next.Location.Id, reason, count, request.Waited, request.Passes.FurthestStage)
        {
            RewrittenTo = request.Passes.RewrittenTo,
            IsLocal = next.Link is null && request.Hop is null or { IsLocal: true },
        };
    }

    bool IsSafeToRepeat(ArrivedRequest request, RequestRelay relay) =>
        SendOnce.IsSafeMethod(request.Original.Method) && !relay.HasReadBody && !finder.OutOfTime.IsCancellationRequested;

    static RoutingException Broken(CallLink link) =>
        new(StatusCodes.Status502BadGateway, $"no response came from the instance's host: {link.CloseReason ?? "a host is stopping"}");
}
