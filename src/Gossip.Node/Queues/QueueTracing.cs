using System.Diagnostics;
using System.Text;
using Gossip.Core.Queues;
using Gossip.Node.Metrics;

namespace Gossip.Node.Queues;

/// <summary>The spans of queues, by OpenTelemetry's messaging conventions. An item carries the W3C trace context of its enqueue.</summary>
static class QueueTracing
{
    /// <param name="trace">The context that the outbox has stored; null for the caller's.</param>
    public static Activity? StartEnqueue(string queue, string? trace) =>
        Start("gossip.queue.enqueue", ActivityKind.Producer, "send", queue, trace is null ? default : Parse(trace));

    public static Activity? StartRun(string queue, string id, ActivityContext parent) =>
        Start("gossip.queue.run", ActivityKind.Consumer, "process", queue, parent)?.SetItem(id);

    public static Activity SetItem(this Activity span, string id) => span.SetTag("gossip.item", id).SetTag("messaging.message.id", id);

    /// <summary>Also without a listener on this host: the caller's own span is then the parent.</summary>
    public static string Capture()
    {
        if (Activity.Current is not { IdFormat: ActivityIdFormat.W3C, Id: { } parent } current) return "";
        var whole = $"{parent} {current.TraceStateString}";
        return Encoding.UTF8.GetByteCount(whole) <= QueueLimits.TraceBytes ? whole.TrimEnd() : parent;
    }

    public static ActivityContext ParentOf(QueueItem item) => Parse(item.Trace);

    static Activity? Start(string name, ActivityKind kind, string operation, string queue, ActivityContext parent)
    {
        if (!GossipActivity.Source.HasListeners()) return null;
        // A sampler sees only the tags that the span is created with.
        KeyValuePair<string, object?>[] tags =
        [
            new("gossip.queue", queue),
            new("messaging.system", "gossip"),
            new("messaging.destination.name", queue),
            new("messaging.operation.name", operation),
            new("messaging.operation.type", operation),
        ];
        var span = GossipActivity.Source.CreateActivity(name, kind, parent, tags);
        span?.DisplayName = $"{operation} {queue}";
        return span?.Start();
    }

    static ActivityContext Parse(string trace)
    {
        if (!GossipActivity.Source.HasListeners()) return default;
        var parts = trace.Split(' ', 2);
        return ActivityContext.TryParse(parts[0], parts.ElementAtOrDefault(1), isRemote: true, out var parsed) ? parsed : default;
    }
}
