using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Gossip.Core.Broadcasts;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Node.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Broadcasts;

/// <summary>Passes broadcasts to the app's subscriptions, and reports those that are dropped.</summary>
sealed partial class BroadcastFeature : IHostFeature
{
    static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(10);

    readonly ConcurrentDictionary<string, long> loggedAt = [];
    readonly Subscriptions subscriptions;
    readonly Counter<long> dropped;
    readonly TimeProvider time;
    readonly ILogger logger;

    public BroadcastFeature(FeatureContext context)
    {
        time = context.App.Time;
        logger = context.App.Logger;
        dropped = context.Meter.Meter.CreateCounter<long>("gossip.broadcast.dropped", "{message}", "broadcasts that subscribers missed");
        subscriptions = context.App.Services?.GetService<Subscriptions>() ?? new Subscriptions();
        subscriptions.Dropped = (reason, cause) => Report(1, reason, cause);
    }

    public void OnEvent(HostEvent hostEvent)
    {
        if (hostEvent is BroadcastArrived arrived) subscriptions.Deliver(arrived.Topic, arrived.Body);
        if (hostEvent is BroadcastsMissed missed && subscriptions.CountLost(missed.Count))
            Report(missed.Count, "network", $"{missed.Count} from {missed.Sender} did not arrive. Check the network between the hosts");
    }

    void Report(long count, string reason, string cause)
    {
        dropped.Add(count, new KeyValuePair<string, object?>("reason", reason));
        if (loggedAt.TryGetValue(reason, out var last) && time.GetElapsedTime(last) < LogInterval) return;
        loggedAt[reason] = time.GetTimestamp();
        LogDropped(ShownText.Of(cause));
    }

    [LoggerMessage(260, LogLevel.Warning, "broadcasts were dropped: {Cause}")]
    partial void LogDropped(string cause);
}
