using System.Diagnostics;

namespace Gossip.Node.Metrics;

/// <summary>Spans of the source "Gossip". Nothing is made while nobody listens.</summary>
static class GossipActivity
{
    public const string Name = "Gossip";

    static readonly ActivitySource source = new(Name);

    public static ActivitySource Source => source;

    /// <summary>Of a run that is about to enter the host app's code. Dispose it before.</summary>
    public static Activity? Start(string workload, string pod) => Of("gossip.workload.start", workload, pod);

    /// <summary>From the cancelled token to the end of the run.</summary>
    public static Activity? Stop(string workload, string pod) => Of("gossip.workload.stop", workload, pod);

    /// <summary>From the request of a lock to the end of the wait.</summary>
    public static Activity? AcquireLock(string name) => source.StartActivity("gossip.lock.acquire")?.SetTag("gossip.lock", name);

    static Activity? Of(string name, string workload, string pod)
    {
        var activity = source.StartActivity(name);
        activity?.SetTag("gossip.workload", workload);
        activity?.SetTag("gossip.pod", pod);
        return activity;
    }
}
