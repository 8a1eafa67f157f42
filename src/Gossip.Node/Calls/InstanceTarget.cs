using System.Collections.Immutable;
using System.Net;
using Gossip.Core.Instances;
using Gossip.Core.Tables.Instances;
using Gossip.Node.Cluster;
using Gossip.Node.Instances;
using Gossip.Node.Transport;

namespace Gossip.Node.Calls;

/// <summary>The host of an instance. Until the call ends, the instance stays awake, and its run waits before it stops.</summary>
sealed class InstanceTarget(GossipInstances instances, RunningNode node, InstanceId id, string key, int port) : CallTarget
{
    /// <summary>Signs the instance's id, and tells a routed endpoint that the sender has chosen this host and counts the request.</summary>
    public const string Header = "Gossip-Instance";

    /// <summary>Long enough for a dead host's instances to move, and shorter than the default timeout of an HttpClient.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    readonly InstanceRoute route = node.Features.Get<InstanceRoutes>().AddCall(id);
    Task changed = Task.CompletedTask;
    PendingCount? unanswered, unfinished;
    InstanceStatus? status;

    public InstanceId Id => id;

    /// <summary>The response is a WebSocket or an event stream.</summary>
    public bool IsEndless { get; private set; }

    /// <summary>The call is before or between its attempts.</summary>
    public bool IsWaiting { get; private set; } = true;

    /// <summary>Starts the instance if there is none.</summary>
    public Func<Task>? Start { get; init; }

    /// <summary>In place of port 80, for a host without <see cref="GossipOptions.HttpPort"/>.</summary>
    public int DefaultPort { get; init; } = HttpPorts.Default;

    public override WaitLimits Limits => new(Timeout, Timeout);

    public override async ValueTask<ImmutableArray<Destination>> ListAsync(CancellationToken cancel)
    {
        EndAttempt();
        IsWaiting = true;
        await route.BeginAsync().WaitAsync(cancel).ConfigureAwait(false);
        (var found, changed, var counted) = route.Read();
        status = found.Status;
        if (status is null) await RequireAsync(cancel).ConfigureAwait(false);
        if (counted is null) return [];

        IsWaiting = false;
        (unanswered, unfinished) = counted;
        var host = status!.Host!;
        var hostPort = port == HttpPorts.Default ? HttpPorts.Announced(host.Card.Labels) ?? DefaultPort : port;
        return [new Destination(new IPEndPoint(host.Address.ToIPAddress(), hostPort), host.Id)];
    }

    public override async Task<string?> WaitAsync(TimeSpan timeout, CancellationToken cancel)
    {
        EndAttempt();
        IsWaiting = true;
        if (status is { IsBackingOff: true })
        {
            route.Hurry();
            if (timeout > InstanceRoute.HurryInterval) timeout = InstanceRoute.HurryInterval;
        }
        await changed.WaitAsync(timeout, node.Loop.Time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return null;
    }

    /// <summary>The response has begun. WebSockets and event streams end with the run, which therefore does not wait for them.</summary>
    public void OnResponse(bool isWebSocket, string? contentType)
    {
        Interlocked.Exchange(ref unanswered, null)?.Decrement();
        IsEndless = isWebSocket || contentType?.StartsWith("text/event-stream", StringComparison.OrdinalIgnoreCase) == true;
        if (IsEndless) EndAttempt();
    }

    public override string Explain(string failure) => $"instance '{key}' of {id.Set} is not available: "
        + (status is { Phase: InstancePhase.Running, Host.Name: var host }
            ? $"{failure}. Check the log and the HttpPort of {host}"
            : status?.Reason ?? failure);

    public override void Dispose()
    {
        EndAttempt();
        route.RemoveCall();
    }

    async Task RequireAsync(CancellationToken cancel)
    {
        if (await instances.FindAsync(id, cancel).ConfigureAwait(false) is { Status: not null }) return;
        if (Start is null)
            throw new HttpRequestException(HttpRequestError.NameResolutionError,
                $"{id.Set} has no instance '{key}': start it with IGossipInstances.StartAsync", null, HttpStatusCode.NotFound);
        await Start().ConfigureAwait(false);
    }

    void EndAttempt()
    {
        Interlocked.Exchange(ref unanswered, null)?.Decrement();
        Interlocked.Exchange(ref unfinished, null)?.Decrement();
    }
}
