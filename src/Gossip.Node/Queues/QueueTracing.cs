using System.Diagnostics;
using System.Text;
using Gossip.Core.Queues;
using Gossip.Node.Metrics;

namespace Gossip.Node.Queues;

/// <summary>Carries a W3C trace context from the enqueue to each run of the item.</summary>
static class QueueTracing
{
    public static Activity? StartEnqueue(string queue) =>
        GossipActivity.Source.StartActivity("gossip.queue.enqueue", ActivityKind.Producer)?.SetTag("gossip.queue", queue);

    /// <summary>Also without a listener on this host: the caller's own span is then the parent.</summary>
    public static string Capture()
    {
        if (Activity.Current is not { IdFormat: ActivityIdFormat.W3C, Id: { } parent } current) return "";
        var whole = $"{parent} {current.TraceStateString}";
        return Encoding.UTF8.GetByteCount(whole) <= QueueLimits.TraceBytes ? whole.TrimEnd() : parent;
    }

    public static ActivityContext ParentOf(QueueItem item)
    {
        if (!GossipActivity.Source.HasListeners()) return default;
        var parts = item.Trace.Split(' ', 2);
        return ActivityContext.TryParse(parts[0], parts.ElementAtOrDefault(1), isRemote: true, out var parsed) ? parsed : default;
    }
}
