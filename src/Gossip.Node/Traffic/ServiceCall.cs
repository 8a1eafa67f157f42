using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Sleep;

namespace Gossip.Node.Traffic;

/// <summary>
/// A connection or request that this node passes on to a Service. It is counted before it reads its routes. So either a drain sees it and
/// is called off, or it sees the drain and waits.
/// </summary>
sealed class ServiceCall : IDisposable
{
    /// <summary>Enough to pull an image and to start a large application.</summary>
    public static readonly TimeSpan HoldTimeout = TimeSpan.FromMinutes(2);

    /// <summary>For a pod that is ready, and does not listen on the called port.</summary>
    public static readonly TimeSpan RefusalTimeout = TimeSpan.FromSeconds(15);

    static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>From the first replica that is ready, for the others.</summary>
    static readonly TimeSpan ReplicasTimeout = TimeSpan.FromSeconds(1);

    readonly ServiceTraffic traffic;
    readonly ObjectName service;
    readonly ServiceLoad load;
    readonly long startedAt;
    long? refusedAt, firstReadyAt;
    bool hasEnded;

    public ServiceCall(ServiceTraffic traffic, ObjectName service, ServiceLoad load)
    {
        this.traffic = traffic;
        this.service = service;
        this.load = load;
        startedAt = traffic.Time.GetTimestamp();
        traffic.Counters.Add(service, load);
        Routes = traffic.Routes;
    }

    /// <summary>For the next attempt, if the Service may sleep. Their view is empty until the node has synced.</summary>
    public ServiceRoutes Routes { get; private set; }

    /// <summary>Why the last wait gave up, in words that the caller may see.</summary>
    public string Failure { get; private set; } = "";

    /// <inheritdoc cref="IServiceConnection.WaitAsync"/>
    public async Task<bool> WaitAsync(bool wasRefused, CancellationToken cancel)
    {
        refusedAt = wasRefused ? refusedAt ?? traffic.Time.GetTimestamp() : null;
        if (refusedAt is { } since && traffic.Time.GetElapsedTime(since) >= RefusalTimeout) return Fail("its pods refuse connections");
        if (!traffic.Held.TryAdd(service)) return Fail("too many connections are waiting for it");
        try
        {
            var tried = Routes;
            do
            {
                if (await WakeAsync(cancel).ConfigureAwait(false) is { } failure) return Fail(failure);
                var changed = Routes.Replaced.WaitAsync(wasRefused ? RetryInterval : HeldCalls.AskInterval, traffic.Time, cancel);
                await changed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancel.ThrowIfCancellationRequested();
                Routes = traffic.Routes;
            }
            while (!wasRefused && (Routes == tried || !HasEndpoints() || AwaitsReplicas()));
            return true;
        }
        finally
        {
            traffic.Held.Remove(service);
        }
    }

    public void Dispose()
    {
        if (!Interlocked.Exchange(ref hasEnded, true)) traffic.Counters.Remove(service, load);
    }

    bool HasEndpoints() => Routes.View.EndpointIndex.Find(service) is { Ready.IsEmpty: false } or { NotReady.IsEmpty: false };

    /// <summary>Otherwise the first replica would get a whole burst, and keep the connections of every pool.</summary>
    bool AwaitsReplicas()
    {
        var ready = Routes.View.EndpointIndex.Find(service)!.Ready.Length;
        var useful = Math.Min(traffic.Held.CountOf(service), Routes.View.Sleepers.Behind(service).Sum(sleeper => sleeper.Replicas));
        if (ready == 0 || ready >= useful) return false;
        firstReadyAt ??= traffic.Time.GetTimestamp();
        return traffic.Time.GetElapsedTime(firstReadyAt.Value) < ReplicasTimeout;
    }

    /// <returns>Why waiting does not help; null if it may.</returns>
    async Task<string?> WakeAsync(CancellationToken cancel)
    {
        if (traffic.Time.GetElapsedTime(startedAt) >= HoldTimeout) return $"it was not ready within {HoldTimeout.TotalSeconds} s";
        return await traffic.Held.WakeAsync(service).WaitAsync(cancel).ConfigureAwait(false) is WakeStatus status
            ? status.Failure is { } failure ? $"it cannot start ({failure.Reason})" : null
            : "the node is stopping";
    }

    bool Fail(string why)
    {
        Failure = $"the service {service.Namespace}/{service.Name} did not wake: {why}";
        traffic.Warn("HeldConnectionFailed", Failure);
        return false;
    }
}
