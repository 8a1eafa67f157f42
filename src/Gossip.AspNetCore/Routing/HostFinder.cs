using System.Globalization;
using Gossip.Core.Instances;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Requests;
using Gossip.Core.Tables.Instances;
using Gossip.Node;
using Gossip.Node.Calls;
using Gossip.Node.Instances;
using Gossip.Node.Links;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore;

/// <param name="Link">Null if this host is to run the middleware.</param>
readonly record struct NextHost(InstanceLocation Location, CallLink? Link = null);

/// <summary>
/// Finds the host that should run a request's middleware: the one where its instance runs, or will. The app has not authorized the request
/// yet, so nothing here starts or wakes an instance.
/// </summary>
sealed class HostFinder(GossipNode node, FrontHosts fronts, IServiceProvider services)
{
    /// <summary>Hosts that disagree on where an instance starts must not pass its request back and forth.</summary>
    const int MaxHopsToStarting = 3;

    /// <summary>After this, it is better to risk a second pass than to wait for a host that only might get the instance.</summary>
    static readonly TimeSpan MaxWaitForLikelyHost = TimeSpan.FromSeconds(3);

    /// <summary>Nothing signals that a host can be reached again.</summary>
    static readonly TimeSpan MinRetryDelay = TimeSpan.FromMilliseconds(25), MaxRetryDelay = TimeSpan.FromMilliseconds(500);

    readonly CancellationToken stopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default;
    readonly Lazy<bool> hasHttpsPort = new(() => HttpsRedirect.FindPort(services) is not null);

    public GossipInstances Instances { get; } = new(node);

    /// <inheritdoc cref="LocalInstances.OutOfTime"/>
    public CancellationToken OutOfTime => node.Current?.Features.Get<LocalInstances>().OutOfTime ?? new CancellationToken(canceled: true);

    /// <summary>Waits while the instance moves. If it runs here, its run accepts the request.</summary>
    public async ValueTask<NextHost> FindAsync(ArrivedRequest request, InstanceRouteOptions route, InstanceKey key)
    {
        var running = node.Current ?? await node.StartedAsync(request.Http.RequestAborted);
        var links = running.Features.Get<OutgoingLinks>();
        var locations = running.Features.Get<InstanceLocations>();
        for (var isRefreshed = false; ;)
        {
            var location = locations.FindRunning(key)
                ?? await AskAsync<InstanceLocation>(request, new LocateInstance(key.Set, key.Text, key.Format));
            var isHere = location.Host?.Id == links.Self;
            var staysHere = StaysHere(request, route, location, isHere);

            // Another host may just have started, stopped or woken it.
            var mayLag = request.Hop is { Reason: HopReason.Starting } || (location.Kind == LocationKind.Unknown && staysHere);
            if (mayLag && !isRefreshed)
            {
                await AskAsync<Reply>(request, new RefreshObject(location.Id.Name));
                isRefreshed = true;
                continue;
            }
            if (TryEnter(request, running, location, isHere) || staysHere) return new NextHost(location);

            var cause = "it is moving to another host";
            var canSend = !isHere || request.Forward is not null;
            if (location.Host is { } host && canSend)
                try
                {
                    var link = await ConnectAsync(request, links, host);
                    var runsMiddleware = link is null || MustCheckHere(request, route, link) || MustRedirectHere(request, link);
                    return new NextHost(location, runsMiddleware ? null : link);
                }
                catch (IOException error)
                {
                    cause = Unreachable(host, error);
                }
            await WaitAsync(request, location, cause);
        }
    }

    /// <summary>Null for a host without this package, which takes requests only over plain HTTP.</summary>
    /// <exception cref="IOException">The host cannot be reached.</exception>
    public async ValueTask<CallLink?> ConnectAsync(ArrivedRequest request, OutgoingLinks links, Member host)
    {
        var link = links.ToAsync(host);
        if (!link.IsCompleted) await TimeAsync(request, link.WaitAsync, LookupToken(request));
        return await link is { PeerApp.Length: > 0 } open ? open : null;
    }

    public static string Unreachable(Member host, IOException error) =>
        $"cannot connect to its host {host.Name} at {host.Address}: {error.Message}. Check that host's log, and the firewall";

    public static HostStoppingException StoppedWaiting() => new("this host stopped while the request was waiting for its instance");

    /// <summary>
    /// Waiting must not use up the shutdown, which every open request holds up. A request that its sender can take back does not wait on a
    /// stopping host at all.
    /// </summary>
    public CancellationTokenSource LimitWait(ArrivedRequest request, CancellationToken aborted) =>
        CancellationTokenSource.CreateLinkedTokenSource(aborted, OutOfTime, request.CanHandBack ? stopping : default);

    /// <summary>Returns when it is worth looking again.</summary>
    /// <exception cref="RoutingException">The request has waited too long.</exception>
    public async Task WaitAsync(ArrivedRequest request, InstanceLocation location, string cause)
    {
        if (node.Current is not { } running) throw new HostStoppingException("this host's node has stopped");
        if (request.Waited >= InstanceTarget.Timeout)
        {
            var found = await AskAsync<InstanceFound>(request, new FindInstance(location.Id));
            throw RoutingErrors.Unavailable(InstanceTarget.NotAvailable(location.Id, location.Key, found.Status?.Reason ?? cause));
        }
        var delay = TimeSpan.FromTicks(Math.Clamp(request.Waited.Ticks / 4, MinRetryDelay.Ticks, MaxRetryDelay.Ticks));
        var locations = running.Features.Get<InstanceLocations>();
        await TimeAsync(request, cancel => locations.WaitAsync(location.Id, delay, node.App.Time, cancel), request.Http.RequestAborted);
    }

    /// <summary>A direct POST runs although its client has left. So the steps that every request needs go on, and only waits end.</summary>
    CancellationToken LookupToken(ArrivedRequest request) =>
        SendOnce.IsSafeMethod(request.Original.Method) ? request.Http.RequestAborted : OutOfTime;

    /// <summary>Whether the request has yet to pass checks that the other host may lack.</summary>
    bool MustCheckHere(ArrivedRequest request, InstanceRouteOptions route, CallLink link) =>
        !request.Passes.HasOwnChecks && fronts.RoleFor(link, route) != ForwardingRole.Peer;

    /// <summary>Whether only this host's <c>UseHttpsRedirection</c> would keep the request from being served over plain HTTP.</summary>
    bool MustRedirectHere(ArrivedRequest request, CallLink link) =>
        AppIdentity.LacksHttpsPort(link.PeerApp) && !request.Http.Request.IsHttps
        && request is { Forward: null, Passes.FurthestStage: < RequestStage.Endpoint } && hasHttpsPort.Value;

    /// <summary>Whether the request goes on here although no run here has accepted it.</summary>
    static bool StaysHere(ArrivedRequest request, InstanceRouteOptions route, InstanceLocation location, bool isHere)
    {
        // Middleware is still to rewrite the path to the key that the sender saw.
        var isBeforeRewrite = request is { Hop: { } hop, Located: null, Passes.Stage: RequestStage.Routed, Forward: null }
            && hop.Id != location.Id;
        var isLikelyHost = isHere || request.Hop is not null || location.Host is null || request.Waited > MaxWaitForLikelyHost;
        return isBeforeRewrite || location.Kind switch
        {
            LocationKind.Unknown => isLikelyHost || route.Start is null,
            LocationKind.Asleep => isLikelyHost,
            LocationKind.Starting => isHere || request.Hop?.Count >= MaxHopsToStarting,
            _ => false,
        };
    }

    bool TryEnter(ArrivedRequest request, RunningNode running, InstanceLocation location, bool isHere)
    {
        if (request.Forward is not null) return false;
        if (request.Instance?.Run?.Id == location.Id) return true;
        var isSigned = IsSigned(request, location.Id);
        if (!isSigned && !(isHere && location.Kind == LocationKind.Running)) return false;

        request.Instance ??= new InstanceRequest(running.Features.Get<LocalInstances>());
        var kind = isSigned ? RequestKind.Counted : RequestKind.New;
        if (!request.Instance.TryEnter(location.Id, kind, isSigned ? AgeOf(request) : TimeSpan.Zero)) return false;
        request.IsCounted = isSigned;
        return true;
    }

    bool IsSigned(ArrivedRequest request, InstanceId id) => request.Http.Request.Headers[InstanceTarget.Header] is [var signature]
        && HeaderSignature.IsValid(node.Keyring, InstanceTarget.Header, id.Hash, signature);

    static TimeSpan AgeOf(ArrivedRequest request) =>
        uint.TryParse(request.Http.Request.Headers[InstanceTarget.AgeHeader], CultureInfo.InvariantCulture, out var milliseconds)
            ? TimeSpan.FromMilliseconds(milliseconds)
            : TimeSpan.Zero;

    Task<TReply> AskAsync<TReply>(ArrivedRequest request, Request query) where TReply : Reply => node.Current is null
        ? throw new HostStoppingException("this host's node has stopped")
        : Instances.AskAsync<TReply>(query, LookupToken(request));

    async Task TimeAsync(ArrivedRequest request, Func<CancellationToken, Task> wait, CancellationToken aborted)
    {
        using var cancel = LimitWait(request, aborted);
        var started = node.App.Time.GetTimestamp();
        await wait(cancel.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        request.Waited += node.App.Time.GetElapsedTime(started);
        if (cancel.IsCancellationRequested) throw StoppedWaiting();
    }
}
