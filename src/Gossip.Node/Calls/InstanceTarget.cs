using System.Collections.Immutable;
using System.Net;
using Gossip.Core.Instances;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Instances;
using Gossip.Node.Cluster;
using Gossip.Node.Instances;
using Gossip.Node.Links;
using Gossip.Node.Transport;

namespace Gossip.Node.Calls;

/// <summary>The host of an instance. Until the call ends, the instance stays awake, and its run waits before it stops.</summary>
sealed class InstanceTarget(GossipInstances instances, RunningNode node, InstanceId id, string key, int port) : CallTarget
{
    /// <summary>Signs the instance's id, and tells a routed endpoint that the sender has chosen this host and counts the request.</summary>
    public const string Header = "Gossip-Instance";

    /// <summary>Beside that header: the <see cref="InstanceRequest.Age"/> of the request that makes the call, in milliseconds.</summary>
    public const string AgeHeader = "Gossip-Request-Age";

    /// <summary>Long enough for a dead host's instances to move, and shorter than the default timeout of an HttpClient.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <summary>Most drains end sooner, unless they wait for each other.</summary>
    static readonly TimeSpan SuspectCycleAfter = TimeSpan.FromSeconds(1);

    readonly InstanceRequest? caller = InstanceRequest.Current;
    readonly long startedAt = node.Loop.Time.GetTimestamp();
    InstanceRoute? route;
    Task changed = Task.CompletedTask;
    PendingCount? unanswered, unfinished;
    IDisposable? hold;
    InstanceStatus? status;
    bool isDraining;

    public InstanceId Id => id;

    /// <summary>Of the current attempt.</summary>
    public Member? Host { get; private set; }

    /// <summary>It is a client's request to a routed endpoint, and not the app's own call.</summary>
    public bool IsRouted { get; init; }

    /// <summary>Before this call began.</summary>
    public TimeSpan Waited { get; init; }

    /// <summary>The response is a WebSocket or an event stream.</summary>
    public bool IsEndless { get; private set; }

    /// <summary>The call is before or between its attempts.</summary>
    public bool IsWaiting { get; private set; } = true;

    /// <summary>Starts the instance if there is none.</summary>
    public Func<Task>? Start { get; init; }

    /// <summary>In place of port 80, for a host without <see cref="GossipOptions.HttpPort"/>.</summary>
    public int DefaultPort { get; init; } = HttpPorts.Default;

    public override WaitLimits Limits => new(Timeout - Waited, Timeout);

    public static string NotAvailable(InstanceId id, string key, string cause) =>
        $"instance '{ShownText.Of(key)}' of {id.Set} is not available: {ShownText.Of(cause)}";

    public override async ValueTask<ImmutableArray<Destination>> ListAsync(CancellationToken cancel)
    {
        EndAttempt();
        IsWaiting = true;
        route ??= node.Features.Get<InstanceRoutes>().AddCall(id, prefersSelf: false);
        await route.BeginAsync().WaitAsync(cancel).ConfigureAwait(false);
        (var found, changed, var counted) = route.Read();
        unanswered = counted?.Unanswered;
        unfinished = counted?.Unfinished;
        status = found.Status;
        var instance = status?.Instance ?? await RequireAsync(cancel).ConfigureAwait(false);
        if (instance is not null && instance.Id != id)
        {
            // The key is another spelling of this instance's.
            Dispose();
            id = instance.Id;
            return await ListAsync(cancel).ConfigureAwait(false);
        }
        Host = counted is not null ? status!.Host : await TryHoldAsync(found.DrainingOn, cancel).ConfigureAwait(false);
        if (Host is not { } host) return [];

        IsWaiting = false;
        var hostPort = port == HttpPorts.Default ? HttpPorts.Announced(host.Card.Labels) ?? DefaultPort : port;
        return [new Destination(new IPEndPoint(host.Address.ToIPAddress(), hostPort), host.Id)];
    }

    public override async Task<string?> WaitAsync(TimeSpan timeout, CancellationToken cancel)
    {
        EndAttempt();
        IsWaiting = true;
        if (status is { IsBackingOff: true })
        {
            route!.Hurry();
            if (timeout > InstanceRoute.HurryInterval) timeout = InstanceRoute.HurryInterval;
        }
        if (isDraining && timeout > SuspectCycleAfter) timeout = SuspectCycleAfter;
        await changed.WaitAsync(timeout, node.Loop.Time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return null;
    }

    /// <summary>The response has begun. WebSockets and event streams end with the run, which therefore does not wait for them.</summary>
    public void OnResponse(bool isWebSocket, string? contentType)
    {
        Interlocked.Exchange(ref unanswered, null)?.Decrement();
        IsEndless = InstanceRequest.IsEndless(isWebSocket, contentType);
        if (IsEndless) EndAttempt();
    }

    /// <summary>Before each attempt of the app's own call.</summary>
    public void AddHeaders(HttpRequestMessage request, Keyring keyring)
    {
        RemoveHeaders(request); // A gateway may have copied its client's.
        request.Headers.TryAddWithoutValidation(Header, HeaderSignature.Of(keyring, Header, id.Hash));
        if (caller?.Age is { } age) request.Headers.TryAddWithoutValidation(AgeHeader, $"{(uint)age.TotalMilliseconds}");
    }

    public static void RemoveHeaders(HttpRequestMessage request)
    {
        request.Headers.Remove(Header);
        request.Headers.Remove(AgeHeader);
    }

    public override string Explain(string failure) => NotAvailable(id, key, status is { Phase: InstancePhase.Running, Host.Name: var host }
        ? $"{failure}. Check the log and the HttpPort of {host}"
        : status?.Reason ?? failure);

    public override void Dispose()
    {
        EndAttempt();
        Interlocked.Exchange(ref route, null)?.RemoveCall();
    }

    /// <returns>The host, if its draining run takes this call. See <see cref="RunHold"/>.</returns>
    async ValueTask<Member?> TryHoldAsync(Member? host, CancellationToken cancel)
    {
        isDraining = host is not null;
        if (IsRouted || host is null) return null;
        var age = caller?.Age;
        if (age is null && !MayBeInCycle()) return null;
        hold = await RunHold.TryAcquireAsync(node.Features.Get<OutgoingLinks>().ToAsync(host), id, age, cancel).ConfigureAwait(false);
        return hold is null ? null : host;
    }

    /// <summary>Nothing tells which request a plain endpoint or an instance's own loop is working for.</summary>
    bool MayBeInCycle() =>
        node.Loop.Time.GetElapsedTime(startedAt) >= SuspectCycleAfter && node.Features.Get<LocalInstances>().DrainsOtherThan(id);

    async Task<Instance?> RequireAsync(CancellationToken cancel)
    {
        if (await FindAsync(cancel).ConfigureAwait(false) is { } found) return found;
        if (Start is null)
            throw new HttpRequestException(HttpRequestError.NameResolutionError,
                $"{id.Set} has no instance '{ShownText.Of(key)}': start it with IGossipInstances.StartAsync",
                null, HttpStatusCode.NotFound);
        await Start().ConfigureAwait(false);
        return await FindAsync(cancel).ConfigureAwait(false);
    }

    /// <summary>Another host may just have stored it, also under another spelling.</summary>
    async Task<Instance?> FindAsync(CancellationToken cancel)
    {
        if (await instances.FindAsync(id, cancel).ConfigureAwait(false) is { Status.Instance: var found }) return found;
        var (spelled, _) = await instances.ResolveAsync(InstanceIds.Of(id.Set, key), key, cancel).ConfigureAwait(false);
        return spelled == id ? null : (await instances.FindAsync(spelled, cancel).ConfigureAwait(false)).Status?.Instance;
    }

    void EndAttempt()
    {
        Interlocked.Exchange(ref unanswered, null)?.Decrement();
        Interlocked.Exchange(ref unfinished, null)?.Decrement();
        Interlocked.Exchange(ref hold, null)?.Dispose();
    }
}
