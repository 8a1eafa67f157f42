using System.Collections.Immutable;
using System.Net.Sockets;
using Gossip.Core.Primitives;
using Gossip.Node.Calls;

namespace Gossip.Node.Traffic;

/// <summary>
/// A Service, as the target of one call. The call is counted before it reads its routes. So either a drain sees it and is called off, or
/// it sees the drain and waits.
/// </summary>
sealed class ServiceTarget : CallTarget
{
    /// <summary>Enough to pull an image and to start a large application.</summary>
    public static readonly WaitLimits WakeLimits = new(TimeSpan.FromMinutes(2), WhileRefused: TimeSpan.FromSeconds(15));

    /// <summary>From the first replica that is ready, for the others.</summary>
    static readonly TimeSpan ReplicasTimeout = TimeSpan.FromSeconds(1);

    readonly ServiceTraffic traffic;
    readonly ObjectName service;
    readonly ServiceLoad load;
    readonly Func<ServiceRoutes, ImmutableArray<Destination>?> find;
    readonly string? notedCaller;
    ImmutableArray<Destination>? listed = [];
    bool wasHeld;

    /// <param name="find">Returns null if a NetworkPolicy forbids the call.</param>
    /// <param name="origin">The caller's address or name, for <see cref="RecentCallers"/>.</param>
    public ServiceTarget(
        ServiceTraffic traffic, ObjectName service, ServiceLoad load, Func<ServiceRoutes, ImmutableArray<Destination>?> find,
        object? origin = null)
    {
        this.traffic = traffic;
        this.service = service;
        this.load = load;
        this.find = find;
        traffic.Counters.Add(service, load);
        Routes = traffic.Routes;
        if (!Routes.View.Sleepers.MaySleep(service)) return;
        notedCaller = origin?.ToString() ?? "the API server or host app";
        traffic.Counters.Callers.Note(service, notedCaller, opened: 1);
    }

    /// <summary>Those of the last list. Their view is empty until the node has synced.</summary>
    public ServiceRoutes Routes { get; private set; }

    public bool MaySleep { get; init; } = true;

    /// <summary>The caller's connection, if no token says when it has gone.</summary>
    public Socket? Caller { get; init; }

    /// <summary>The Service's port that was called. A waking pod without a probe is not ready before it listens there.</summary>
    public ushort Port { get; init; }

    public override WaitLimits Limits => MaySleep && listed is not null ? WakeLimits : default;

    public override async ValueTask<ImmutableArray<Destination>> ListAsync(CancellationToken cancel)
    {
        Routes = traffic.Routes;
        listed = find(Routes);
        if (wasHeld && listed is [_, ..] pods)
            await Task.Delay(traffic.Held.ReserveRelease(service, pods.Length), traffic.Time, cancel).ConfigureAwait(false);
        wasHeld = false;
        return listed ?? [];
    }

    public override async Task<string?> WaitAsync(TimeSpan timeout, CancellationToken cancel)
    {
        using var held = traffic.Held.Add(service, Caller, Port);
        wasHeld = listed is [];
        var startedAt = traffic.Time.GetTimestamp();
        for (var waited = TimeSpan.Zero; waited < timeout;)
        {
            Task changed = Task.WhenAny(Routes.Replaced, held.Failure);
            await changed.WaitAsync(timeout - waited, traffic.Time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (held.Failure.IsCompleted) return await held.Failure.ConfigureAwait(false);
            if (!changed.IsCompleted || listed is not []) break;

            Routes = traffic.Routes;
            waited = traffic.Time.GetElapsedTime(startedAt);
            if (Routes.View.EndpointIndex.Find(service) is not { } pods || pods.Ready.IsEmpty && pods.NotReady.IsEmpty) continue;
            // Otherwise the first replica would get a whole burst, and keep the connections of every pool.
            var useful = Math.Min(traffic.Held.CountOf(service), Routes.View.Sleepers.Behind(service).Sum(sleeper => sleeper.Replicas));
            if (pods.Ready.IsEmpty || pods.Ready.Length >= useful) break;
            if (waited + ReplicasTimeout < timeout) timeout = waited + ReplicasTimeout;
        }
        return null;
    }

    public override string Explain(string failure)
    {
        if (Limits == default) return failure;
        var what = failure == HeldCalls.TooMany ? "is not awake yet" : "did not wake";
        var message = $"the service {service.Namespace}/{service.Name} {what}: {failure}";
        traffic.Warn("HeldConnectionFailed", message);
        return message;
    }

    public override void Dispose()
    {
        traffic.Counters.Remove(service, load);
        if (notedCaller is not null) traffic.Counters.Callers.Note(service, notedCaller, opened: -1);
    }
}
