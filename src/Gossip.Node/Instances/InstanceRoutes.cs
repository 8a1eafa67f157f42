using System.Collections.Concurrent;
using Gossip.Core.Instances;
using Gossip.Core.Ports;
using Gossip.Core.Tables.Instances;
using Gossip.Node.Features;

namespace Gossip.Node.Instances;

/// <summary>The routes to the instances that this host has called recently. Thread-safe.</summary>
sealed class InstanceRoutes(FeatureContext context) : IHostFeature
{
    /// <summary>An unused route closes within twice this time, which is the shortest idle timeout.</summary>
    static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(500);

    readonly ConcurrentDictionary<InstanceId, InstanceRoute> routes = [];
    readonly ConcurrentDictionary<InstanceDraining, bool> pendingDrains = [];
    bool isSweeping;

    /// <summary>End it with <see cref="InstanceRoute.RemoveCall"/>.</summary>
    public InstanceRoute AddCall(InstanceId id)
    {
        while (true)
        {
            var route = routes.GetOrAdd(id, static (id, loop) => new InstanceRoute(id, loop), context.Loop);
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
        await Task.Delay(Linger, context.App.Time).ConfigureAwait(false);
        foreach (var entry in routes)
            if (entry.Value.TryClose(Linger)) routes.TryRemove(entry);
        Interlocked.Exchange(ref isSweeping, false);
        if (!routes.IsEmpty) SweepLater();
    }
}
