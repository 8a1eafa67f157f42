using System.Collections.Concurrent;
using Gossip.Core.Instances;
using Gossip.Core.Ports;
using Gossip.Core.Tables.Instances;
using Gossip.Node.Features;

namespace Gossip.Node.Instances;

/// <summary>The routes to the instances that this host has called recently. Thread-safe.</summary>
sealed class InstanceRoutes(FeatureContext context) : IHostFeature
{
    /// <summary>Half of the shortest idle timeout. A route lingers for at most the other half.</summary>
    static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>A test cluster skips time after a lease term without activity, and an open route would keep its instance awake.</summary>
    readonly TimeSpan maxLinger = context.App.Sandbox is null ? TimeSpan.FromSeconds(30) : SweepInterval;

    readonly ConcurrentDictionary<InstanceId, InstanceRoute> routes = [];
    readonly ConcurrentDictionary<InstanceDraining, bool> pendingDrains = [];
    bool isSweeping;

    /// <summary>End it with <see cref="InstanceRoute.RemoveCall"/>.</summary>
    public InstanceRoute AddCall(InstanceId id, bool prefersSelf)
    {
        while (true)
        {
            if (!routes.TryGetValue(id, out var route)) route = routes.GetOrAdd(id, new InstanceRoute(id, prefersSelf, context.Loop));
            SweepLater();
            if (route.TryAddCall()) return route;
            routes.TryRemove(KeyValuePair.Create(id, route));
        }
    }

    public void OnEvent(HostEvent hostEvent)
    {
        if (hostEvent is InstanceChanged change && routes.TryGetValue(change.Id, out var route)) route.Update(change.Found);
        else if (hostEvent is InstanceDraining drain && pendingDrains.TryAdd(drain, true)) _ = ConfirmAsync(drain);
    }

    /// <summary>Waiting calls then look their instance up, which fails with the cause.</summary>
    public void OnLoopEnded()
    {
        foreach (var route in routes.Values) route.Update(new InstanceFound(null, false, false));
    }

    async Task ConfirmAsync(InstanceDraining drain)
    {
        if (routes.TryGetValue(drain.Id, out var route)) await route.DrainAsync(drain.Host).ConfigureAwait(false);
        await context.Loop.AskAsync(new ConfirmDrain(drain.Host, drain.Number), CancellationToken.None).ConfigureAwait(false);
        pendingDrains.TryRemove(drain, out _);
    }

    void SweepLater()
    {
        if (!Interlocked.Exchange(ref isSweeping, true)) _ = context.App.Run(SweepAsync);
    }

    async Task SweepAsync()
    {
        await Task.Delay(SweepInterval, context.App.Time).ConfigureAwait(false);
        foreach (var entry in routes)
            if (entry.Value.TryClose(maxLinger)) routes.TryRemove(entry);
        Interlocked.Exchange(ref isSweeping, false);
        if (!routes.IsEmpty) SweepLater();
    }
}
